package deliver

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

var largestBatch = relay.Batch{MaxEvents: 1000, MaxBytes: 1 << 20, MaxWaitMs: 1000}

// publishLarge publishes events of 50 KB.
func (n *batchNode) publishLarge(count int) {
	for i := range count {
		e := simEvent(fmt.Sprint("large_", i), 0)
		e.Event.Data = fmt.Appendf(nil, "%q", strings.Repeat("x", 50_000))
		e.Event.Targets = []relay.Target{{Webhook: n.webhook.Ordinal, Revision: n.Registry.Revision(n.webhook.Ordinal)}}
		n.accept([]partitionstate.NewEvent{e})
	}
}

func (n *batchNode) resume() {
	n.after(time.Second)
	resumed := *n.webhook
	resumed.Paused = false
	n.put(&resumed)
}

// rowsInMemory counts the deliveries that were read from their rows.
func (n *batchNode) rowsInMemory() int {
	n.engine.mu.Lock()
	defer n.engine.mu.Unlock()
	return len(n.engine.endpoints[n.webhook.Ordinal].lanes[0].parked)
}

func pausedAndSlow(w *relay.Webhook) {
	w.Paused, w.RateLimit = true, &relay.RateLimit{PerSecond: 0.1, Burst: 1}
}

func TestBacklogOfLargeEventsIsReadOnlyForTheNextBatches(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	withBatches(t, largestBatch, pausedAndSlow, func(t *testing.T, n *batchNode) {
		n.publishLarge(150)
		n.resume()
		n.wantSizes(15*time.Second, 20, 20)
		if rows := n.rowsInMemory(); rows > 60 {
			t.Errorf("%d deliveries were read for batches of 20", rows)
		}
	})
}

func TestOrderedBacklogFillsBatchesAndIsReadAFewRowsAtATime(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	ordered := func(w *relay.Webhook) { pausedAndSlow(w); w.Ordered = true }
	withBatches(t, relay.Batch{MaxEvents: 20, MaxBytes: 1 << 20}, ordered, func(t *testing.T, n *batchNode) {
		n.status = func([]string) int { <-time.After(15 * time.Second); return 200 }
		var keys []string
		for i := range 45 {
			keys = append(keys, fmt.Sprint(i))
		}
		n.keyed(n.webhook, 0, 30, keys...)
		n.resume()
		for range 30 {
			if n.after(10 * time.Second); n.rowsInMemory() > len(keys)*(keyRowsAtOnce+2) {
				t.Fatalf("%d deliveries were read", n.rowsInMemory())
			}
		}
		for i, r := range n.after(0)[5:] {
			if len(r.ids) != 20 {
				t.Errorf("batch %d has %d events", i+5, len(r.ids))
			}
		}
	})
}

func TestEventsThatPluginsShrinkCountForTheMemoryOfBatches(t *testing.T) {
	t.Parallel()
	withBatches(t, largestBatch, nil, func(t *testing.T, n *batchNode) {
		n.plugins["shrink"] = func(in *relay.ChainInput, _ []byte) relay.ChainResult {
			return relay.ChainResult{Body: fmt.Appendf(nil, `{"id":%q}`, in.EventID)}
		}
		n.attach(n.webhook, "shrink")
		n.rampUp()
		n.status = func([]string) int { <-time.After(time.Minute); return 200 }
		counted := func() int {
			n.engine.mu.Lock()
			defer n.engine.mu.Unlock()
			return n.engine.batchBytes.Total()
		}
		n.publishLarge(10)
		if n.wantSizes(2*time.Second, 10); counted() < 10*50_000 {
			t.Errorf("only %d bytes are counted", counted())
		}
		if n.after(time.Minute); counted() != 0 {
			t.Errorf("%d bytes are still counted", counted())
		}
	})
}

func TestBatchesThatHangShrinkOnlyThoseOfTheirWebhook(t *testing.T) {
	t.Parallel()
	withBatches(t, tenAtOnce, nil, func(t *testing.T, n *batchNode) {
		other := n.subscribe("http://127.0.0.1:2000", func(w *relay.Webhook) { w.Batch = &tenAtOnce })
		n.publish(1, n.webhook)
		n.wantSizes(6*time.Second, 1)
		n.engine.mu.Lock()
		ep := n.engine.endpoints[n.webhook.Ordinal]
		for i := 0; i < 1000 && ep.batchRoom() > 0; i++ {
			ep.lanes[0].countMemory(&batch{owner: ep.owner}, ep.batchRoom())
		}
		n.engine.mu.Unlock()
		n.publish(3, n.webhook, other)
		n.wantSizes(6*time.Second, 1, 1, 1, 1, 3)
	})
}

func TestOrderedBacklogOfLargeEventsKeepsItsOrderInLittleMemory(t *testing.T) {
	t.Parallel()
	const keys, events = 80, 160

	ordered := func(w *relay.Webhook) {
		w.Paused = true
		w.Ordered = true
		w.RateLimit = &relay.RateLimit{PerSecond: 5, Burst: 1}
	}
	withBatches(t, relay.Batch{MaxEvents: 1, MaxBytes: 1 << 20}, ordered, func(t *testing.T, n *batchNode) {
		n.bounds = &bounds{events: 1000, deliveries: 1000, bytes: 100_000, laneParked: 512, idleLanes: 8}
		n.restart()

		var tried, delivered sync.Map
		n.status = func(ids []string) int {
			i, _ := strconv.Atoi(ids[0])
			if _, before := delivered.Load(i - keys); i >= keys && !before {
				t.Errorf("event %d has overtaken the one before it", i)
			}
			if _, again := tried.LoadOrStore(i, true); !again && i%5 == 0 {
				return 500
			}
			delivered.Store(i, true)
			return 200
		}

		for i := range events {
			e := simEvent(fmt.Sprint(i), 0)
			e.Event.OrderingKey = fmt.Sprint(i % keys)
			e.Event.Data = fmt.Appendf(nil, "%q", strings.Repeat("x", 5000))
			e.Event.Targets = []relay.Target{{Webhook: n.webhook.Ordinal, Revision: n.Registry.Revision(n.webhook.Ordinal)}}
			n.accept([]partitionstate.NewEvent{e})
		}
		n.resume()

		for range 20 {
			n.after(time.Second)
			if rows := n.rowsInMemory(); rows > 40 {
				t.Fatalf("%d deliveries of 5 KB are in memory, want about 100 KB", rows)
			}
		}

		n.after(time.Minute)
		for i := range events {
			if _, ok := delivered.Load(i); !ok {
				t.Errorf("event %d was not delivered", i)
			}
		}
	})
}
