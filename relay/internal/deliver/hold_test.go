package deliver

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
)

const maxProbeWait = 30 * time.Second

// failsImports fails the events of publish, and accepts those of publishOne.
func failsImports(ids []string) int {
	if strings.HasPrefix(ids[0], "evt_") {
		return 500
	}
	return 200
}

func oneAttemptASecond(w *relay.Webhook) {
	w.Batch = nil
	w.MaxRetries = 1
	w.RateLimit = &relay.RateLimit{PerSecond: 1, Burst: 1}
}

// withHold runs a test when bad events have just opened the circuit breaker.
func withHold(t *testing.T, test func(*testing.T, *batchNode)) {
	withBatches(t, relay.Batch{}, oneAttemptASecond, func(t *testing.T, n *batchNode) {
		n.status = failsImports
		n.publish(32, n.webhook)
		n.after(33 * time.Second)
		if !n.engine.Quotas.Limits(n.webhook.Ordinal).Breaker().Open() {
			t.Fatal("the webhook is not on hold")
		}
		test(t, n)
	})
}

func TestFirstAttemptsContinueWhileEventsMayBeTheCause(t *testing.T) {
	t.Parallel()
	withHold(t, func(t *testing.T, n *batchNode) {
		before := len(n.after(2 * maxProbeWait))
		bad := n.publish(5, n.webhook)
		if sent := len(n.after(maxProbeWait)) - before; sent != len(bad)+2 {
			t.Errorf("%d requests, want one for each event, a probe, and the newest event again", sent)
		}
		n.wantState(bad[0], relay.Retrying)

		good := n.publishOne(n.webhook, "order.created", "")
		n.after(2 * time.Second)
		n.wantState(good, relay.Succeeded)
	})
}

func TestNewEventsPassAnImportOfBadOnes(t *testing.T) {
	t.Parallel()
	withBatches(t, relay.Batch{}, oneAttemptASecond, func(_ *testing.T, n *batchNode) {
		n.status = failsImports
		n.publish(500, n.webhook)
		n.after(40 * time.Second)

		for range 3 {
			order := n.publishOne(n.webhook, "order.paid", "")
			n.after(4 * time.Second)
			n.wantState(order, relay.Succeeded)
		}
	})
}

// outage answers with a status until it is changed. Events of the type order.invalid always get 422.
func (n *batchNode) outage(status int32) *atomic.Int32 {
	var current atomic.Int32
	current.Store(status)
	n.status = func(ids []string) int {
		if strings.HasPrefix(ids[0], "order.invalid") {
			return 422
		}
		return int(current.Load())
	}
	return &current
}

// publishUntilHeld publishes an event each second, for long enough to open the breaker in an outage.
func (n *batchNode) publishUntilHeld() (ids []string) {
	for range 35 {
		ids = append(ids, n.publish(1, n.webhook)...)
		n.after(time.Second)
	}
	return ids
}

func noBatches(w *relay.Webhook) { w.Batch = nil }

func TestRejectionsDoNotPreventOrEndAHold(t *testing.T) {
	t.Parallel()
	for _, status := range []int32{500, 503} {
		withBatches(t, relay.Batch{}, noBatches, func(t *testing.T, n *batchNode) {
			answer := n.outage(status)
			var orders []string
			for range 100 {
				orders = append(orders, n.publish(1, n.webhook)...)
				n.publishOne(n.webhook, "order.invalid", "")
				n.after(time.Second)
			}

			answer.Store(200)
			n.after(maxProbeWait + time.Second)
			n.wantStates(relay.Succeeded, 1, orders[32:]...)
		})
	}
}

