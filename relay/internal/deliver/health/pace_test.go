package health

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

func success(at time.Time, took time.Duration) Latest { return Latest{at, at, took} }

func TestWhichAttemptsCameTooFast(t *testing.T) {
	const timeout = 30 * time.Second
	at := func(seconds time.Duration) time.Time { return start.Add(seconds * time.Second) }

	// The attempt has started at 0, and its event has waited since -10.
	for name, c := range map[string]struct {
		answer relay.SlowDown
		pace   Pace
		want   bool
	}{
		"429 without any success":        {relay.SlowDownRateLimit, Pace{}, false},
		"429 within a minute of one":     {relay.SlowDownRateLimit, Pace{Latest: success(at(-60), 0)}, true},
		"429 long after one":             {relay.SlowDownRateLimit, Pace{Latest: success(at(-90), 0)}, false},
		"503 after an earlier success":   {relay.SlowDownUnavailable, Pace{Latest: success(at(-11), 0)}, false},
		"503 after one during the wait":  {relay.SlowDownUnavailable, Pace{Latest: success(at(-9), 0)}, true},
		"503 now and then":               {relay.SlowDownUnavailable, Pace{Latest: success(at(-11), 0), Mixed: true}, true},
		"502":                            {relay.SlowDownBadGateway, Pace{Latest: success(at(-1), 0)}, false},
		"timeout beside usual answers":   {relay.SlowDownTimeout, Pace{Latest: success(at(0), timeout/3)}, false},
		"timeout behind slow answers":    {relay.SlowDownTimeout, Pace{Latest: success(at(0), timeout/2)}, true},
		"timeout that slow answers pass": {relay.SlowDownTimeout, Pace{Latest: success(at(1), 20*time.Second)}, false},
		"timeout beside a narrow miss":   {relay.SlowDownTimeout, Pace{Latest: success(at(1), 28*time.Second)}, true},
		"timeout with nothing ahead":     {relay.SlowDownTimeout, Pace{Latest: success(at(-21), 20*time.Second)}, false},
	} {
		attempt := Attempt{Started: start, Took: timeout, SlowDown: c.answer, WaitingSince: at(-10)}
		if got := c.pace.TooFast(&attempt, Streak{}); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

var sixtyFourSlots = Load{MaxInFlight: 64}

func TestOverloadsTakeSlotsAndAnswersReturnThem(t *testing.T) {
	var p Pace
	for i, step := range []struct {
		of   Outcomes
		load Load
		want int
	}{
		{Outcomes{Signs: Signs{Overloads: 1}}, Load{MaxInFlight: 64, InFlight: 10, failures: 1}, 63},
		{Outcomes{Signs: Signs{Overloads: 1, Refused: 1}}, Load{MaxInFlight: 64, InFlight: 10, failures: 2}, 62},
		{Outcomes{Signs: Signs{Overloads: 1}}, Load{MaxInFlight: 64, InFlight: 10, failures: 2}, 9},
		{Outcomes{Signs: Signs{Overloads: 100}}, sixtyFourSlots, 1},
		{Outcomes{Signs: Signs{Hung: true}}, sixtyFourSlots, startSlots},
		{Outcomes{Signs: Signs{Hung: true}}, sixtyFourSlots, startSlots},
		{Outcomes{Succeeded: 100}, sixtyFourSlots, 64},
		{Outcomes{Signs: Signs{Hung: true}}, sixtyFourSlots, 64},
		{Outcomes{Signs: Signs{Overloads: 4, TimedOutAfter: time.Minute}}, Load{MaxInFlight: 64, InFlight: 24}, 20},
		{Outcomes{Succeeded: 40, Signs: Signs{Latest: success(start, time.Minute/2)}}, sixtyFourSlots, 21},
		{Outcomes{Succeeded: 40, Signs: Signs{Latest: success(start, time.Second)}}, sixtyFourSlots, 61},
	} {
		p.apply(&step.of, step.load, start)
		if got := p.InFlight(64); got != step.want {
			t.Errorf("step %d: %d slots, want %d", i, got, step.want)
		}
	}
}

func TestRateIsForgottenWithoutTraffic(t *testing.T) {
	var p Pace
	p.apply(&Outcomes{Signs: Signs{Overloads: 20, Refused: 20}}, sixtyFourSlots, start)
	if p.Rate.PerSecond != slowRate {
		t.Fatalf("the rate is %v", p.Rate.PerSecond)
	}

	p.apply(&Outcomes{Succeeded: 1}, sixtyFourSlots, start.Add(time.Minute))
	if p.Rate.PerSecond != 0 {
		t.Errorf("a minute later, the rate is %v", p.Rate.PerSecond)
	}
}

func TestFoundRateNeverExceedsTheWebhooksOwn(t *testing.T) {
	own := relay.RateLimit{PerSecond: 50, Burst: 2}
	for found, want := range map[float64]relay.RateLimit{0: own, 10: {PerSecond: 10, Burst: 1}, 5000: own} {
		if got := (&Rate{PerSecond: found}).Limit(&own); *got != want {
			t.Errorf("with %v: %+v, want %+v", found, *got, want)
		}
	}
}

func TestRateIsDroppedDespiteAFewRefusals(t *testing.T) {
	p := Pace{Rate: Rate{PerSecond: 100}, SlowedAt: start}
	for second := range time.Duration(30) {
		now := start.Add(second * time.Second)
		p.apply(&Outcomes{Succeeded: 95, Signs: Signs{Overloads: 5, Refused: 5, Started: now}}, sixtyFourSlots, now)
	}

	if p.Rate.PerSecond != 0 {
		t.Errorf("the rate is %v", p.Rate.PerSecond)
	}
}

func TestEventsAreBlamedOnlyAfterARoundOfFirstAttempts(t *testing.T) {
	r := Rate{PerSecond: slowRate}
	r.apply(&Signs{RefusedAgain: roundRequests}, 0, 0, sixtyFourSlots, start)

	for passed := 1; passed <= roundRequests; passed++ {
		r.apply(&Signs{}, 1, 0, sixtyFourSlots, start)
		if dropped := r.PerSecond == 0; dropped != (passed == roundRequests) {
			t.Fatalf("after %d first attempts, the rate is %v", passed, r.PerSecond)
		}
	}
}

func TestRateFallsIfAQuotaRunsOutDuringRetries(t *testing.T) {
	for _, perSecond := range []int{20, 60, 2000} {
		r := Rate{PerSecond: float64(perSecond)}
		r.apply(&Signs{Recovered: perSecond}, perSecond, 0, sixtyFourSlots, start)

		now := start
		for now.Before(start.Add(30 * time.Second)) {
			now = now.Add(r.interval())
			r.apply(&Signs{RefusedAgain: 1, Started: now}, 0, 0, sixtyFourSlots, now)
		}

		if r.PerSecond != outageRate {
			t.Errorf("from %d requests per second, the rate fell to %v", perSecond, r.PerSecond)
		}
	}
}

func TestRefusedRetriesStopCountingOnceAFirstAttemptPasses(t *testing.T) {
	var r retries
	r.apply(&Signs{Recovered: 1}, 1)
	r.apply(&Signs{RefusedAgain: roundRefusals}, 0)
	r.apply(&Signs{}, 1)

	if counted := r.apply(&Signs{RefusedAgain: 1}, 0); counted != 0 {
		t.Errorf("%d refused retries count", counted)
	}
}
