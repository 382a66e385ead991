package deliver

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// erp is a webhook that takes 20 requests a second, with its node and its receiver.
type erp struct {
	*testNode
	webhook *relay.Webhook

	mu       sync.Mutex
	received []string // ids, in order
}

const failingShop = "failing-shop"

// sale describes an event.
type sale struct{ eventType, shop, key string }

// withERP runs a test in virtual time. The node has room for few events in memory.
func withERP(t *testing.T, change func(*relay.Webhook), test func(t *testing.T, e *erp)) {
	synctest.Test(t, func(t *testing.T) {
		e := &erp{testNode: closedNode(t, vfs.NewMem())}
		e.client = e
		e.bounds = &bounds{events: 256, deliveries: 256, bytes: 1 << 20, laneParked: 64, idleLanes: 8}
		e.open()
		defer e.Close(t)

		e.webhook = e.subscribe("http://127.0.0.1:1000", func(w *relay.Webhook) {
			w.Ordered = true
			w.RateLimit = &relay.RateLimit{PerSecond: 20, Burst: 1}
			if change != nil {
				change(w)
			}
		})
		test(t, e)
	})
}

func (e *erp) Do(req *wire.Request, resp *wire.Response) *relay.AttemptError {
	var got []struct{ ID string }
	body := string(req.Body)
	if !strings.HasPrefix(body, "[") {
		body = "[" + body + "]"
	}
	if err := json.Unmarshal([]byte(body), &got); err != nil {
		e.t.Error(err)
	}

	e.mu.Lock()
	for _, event := range got {
		e.received = append(e.received, event.ID)
	}
	e.mu.Unlock()

	time.Sleep(10 * time.Millisecond)
	*resp = wire.Response{Status: 200}
	if strings.Contains(body, failingShop) {
		resp.Status = 500
	}
	return nil
}

func (e *erp) arrived() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.received)
}

// sell publishes n events, and returns their ids.
func (e *erp) sell(n int, describe func(i int) sale) (ids []string) {
	var events []partitionstate.NewEvent
	for i := range n {
		s := describe(i)
		event := simEvent(fmt.Sprint("evt_", e.published.Add(1)), 0)
		event.Event.Type = s.eventType
		event.Event.OrderingKey = s.key
		event.Event.Data = fmt.Appendf(nil, `{"shop":%q}`, s.shop)
		event.Event.Targets = []relay.Target{{Webhook: e.webhook.Ordinal}}

		events = append(events, event)
		ids = append(ids, event.Event.ID)
	}

	for batch := range slices.Chunk(events, 500) {
		e.accept(batch)
	}
	return ids
}

func (e *erp) sellOne(s sale) string { return e.sell(1, func(int) sale { return s })[0] }

func (e *erp) update(change func(*relay.Webhook)) {
	w := *e.Registry.Webhook(e.webhook.Ordinal)
	change(&w)
	e.webhook = e.put(&w)
}

func (e *erp) setPaused(paused bool) { e.update(func(w *relay.Webhook) { w.Paused = paused }) }

func (e *erp) wantSoon(ids ...string) {
	e.t.Helper()
	time.Sleep(2 * time.Second)
	for _, id := range ids {
		if !slices.Contains(e.arrived(), id) {
			e.t.Errorf("%s has not arrived after two seconds", id)
		}
	}
}

func (e *erp) backlogs() map[string]int {
	all := map[string]int{}
	for _, g := range e.engine.GroupBacklogs(e.webhook.Ordinal) {
		all[g.Name] = g.Waiting
	}
	return all
}

const importSize = 4000

func product(int) sale { return sale{eventType: "product.updated", shop: "large"} }

func keyedProduct(i int) sale { return sale{"product.updated", "large", fmt.Sprint("product-", i)} }

var order = sale{eventType: "order.created", shop: "small"}

func (e *erp) wantEachOnceInOrder(byKey map[string][]string) {
	arrivedAt := map[string]int{}
	for i, id := range e.arrived() {
		if arrivedAt[id] != 0 {
			e.t.Errorf("%s has arrived twice", id)
		}
		arrivedAt[id] = 1 + i
	}

	for key, ids := range byKey {
		for i, id := range ids {
			if arrivedAt[id] == 0 {
				e.t.Fatalf("%s has not arrived", id)
			}
			if key != "" && i > 0 && arrivedAt[id] < arrivedAt[ids[i-1]] {
				e.t.Errorf("%s has passed %s with the key %s", id, ids[i-1], key)
			}
		}
	}
}
