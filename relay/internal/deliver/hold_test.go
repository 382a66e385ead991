package deliver

import (
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

const maxProbeWait = 30 * time.Second

// withHold runs a test when bad events have just opened the circuit breaker. The receiver fails the events of publish,
// and accepts those of publishOne. The webhook sends one request a second.
func withHold(t *testing.T, test func(*testing.T, *batchNode)) {
	oneAttempt := func(w *relay.Webhook) {
		w.Batch = nil
		w.MaxRetries = 1
		w.RateLimit = &relay.RateLimit{PerSecond: 1, Burst: 1}
	}
	withBatches(t, relay.Batch{}, oneAttempt, func(t *testing.T, n *batchNode) {
		n.status = func(ids []string) int {
			if strings.HasPrefix(ids[0], "evt_") {
				return 500
			}
			return 200
		}

		n.publish(32, n.webhook)
		n.after(33 * time.Second)
		if !n.engine.Quotas.Limits(n.webhook.Ordinal).BreakerOpen() {
			t.Fatal("the webhook is not on hold")
		}
		test(t, n)
	})
}

func TestGoodEventIsProbedWhileBadOnesOfItsTypeKeepComing(t *testing.T) {
	t.Parallel()
	withHold(t, func(_ *testing.T, n *batchNode) {
		n.after(time.Minute / 3)
		good := n.publishOne(n.webhook, "order.created", "")

		for range 2 * oldestEvery {
			n.publish(3, n.webhook)
			n.after(maxProbeWait)
		}
		n.wantState(good, relay.Succeeded)
	})
}

func TestNewEventPassesTheBadOnesThatAHoldHasLeft(t *testing.T) {
	t.Parallel()
	withHold(t, func(_ *testing.T, n *batchNode) {
		n.publish(100, n.webhook)
		probe := n.publishOne(n.webhook, "order.paid", "")
		n.after(10 * time.Second)
		n.wantState(probe, relay.Succeeded)

		next := n.publishOne(n.webhook, "order.paid", "")
		n.after(5 * time.Second)
		n.wantState(next, relay.Succeeded)
	})
}

func TestHoldDoesNotLoadAProbeForEachNewEvent(t *testing.T) {
	t.Parallel()
	withHold(t, func(t *testing.T, n *batchNode) {
		loaded := map[*delivery]bool{}
		for range 100 {
			n.publish(1, n.webhook)
			n.after(30 * time.Millisecond)

			n.engine.mu.Lock()
			loaded[n.engine.endpoints[n.webhook.Ordinal].lanes[0].hold.probe] = true
			n.engine.mu.Unlock()
		}

		if len(loaded) > 10 {
			t.Errorf("%d probes were loaded in three seconds", len(loaded))
		}
	})
}
