package egress

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

var errRestarting = errors.New("the node is restarting")

func TestDetourThatTimesOutCounts(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.sendTakes = time.Hour
		w.send(1)
		if r := w.send(1); r.Uncounted == relay.UncountedNodeFault || r.Duration != time.Minute {
			t.Errorf("the result is %+v", r)
		}
	})
}

func TestOnlyAFewLostAnswersAreExcused(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.send(1)
		w.locked(func() { w.loseAnswers = true })
		for i := range maxExcuses + 2 {
			if r := w.send(1); r.Uncounted.ForReceiver() != (i < maxExcuses) {
				t.Errorf("result %d is %+v", i, r)
			}
		}
	})
}

func TestHangingReceiverLeavesRoomForOthers(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.sendTakes = 50 * time.Second
		b := w.nodes["b"].router
		for range sendLimit.Total {
			go b.respond(request{Webhook: 1, Message: &sender.Message{}}, nil)
		}
		synctest.Wait()

		if open := b.sending.Open(); open != 24 {
			t.Errorf("the receiver holds %d slots", open)
		}
		if !b.respond(request{Webhook: 1}, nil).Connected {
			t.Error("there is no room for a test connection")
		}
		if b.respond(request{Webhook: 2, Message: &sender.Message{}}, nil).Sent == nil {
			t.Error("there is no room for another webhook of the tenant")
		}
	})
}

func TestFailuresAreExcusedForAWhileIfNoOtherNodeTries(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.callError = errRestarting
		for minute := 0; minute < 40; minute += 4 {
			if r := w.send(1); r.Uncounted.ForReceiver() != (minute < 5) {
				t.Errorf("after %d minutes, the result is %+v", minute, r)
			}
			time.Sleep(4 * time.Minute)
		}
	})
}

func TestOnlyAMajorityOverrulesARefusal(t *testing.T) {
	for _, refusal := range []*relay.AttemptError{
		wire.NewError(relay.AttemptDestinationRefused, "the address is private"),
		{Code: relay.AttemptProxy, Reason: relay.ProxyAnswered, Status: 403},
	} {
		inWorld(t, func(t *testing.T, w *world) {
			w.faults = map[string]*relay.AttemptError{"a": refusal, "b": refusal}
			if w.send(1).Uncounted == relay.UncountedNodeFault || w.send(1).Via != "" {
				t.Errorf("one node has overruled %v", refusal)
			}

			w.locked(func() { delete(w.faults, "b") })
			if w.send(2).Uncounted != relay.UncountedNodeFault || w.send(2).Via == "" {
				t.Errorf("two nodes have not overruled %v", refusal)
			}
		})
	}
}

func TestDetoursShareOnePreparedWebhook(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		for range 5 {
			w.send(1)
		}
		if len(w.prepared) != 1 {
			t.Errorf("%d prepared webhooks have sent requests", len(w.prepared))
		}
	})
}

func TestStoppingNodeDoesNotWaitForADetour(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.sendTakes = 50 * time.Second
		w.send(1)
		time.AfterFunc(time.Second, w.nodes["b"].router.Abort)
		time.AfterFunc(time.Second, w.nodes["c"].router.Abort)

		if r := w.send(1); r.Uncounted != relay.UncountedNodeFault || r.InFlightFor == 0 {
			t.Errorf("the result is %+v", r)
		}
	})
}

func TestNodeThatMissesTheOnlyActiveTenantStaysUnfit(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		expectUnfit := func(after time.Duration) {
			t.Helper()
			time.Sleep(after)
			if p := w.nodes["a"].router.Problem(); p == nil || !p.Unfit {
				t.Errorf("the problem is %+v", p)
			}
		}

		w.webhooks[3].Paused = true
		w.send(1)
		expectUnfit(2 * forgetAfter)

		w.locked(func() { w.callError = errRestarting })
		expectUnfit(time.Minute)
	})
}

func TestSurveysEndWithoutAttemptsAndInAPause(t *testing.T) {
	for paused, endAfter := range map[bool]time.Duration{true: time.Second, false: forgetAfter + time.Minute} {
		inWorld(t, func(t *testing.T, w *world) {
			w.paused = paused
			w.send(1)
			time.Sleep(endAfter)
			w.locked(func() { w.connects = 0 })

			time.Sleep(time.Hour)
			if w.connects > 0 {
				t.Errorf("paused: %v; there were %d test connections", paused, w.connects)
			}
		})
	}
}

type leaseUntil time.Time

func (l leaseUntil) HasLease() bool { return time.Now().Before(time.Time(l)) }

func TestDetourIsNotSentAfterTheLeadersLease(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.send(1)
		w.locked(func() { w.sendTakes = 5 * time.Second })

		a := w.nodes["a"]
		ready, _ := a.Prepare(w.webhooks[1])
		for lasts, wantSent := range map[time.Duration]bool{4 * time.Second: false, 6 * time.Second: true} {
			m := sender.Message{EventID: "e", Lease: leaseUntil(time.Now().Add(lasts))}
			if r := a.router.Send(ready, m, new(sender.Buffers), true); r.Answered() != wantSent || r.NoLease == wantSent {
				t.Errorf("with a lease of %v, the result is %+v", lasts, r)
			}
		}
	})
}