func TestHoldReturnsSoonIfOnlyTestEventsSucceed(t *testing.T) {
	t.Parallel()
	withBatches(t, relay.Batch{}, noBatches, func(t *testing.T, n *batchNode) {
		answer := n.outage(500)
		n.publishUntilHeld()
		held := n.publish(200, n.webhook)
		n.after(5 * time.Second)

		n.engine.Quotas.CloseBreaker(n.webhook.Ordinal)
		n.after(time.Minute)
		answer.Store(200)
		n.after(maxProbeWait + time.Second)
		for _, id := range held {
			n.wantState(id, relay.Succeeded)
		}
	})
}

func retriesHourly(w *relay.Webhook) {
	w.Batch = nil
	w.Retry = relay.Retry{InitialDelayMS: 3_600_000, MaxDelayMS: 3_600_000, Multiplier: 1}
}

func TestEndOfAHoldSendsTheEventsThatWereTried(t *testing.T) {
	t.Parallel()
	for _, status := range []int32{500, 503} {
		withBatches(t, relay.Batch{}, retriesHourly, func(_ *testing.T, n *batchNode) {
			answer := n.outage(status)
			for range 2 {
				answer.Store(status)
				ids := n.publishUntilHeld()
				n.after(2 * time.Minute)

				answer.Store(200)
				n.after(maxProbeWait + time.Second)
				n.wantStates(relay.Succeeded, 1, ids...)
			}
		})
	}
}

func TestRepeatedHoldsDoNotSendOldBadEventsEachTime(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	withBatches(t, relay.Batch{}, retriesHourly, func(t *testing.T, n *batchNode) {
		n.status = failsImports
		first := n.publish(1, n.webhook)[0]
		for range 2 * maxReleases {
			n.publishUntilHeld()
			n.publishOne(n.webhook, "order.paid", "")
			n.after(time.Second)
		}

		its := slices.DeleteFunc(n.after(0), func(r batchRequest) bool { return r.ids[0] != first })
		if len(its) > 1+maxReleases {
			t.Errorf("the first event was sent %d times", len(its))
		}
	})
}

func TestNewEventLetsItsHeldKeyTryAgain(t *testing.T) {
	t.Parallel()
	ordered := func(w *relay.Webhook) {
		w.Batch = nil
		w.Ordered = true
	}
	withBatches(t, relay.Batch{}, ordered, func(_ *testing.T, n *batchNode) {
		var up atomic.Bool
		n.status = func(ids []string) int {
			if up.Load() {
				return failsImports(ids)
			}
			return 500
		}
		n.publishUntilHeld()
		n.publish(50, n.webhook)
		n.publishOne(n.webhook, "order.created", "good")
		n.after(time.Minute)

		up.Store(true)
		paid := n.publishOne(n.webhook, "order.paid", "good")
		n.after(time.Second)
		n.wantState(paid, relay.Succeeded)
	})
}

func TestNewestEventDoesNotWaitForTheProbesOfBadOnes(t *testing.T) {
	t.Parallel()
	withBatches(t, relay.Batch{}, noBatches, func(_ *testing.T, n *batchNode) {
		var orders atomic.Int32
		n.status = func(ids []string) int {
			if failsImports(ids) == 200 && orders.Add(1) > 1 {
				return 200
			}
			return 500
		}
		n.publishUntilHeld()
		n.publish(100, n.webhook)
		n.after(time.Minute)

		failsOnce := n.publishOne(n.webhook, "order.created", "")
		n.after(maxProbeWait + 2*time.Second)
		n.wantState(failsOnce, relay.Succeeded)
	})
}

func TestOnlyProbesAreSentIfTheReceiverIsTheCause(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	for _, status := range []int32{401, 429, 503, dialTimesOut} {
		withBatches(t, relay.Batch{}, noBatches, func(t *testing.T, n *batchNode) {
			n.outage(status)
			n.publishUntilHeld()
			before := len(n.after(2 * maxProbeWait))

			n.publish(100, n.webhook)
			if sent := len(n.after(4*maxProbeWait)) - before; sent != 4 {
				t.Errorf("with %d: %d requests in the time for four probes", status, sent)
			}
		})
	}
}
