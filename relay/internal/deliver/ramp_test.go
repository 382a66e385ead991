package deliver

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
)

// rampUp ends the slow start of a webhook, as the quick answers to a burst would.
func rampUp(e *Engine, w *relay.Webhook) {
	ep := e.endpointOf(w.Ordinal)
	ep.configure(w)
	ep.ramp.Configure(&relay.Webhook{URL: w.URL, TimeoutSeconds: max(w.TimeoutSeconds, 1)}, false)

	now := e.opt.Now()
	for ep.ramp.Slots() < w.MaxInFlight {
		ep.ramp.Sent(ep.ramp.Slots(), now)
		ep.ramp.Accepted(&health.Attempt{Started: now, Events: 1})
	}
	ep.ramp.Accepted(&health.Attempt{Events: 1})
}

func TestFirstBatchesAreSmall(t *testing.T) {
	t.Parallel()
	withBatches(t, relay.Batch{}, noBatches, func(_ *testing.T, n *batchNode) {
		n.status = func([]string) int { <-time.After(100 * time.Millisecond); return 200 }
		fresh := n.subscribe("http://127.0.0.1:1001", func(w *relay.Webhook) {
			w.Batch = &relay.Batch{MaxEvents: 50, MaxBytes: 1 << 20, MaxWaitMs: 1000}
		})

		n.publish(116, fresh)
		n.wantSizes(time.Second, 4, 4, 4, 4, 50, 50)
	})
}

func TestBatchesShrinkAfterATimeout(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	oneAtATime := func(w *relay.Webhook) { w.MaxInFlight = 1 }
	withBatches(t, relay.Batch{MaxEvents: 40, MaxBytes: 1 << 20}, oneAtATime, func(t *testing.T, n *batchNode) {
		timeout := n.webhook.Timeout()
		n.status = func(ids []string) int {
			work := time.Duration(len(ids)) * timeout / 20
			<-time.After(min(work, timeout))
			if work >= timeout {
				return timesOut
			}
			return 200
		}

		ids := n.publish(200, n.webhook)
		sent := 0
		for _, r := range n.after(15 * timeout) {
			sent += len(r.ids)
		}

		if sent != len(ids)+40 {
			t.Errorf("%d events were sent, want only those of the first batch twice", sent)
		}
	})
}

func TestOnlyTheTenantsOwnSuccessesMakeA429Free(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		url    string
		tenant uint32 // added to that of the webhook that succeeds
		want   relay.State
	}{
		{"http://127.0.0.1:1000/other", 0, relay.Retrying},
		{"http://127.0.0.1:1000/other", 1, relay.Dead},
		{"http://127.0.0.1:1001", 0, relay.Dead},
	} {
		withBatches(t, relay.Batch{}, noBatches, func(t *testing.T, n *batchNode) {
			n.publish(1, n.webhook)
			n.after(time.Second)

			n.status = func([]string) int { return 429 }
			other := n.subscribe(c.url, func(w *relay.Webhook) {
				w.Tenant += c.tenant
				w.MaxRetries = 1
			})
			id := n.publish(1, other)[0]
			n.after(10 * time.Second)

			if got := n.states(id)[0].State; got != c.want {
				t.Errorf("%+v: the delivery is %v", c, got)
			}
		})
	}
}
