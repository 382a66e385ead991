package health

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

var start = time.Unix(1_700_000_000, 0)

// attempt applies the outcome of an attempt that has ended now, and returns the slots for a max_in_flight of 64.
func (r *Receiver) attempt(status int, started, now time.Time) int {
	o := &relay.Outcome{State: relay.Succeeded}
	if status >= 300 {
		o.State, o.Error = relay.Retrying, "status"
	}
	of := Of(o, &Attempt{Started: started, Probe: r.Breaker.Open(), Sent: true, Class: relay.HTTPClass(status)}, now)
	r.Apply(&of, sixtyFourSlots, now)
	return r.Slots(64)
}

func TestFailingNeedsCountAndTime(t *testing.T) {
	var s Streak
	fail := func(seconds float64) bool {
		at := start.Add(time.Duration(seconds * 1e9))
		s.Apply(&Outcomes{Failed: 1, First: at, Last: at})
		return s.Failing()
	}
	for i := range 19 {
		if fail(float64(i * 10)) {
			t.Error("fewer than 20 failures are enough")
		}
	}
	if !fail(190) {
		t.Error("20 failures in 190 s are not enough")
	}
	s = Streak{}
	for i := range 100 {
		if fail(200 + float64(i)/4) { // over 24.75 s in total
			t.Error("100 failures in 25 s are enough")
		}
	}
	if !fail(230) {
		t.Error("101 failures in 30 s are not enough")
	}
}

func TestBreakerDoublesProbeInterval(t *testing.T) {
	now := start
	var r Receiver
	for range FailingAttempts {
		if r.Breaker.Open() {
			t.Fatal("the breaker is open after fewer failures")
		}
		r.attempt(500, now, now)
		now = now.Add(FailingFor / (FailingAttempts - 1) * 2)
	}
	now = r.Breaker.Opened
	for _, want := range []time.Duration{1, 2, 4, 8, 16, 30, 30} {
		if wait := r.ResumesAt().Sub(now); wait != want*time.Second || r.Slots(64) != 1 {
			t.Errorf("probes after %s with %d slots, want %d s", wait, r.Slots(64), want)
		}
		now = r.Breaker.Probe
		r.attempt(500, now, now)
	}
	filtered := Of(&relay.Outcome{State: relay.Filtered}, &Attempt{Probe: true}, now)
	if r.Apply(&filtered, sixtyFourSlots, now); r.Breaker.Probe != now || !r.Breaker.Open() {
		t.Error("a probe that sent nothing delays the next one")
	}
	if slots := r.attempt(200, now, now); r.Breaker.Open() || slots != 64 {
		t.Errorf("after a success the breaker is open: %v, with %d slots", r.Breaker.Open(), slots)
	}
}

// What could not be reported counts as older than what followed.
func TestAddingOutcomes(t *testing.T) {
	old := Outcomes{Failed: 1, First: start, Last: start, Sent: true}
	sum, later := old, start.Add(time.Second)
	sum.Add(&Outcomes{Failed: 1, First: later, Last: later})
	if want := (Outcomes{Failed: 2, First: start, Last: later, Sent: true}); sum != want {
		t.Errorf("two failures become %+v", sum)
	}
	sum = old
	if sum.Add(&Outcomes{Succeeded: 1}); sum != (Outcomes{Succeeded: 1}) {
		t.Errorf("a failure and a success become %+v", sum)
	}
}

func TestBreakerIgnoresRejections(t *testing.T) {
	var r Receiver
	now := start
	for range FailingAttempts {
		r.attempt(422, now, now)
		if r.Breaker.Open() {
			t.Fatalf("the breaker is open after %d failures", r.Streak.Failures)
		}

		now = now.Add(FailingFor)
		r.attempt(500, now, now)
	}

	r.attempt(422, now, now)
	if !r.Breaker.Open() || r.Breaker.Probe != now {
		t.Errorf("the breaker is %+v, want it open with the next probe at once", r.Breaker)
	}
}
