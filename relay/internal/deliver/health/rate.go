package health

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// RateLimiter spaces the starts of attempts. After a pause, burst of them can start at once, then one per interval. So
// no second sees more than burst + per_second. It uses the generic cell rate algorithm, which stores one time instead
// of a number of tokens.
type RateLimiter struct {
	Interval  time.Duration // 0: no limit
	Tolerance time.Duration // how early an attempt may be, because of the burst
	Due       time.Time     // time of the next attempt without a burst
}

// Configure changes the limit. Starts that were used up stay used up, as far as the new limit could have allowed them.
// ahead is how early starts may have been reserved.
func (r *RateLimiter) Configure(limit *relay.RateLimit, now time.Time, ahead time.Duration) {
	if limit == nil {
		*r = RateLimiter{}
		return
	}
	r.Interval = time.Duration(float64(time.Second) / limit.PerSecond)
	r.Tolerance = time.Duration(limit.Burst-1) * r.Interval
	if latest := now.Add(r.Tolerance + r.Interval + ahead); r.Due.After(latest) {
		r.Due = latest
	}
}

// NextStart returns when an attempt may start.
func (r *RateLimiter) NextStart() time.Time {
	if r.Interval == 0 {
		return time.Time{}
	}
	return r.Due.Add(-r.Tolerance)
}

// TakeAll counts everything as used that another node may have reserved until a time.
func (r *RateLimiter) TakeAll(until time.Time) { r.Due = Later(r.Due, until.Add(r.Tolerance)) }

// Take counts n attempts. It returns the time of the first one without a burst.
func (r *RateLimiter) Take(n int, now time.Time) (first time.Time) {
	if r.Interval == 0 {
		return now
	}
	first = Later(r.Due, now)
	r.Due = first.Add(time.Duration(n) * r.Interval)
	return first
}
