package deliver

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

func TestRetriesOfAllLanesShareOneLimitOfMemory(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	const lanes, events, size, limit = 8, 18, 50_000, 400_000

	for _, ordered := range []bool{false, true} {
		withBatches(t, relay.Batch{}, nil, func(t *testing.T, n *batchNode) {
			n.engine.mu.Lock()
			n.engine.bounds.bytes = limit
			n.engine.mu.Unlock()

			began := time.Now()
			n.status = func([]string) int {
				if time.Since(began) < time.Minute/2 {
					return 500
				}
				time.Sleep(time.Second)
				return 200
			}

			var targets []relay.Target
			for range lanes {
				w := n.subscribe(n.webhook.URL, func(w *relay.Webhook) {
					everyMinute(w)
					w.MaxInFlight = 1
					w.Ordered = ordered
				})
				targets = append(targets, relay.Target{Webhook: w.Ordinal})
			}
			for i := range events {
				e := simEvent(fmt.Sprint("large_", i), 0)
				e.Event.OrderingKey = fmt.Sprint(i % 6)
				e.Event.Data = fmt.Appendf(nil, "%q", strings.Repeat("x", size))
				e.Event.Targets = targets
				n.accept([]partitionstate.NewEvent{e})
			}

			// Beyond the limit, each lane has one delivery in flight and the next one of two sources.
			for range 120 {
				n.after(time.Second)
				if parked := n.countParked(); parked > limit/size+3*lanes {
					t.Fatalf("ordered %v: %d deliveries are in memory", ordered, parked)
				}
			}
			if got := n.engine.Stats().Succeeded; got != lanes*events {
				t.Errorf("ordered %v: %d deliveries have succeeded", ordered, got)
			}
		})
	}
}

func (n *batchNode) countParked() (parked int) {
	n.engine.mu.Lock()
	defer n.engine.mu.Unlock()
	for _, ep := range n.engine.endpoints {
		for _, l := range ep.lanes {
			parked += len(l.parked)
		}
	}
	return parked
}

func TestReplayDuringAPauseStillOutlastsAnOutage(t *testing.T) {
	t.Parallel()
	oneAttempt := func(w *relay.Webhook) {
		w.Batch = nil
		w.AutoReplay = true
		w.MaxRetries = 1
	}
	withBatches(t, relay.Batch{}, oneAttempt, func(t *testing.T, n *batchNode) {
		n.status = func([]string) int { return 503 }
		id := n.publish(1, n.webhook)[0]
		n.awaitState(id, relay.Dead)

		paused := *n.webhook
		paused.Paused = true
		n.webhook = n.put(&paused)
		failure := relay.FailureID(1, "", id, n.webhook.Ordinal)
		if _, err := n.Service.Events.Replay(context.Background(), n.webhook, []string{failure}, false); err != nil {
			t.Fatal(err)
		}
		n.resume()

		n.after(5 * time.Second)
		if d := n.states(id)[0]; !d.AwaitsResend {
			t.Errorf("the delivery is %+v", d)
		}
	})
}

func TestNewEventAndItsRetryPassALargeReplayAlsoAfterAHold(t *testing.T) {
	t.Parallel()
	twoAttempts := func(w *relay.Webhook) {
		w.Batch = nil
		w.MaxRetries = 2
	}
	withBatches(t, relay.Batch{}, twoAttempts, func(t *testing.T, n *batchNode) {
		var status atomic.Int32
		var failsOnce atomic.Value
		n.status = func(ids []string) int {
			if failsOnce.CompareAndSwap(ids[0], "") {
				return 500
			}
			return int(status.Load())
		}

		status.Store(422)
		n.publish(300, n.webhook)
		n.after(time.Second)

		status.Store(503)
		limited := *n.webhook
		limited.RateLimit = &relay.RateLimit{PerSecond: 1, Burst: 1}
		n.put(&limited)
		job := &relay.ReplayJob{ID: "job_1", Tenant: 1, Webhook: limited.Ordinal, Kind: relay.JobReplay}
		if _, err := n.Service.Jobs.StartJob(context.Background(), job); err != nil {
			t.Fatal(err)
		}
		n.after(40 * time.Second)
		if !n.engine.Quotas.Limits(limited.Ordinal).Breaker().Open() {
			t.Fatal("the webhook is not on hold")
		}

		status.Store(200)
		n.after(30 * time.Second)
		failsOnce.Store(fmt.Sprint("evt_", n.published.Load()+1))
		id := n.publish(1, n.webhook)[0]

		n.after(6 * time.Second)
		n.wantStates(relay.Succeeded, 2, id)
	})
}

func TestRowOfAnErasedEventIsCancelledDuringAPause(t *testing.T) {
	t.Parallel()
	withBatches(t, tenAtOnce, func(w *relay.Webhook) { w.Paused = true }, func(t *testing.T, n *batchNode) {
		id := n.publish(1, n.webhook)[0]
		n.awaitState(id, relay.Backlog)

		if err := n.Service.Events.Erase(t.Context(), 0, 1); err != nil {
			t.Fatal(err)
		}
		n.after(time.Second)
		n.wantState(id, relay.Cancelled)
	})
}

// If the dispatcher read the row again and again, virtual time would stand still, and the test would time out.
func TestKeyWhoseRowIsAheadOfItsLaneWaitsWithoutReading(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	withLaneBehind(t, func(_ *testing.T, s *testNode, w *relay.Webhook, _ string) {
		ordered := *w
		ordered.Ordered = true
		s.put(&ordered)
		id := s.publishOne(w, "order.created", "key")

		s.engine.mu.Lock()
		partition := s.engine.endpoints[w.Ordinal].lanes[0].d.partition
		s.engine.mu.Unlock()
		partition.RecordOutcome(&relay.Outcome{ // as an earlier leader may have done
			Sequence:      eventsBehind + 1,
			Webhook:       w.Ordinal,
			State:         relay.Backlog,
			OrderingGroup: relay.OrderingGroup("key"),
			EventType:     "order.created",
		})
		s.awaitState(id, relay.Backlog)
		s.restart()

		<-time.After((eventsBehind + 5) * time.Second)
		s.wantState(id, relay.Succeeded)
	})
}
