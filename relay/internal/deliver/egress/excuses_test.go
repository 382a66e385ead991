package egress

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

func expectExcused(t *testing.T, r Result) {
	t.Helper()
	if r.Uncounted != relay.UncountedNodeFault {
		t.Errorf("the attempt counts: %+v", r)
	}
}

func expectDelivered(t *testing.T, r Result) {
	t.Helper()
	if r.StatusCode != 200 {
		t.Errorf("the attempt has failed: %+v", r)
	}
}

func TestDisputedRefusalKeepsItsAttemptsWithoutADetour(t *testing.T) {
	for _, others := range [][]string{{"b", "c"}, {"b"}} {
		inWorld(t, func(t *testing.T, w *world) {
			w.others = others
			w.webhooks[3].Paused = true
			w.setFault("a", errForbidden)
			w.stop("c")

			for range 4 {
				expectExcused(t, w.send(1))
				time.Sleep(4 * time.Minute)
				if p := w.nodes["a"].router.Problem(); p == nil || p.Unfit {
					t.Errorf("with %v, the problem is %+v", others, p)
				}
			}
		})
	}
}

func TestOverruledRefusalOutlastsANodeOfTheMajority(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.webhooks[3].Paused = true
		w.setFault("a", errForbidden)
		w.send(1)
		time.Sleep(time.Minute)

		w.stop(w.send(1).Via)
		time.Sleep(3 * forgetAfter)
		if p := w.nodes["a"].router.Problem(); p == nil || !p.Unfit {
			t.Errorf("the problem is %+v", p)
		}
		expectDelivered(t, w.send(1))
	})
}

func TestEarlierDetourDoesNotOverruleARefusal(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.stop("c")
		w.send(1)
		w.setFault("a", errForbidden)
		time.Sleep(time.Minute)
		expectExcused(t, w.send(1))
	})
}

func TestRefusedLoginTakesADetour(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.setFault("a", errWrongLogin)
		expectExcused(t, w.send(1))
		expectDelivered(t, w.send(1))
	})
}

func TestNodesWithoutAFreeConnectionUseUpNoAttempts(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.send(1)
		w.setFault("b", wire.ErrBusy)
		w.setFault("c", wire.ErrBusy)
		for range maxExcuses + 1 {
			expectExcused(t, w.send(1))
			expectExcused(t, w.send(2))
		}
	})
}

func TestMailDetourWaitsForALateReply(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.webhooks[1].URL = "mailto:ops@example.com"
		w.sendTakes = 9 * time.Minute
		w.send(1)
		expectDelivered(t, w.send(1))
	})
}

func TestLastAttemptIsNotJudgedByAnEarlierConnection(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.sendTakes = time.Hour
		w.setFault("a", nil)
		if w.send(1).Uncounted == relay.UncountedNodeFault {
			t.Error("the timeout of a slow receiver is excused")
		}

		time.Sleep(time.Second)
		w.setFault("a", errNoRoute)
		expectExcused(t, w.send(1))
	})
}

func TestAttemptThatOutlastsTheFaultIsExcused(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.sendTakes = time.Hour
		w.setFault("a", nil)
		time.AfterFunc(time.Second, func() { w.setFault("a", errNoRoute) })
		time.AfterFunc(10*time.Second, func() { w.setFault("a", nil) })

		expectExcused(t, w.send(1))
		if w.send(1).Uncounted == relay.UncountedNodeFault {
			t.Error("an attempt after the fault is excused")
		}
	})
}

func TestSecondIncidentIsExcusedToo(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.callError = errRestarting
		for range 2 {
			w.setFault("a", errNoRoute)
			expectExcused(t, w.send(1))
			w.setFault("a", nil)
			expectDelivered(t, w.send(1))
			time.Sleep(excuseUnknownFor + time.Minute)
		}
	})
}

func TestFailuresAreExcusedWhileTheOnlyHealthyNodeRestarts(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.setFault("b", errNoRoute)
		w.send(1)
		w.stop("c")
		expectExcused(t, w.send(2))
	})
}
