package deliver

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
)

func guideSchedule(w *relay.Webhook) {
	w.Batch = nil
	w.MaxInFlight = relay.DefaultMaxInFlight
	w.Retry = relay.Retry{InitialDelayMS: 1000, MaxDelayMS: 60_000, Multiplier: 2}
}

func TestReceiverThatRefusesEverythingGetsThreeAttempts(t *testing.T) {
	t.Parallel()
	for _, status := range []int32{429, 503, timesOut} {
		withBatches(t, relay.Batch{}, guideSchedule, func(t *testing.T, n *batchNode) {
			n.outage(status)
			ids := n.publish(100, n.webhook)

			if requests := len(n.after(5 * time.Second)); requests != 3*len(ids) {
				t.Errorf("with %d: %d requests", status, requests)
			}
			n.wantStates(relay.Dead, 3, ids...)
		})
	}
}

func TestFoundRateDoesNotRefillTheWebhooksBurst(t *testing.T) {
	t.Parallel()
	const rate, burst, seconds = 2, 200, 30
	limited := func(w *relay.Webhook) {
		guideSchedule(w)
		w.RateLimit = &relay.RateLimit{PerSecond: rate, Burst: burst}
	}
	withBatches(t, relay.Batch{}, limited, func(t *testing.T, n *batchNode) {
		var requests atomic.Int32
		n.status = func([]string) int {
			if i := requests.Add(1); i > burst-40 && i <= burst {
				return 429
			}
			return 200
		}
		n.publish(600, n.webhook)

		if sent := len(n.after(seconds * time.Second)); sent > burst+rate*seconds {
			t.Errorf("%d requests", sent)
		}
	})
}

func TestEventThatAlwaysComesTooFastFailsWithoutItsBatch(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	for _, status := range []int{429, 503} {
		withBatches(t, eightAtOnce, nil, func(_ *testing.T, n *batchNode) {
			n.status = refuses("evt_2", status)
			ids := n.publish(17, n.webhook)
			n.after(5 * time.Minute)

			n.wantState(ids[0], relay.Dead)
			for _, id := range ids[1:] {
				n.wantState(id, relay.Succeeded)
			}
		})
	}
}

func TestBatchesThatComeTooFastBeforeTheFirstSuccessUseNoAttempt(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	for _, status := range []int{429, 503} {
		withBatches(t, eightAtOnce, nil, func(_ *testing.T, n *batchNode) {
			var mu sync.Mutex
			var last time.Time
			n.status = func(ids []string) int {
				mu.Lock()
				defer mu.Unlock()
				if time.Since(last) < time.Second/2 {
					return status
				}

				last = time.Now()
				if slices.ContainsFunc(ids, isBadInEachBatch) {
					return 500
				}
				return 200
			}
			ids := n.publish(40, n.webhook)
			n.after(5 * time.Minute)

			for _, id := range slices.DeleteFunc(ids, isBadInEachBatch) {
				n.wantState(id, relay.Succeeded)
			}
		})
	}
}

func TestEventThatLeavesItsFailedBatchTooFastUsesNoAttempt(t *testing.T) {
	t.Parallel()
	withBatches(t, eightAtOnce, nil, func(_ *testing.T, n *batchNode) {
		var alone atomic.Int32
		n.status = func(ids []string) int {
			switch {
			case len(ids) > 1:
				return 500
			case alone.Add(1) <= 2:
				return 429
			}
			return 200
		}
		ids := n.publish(2, n.webhook)
		n.after(5 * time.Minute)

		for _, id := range ids {
			n.wantState(id, relay.Succeeded)
		}
	})
}

func isBadInEachBatch(id string) bool {
	return strings.HasSuffix(id, "2") || strings.HasSuffix(id, "9")
}

func TestRetryAfterForOneEventStopsTheOthersOnlyTwice(t *testing.T) {
	t.Parallel()
	withBatches(t, relay.Batch{}, guideSchedule, func(t *testing.T, n *batchNode) {
		n.status = refuses("evt_3", 429)
		n.retryAfter = "10"
		n.publish(1, n.webhook)
		n.after(time.Second)
		bad := n.publish(1, n.webhook)[0]

		late := 0
		for range 120 {
			id := n.publishOne(n.webhook, "order.paid", "")
			n.after(time.Second)
			if n.states(id)[0].State != relay.Succeeded {
				late++
			}
		}

		n.wantState(bad, relay.Dead)
		if late > 20 {
			t.Errorf("the other events have waited for %d seconds", late)
		}
	})
}

func TestOutageDoesNotUseUpTheRetriesForComingTooFast(t *testing.T) {
	t.Parallel()
	withBatches(t, relay.Batch{}, retriesHourly, func(_ *testing.T, n *batchNode) {
		answer := n.outage(503)
		inOutage := n.status
		var refuseOnce atomic.Bool
		n.status = func(ids []string) int {
			if ids[0] == "evt_4" && refuseOnce.Swap(false) {
				return 429
			}
			return inOutage(ids)
		}

		// A success between refusals makes the next ones look like a limit.
		var last string
		for _, status := range []int32{503, 200, 503} {
			answer.Store(status)
			last = n.publish(1, n.webhook)[0]
			n.after(time.Second)
		}
		n.after(2 * time.Minute)
		n.publishUntilHeld()

		refuseOnce.Store(true)
		answer.Store(200)
		n.after(time.Minute)
		n.wantState(last, relay.Succeeded)
	})
}

func TestEventsThatAlwaysComeTooFastFailAlthoughTheyCauseHolds(t *testing.T) {
	t.Parallel()
	withBatches(t, relay.Batch{}, guideSchedule, func(_ *testing.T, n *batchNode) {
		n.status = func(ids []string) int {
			if failsImports(ids) != 200 {
				return 429
			}
			return 200
		}
		n.publishOne(n.webhook, "order.paid", "")
		n.after(time.Second)

		bad := n.publish(3, n.webhook)
		for range 8 {
			n.after(45 * time.Second)
			n.publishOne(n.webhook, "order.paid", "")
		}
		for _, id := range bad {
			n.wantState(id, relay.Dead)
		}
	})
}
