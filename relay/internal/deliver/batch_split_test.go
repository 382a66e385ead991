package deliver

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

var eightAtOnce = relay.Batch{MaxEvents: 8, MaxBytes: 1 << 20, MaxWaitMs: 5000}

func everyMinute(w *relay.Webhook) {
	w.MaxRetries = 50
	w.Retry = relay.Retry{InitialDelayMS: 60_000, MaxDelayMS: 60_000, Multiplier: 1}
}

func TestOneBadEventIsFoundByHalving(t *testing.T) {
	t.Parallel()
	halves := []int{8, 4, 4, 2, 2, 1, 1}
	for name, c := range map[string]struct {
		status, attemptsOfOthers, attemptsOfBad int
		change                                  func(*relay.Webhook)
		retries                                 []int
	}{
		"rejected":     {422, 1, 3, nil, []int{1, 1}},
		"server error": {500, 3, 3, nil, []int{8}},
		"bad gateway":  {502, 3, 3, nil, []int{8, 1, 1, 1, 1, 1}},
		"one attempt":  {400, 1, 1, func(w *relay.Webhook) { w.MaxRetries = 1 }, nil},
		"rule success": {202, 1, 3, func(w *relay.Webhook) { w.Success = "status == 200" }, []int{1, 1}},
		"rule give_up": {500, 1, 1, func(w *relay.Webhook) { w.GiveUp = "true" }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			withBatches(t, eightAtOnce, c.change, func(_ *testing.T, n *batchNode) {
				n.status = refuses("evt_2", c.status)
				ids := n.publish(8, n.webhook)

				n.wantSizes(time.Minute, slices.Concat(halves, c.retries)...)
				n.wantStates(relay.Dead, c.attemptsOfBad, ids[0])
				n.wantStates(relay.Succeeded, c.attemptsOfOthers, ids[1:]...)
			})
		})
	}
}

func TestEventThatHangsFailsAlone(t *testing.T) {
	t.Parallel()
	withBatches(t, eightAtOnce, nil, func(t *testing.T, n *batchNode) {
		n.status = refuses("evt_2", timesOut)
		ids := n.publish(8, n.webhook)

		if requests := len(n.after(time.Minute)); requests > 8 {
			t.Errorf("%d requests", requests)
		}
		n.wantStates(relay.Dead, 3, ids[0])
		for _, id := range ids[1:] {
			if state := n.states(id)[0].State; state != relay.Succeeded {
				t.Errorf("%s is %v", id, state)
			}
		}
	})
}

func TestHalvesDoNotWaitForMoreEvents(t *testing.T) {
	t.Parallel()
	limits := relay.Batch{MaxEvents: 100, MaxBytes: 1 << 20, MaxWaitMs: 30_000}
	withBatches(t, limits, everyMinute, func(t *testing.T, n *batchNode) {
		n.status = refuses("evt_101", 400)
		ids := n.publish(100, n.webhook)

		if requests := len(n.after(time.Second)); requests > 15 {
			t.Errorf("%d requests", requests)
		}
		n.wantStates(relay.Succeeded, 1, ids[:99]...)
	})
}

func TestRefusalOfTheWholeRequestSplitsNothing(t *testing.T) {
	t.Parallel()
	for _, status := range []int{301, 401, 405, 415} {
		t.Run(fmt.Sprint(status), func(t *testing.T) {
			withBatches(t, eightAtOnce, nil, func(_ *testing.T, n *batchNode) {
				n.status = func([]string) int { return status }
				ids := n.publish(8, n.webhook)

				n.wantSizes(time.Minute, 8, 8, 8)
				n.wantStates(relay.Dead, 3, ids...)
			})
		})
	}
}

func TestGoodEventsDontFailWithTheirBatch(t *testing.T) {
	t.Parallel()
	for _, status := range []int{403, 404, 500} {
		withBatches(t, eightAtOnce, nil, func(_ *testing.T, n *batchNode) {
			n.status = refuses("evt_2", status)
			ids := n.publish(8, n.webhook)

			n.after(time.Minute)
			n.wantState(ids[0], relay.Dead)
			for _, id := range ids[1:] {
				n.wantState(id, relay.Succeeded)
			}
		})
	}
}

func TestShortOutageLeavesABatchTogether(t *testing.T) {
	t.Parallel()
	limits := relay.Batch{MaxEvents: 100, MaxBytes: 1 << 20, MaxWaitMs: 1000}
	withBatches(t, limits, everyMinute, func(t *testing.T, n *batchNode) {
		answer := n.outage(502)
		ids := n.publish(100, n.webhook)
		n.after(20 * time.Second)

		answer.Store(200)
		if requests := len(n.after(time.Minute)); requests > 25 {
			t.Errorf("%d requests", requests)
		}
		for _, id := range ids {
			n.wantState(id, relay.Succeeded)
		}
	})
}

func TestGoodEventsOfTheOnlyBatchDoNotWaitForTheSchedule(t *testing.T) {
	t.Parallel()
	limits := relay.Batch{MaxEvents: 64, MaxBytes: 1 << 20, MaxWaitMs: 5000}
	withBatches(t, limits, everyMinute, func(_ *testing.T, n *batchNode) {
		n.status = refuses("evt_65", 500)
		ids := n.publish(64, n.webhook)

		n.after(10 * time.Second)
		for _, id := range ids[:63] {
			n.wantState(id, relay.Succeeded)
		}
	})
}

func TestHalvingEndsIfAllEventsAreBad(t *testing.T) {
	t.Parallel()
	limits := relay.Batch{MaxEvents: 64, MaxBytes: 1 << 20, MaxWaitMs: 5000}
	withBatches(t, limits, everyMinute, func(t *testing.T, n *batchNode) {
		n.status = func([]string) int { return 400 }
		n.publish(64, n.webhook)

		if requests := len(n.after(50 * time.Second)); requests != 1+2+4+8+64 {
			t.Errorf("%d requests", requests)
		}
	})
}
