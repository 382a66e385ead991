package ratelimit

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay"
)

// No second has more than burst + per_second attempts, whenever they come. A queue that is never empty uses the full
// rate.
func TestRate(t *testing.T) {
	seed := testseed.New(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	for _, limit := range []relay.RateLimit{
		{PerSecond: 50, Burst: 1},
		{PerSecond: 50, Burst: 20},
		{PerSecond: 0.5, Burst: 1},
		{PerSecond: 1000, Burst: 10},
		{PerSecond: 3.3, Burst: 7},
	} {
		for _, idle := range []float64{0, 0.2, 5} { // mean pause between attempts, in intervals
			var r Limiter
			now := time.Unix(1_700_000_000, 0)
			r.Configure(&limit, now, 0)
			var starts []time.Time
			for range 2000 {
				now = now.Add(time.Duration(rng.ExpFloat64() * idle * float64(r.Interval)))
				if at := r.NextStart(); at.After(now) {
					now = at
				}
				r.Take(1, now)
				starts = append(starts, now)
				first := len(starts) - 1 - limit.Burst - int(limit.PerSecond)
				if first >= 0 && now.Sub(starts[first]) < time.Second {
					t.Fatalf("%+v: %d attempts within %s", limit, len(starts)-first, now.Sub(starts[first]))
				}
			}
			if took, most := now.Sub(starts[0]).Seconds(), 2000/limit.PerSecond; idle == 0 && took > most {
				t.Errorf("%+v: 2000 attempts took %.2f s, want at most %.2f", limit, took, most)
			}
		}
	}
}

func TestRateLimitChangeTakesEffect(t *testing.T) {
	now := time.Unix(1_700_000_000, 0)
	var r Limiter
	r.Configure(&relay.RateLimit{PerSecond: 0.001, Burst: 1}, now, 0)
	r.Take(1, now)
	r.Configure(&relay.RateLimit{PerSecond: 10, Burst: 1}, now, 0)
	if wait := r.NextStart().Sub(now); wait != 100*time.Millisecond {
		t.Errorf("the next attempt waits %s after the limit was raised", wait)
	}
	if r.Configure(nil, now, 0); r.NextStart().After(now) {
		t.Error("an attempt waits without a limit")
	}
}
