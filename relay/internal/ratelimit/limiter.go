package ratelimit

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// Limiter spaces the starts of attempts. After a pause, burst of them can start at once, then one per interval. So no
// second sees more than burst + per_second. The zero value has no limit. It is not safe for concurrent use.
type Limiter struct {
	Interval  time.Duration // 0: no limit
	Tolerance time.Duration // how early an attempt may be, because of the burst
	bucket    Bucket
}

// Configure changes the limit. Starts that were used up stay used up, as far as the new limit could have allowed them.
// ahead is how early starts may have been reserved.
func (l *Limiter) Configure(limit *relay.RateLimit, now time.Time, ahead time.Duration) {
	if limit == nil {
		*l = Limiter{}
		return
	}

	l.Interval = Cost(1, limit.PerSecond)
	l.Tolerance = time.Duration(limit.Burst-1) * l.Interval

	latest := now.Add(l.Tolerance + l.Interval + ahead)
	if l.bucket.fullAt.After(latest) {
		l.bucket.fullAt = latest
	}
}

// Used returns how long it takes until a whole burst may start again.
func (l *Limiter) Used(now time.Time) time.Duration { return l.bucket.Used(now) }

// NextStart returns when an attempt may start.
func (l *Limiter) NextStart() time.Time {
	if l.Interval == 0 {
		return time.Time{}
	}
	return l.bucket.fullAt.Add(-l.Tolerance)
}

// Take counts n attempts, even if they are early. It returns the time of the first one without a burst.
func (l *Limiter) Take(n int, now time.Time) (first time.Time) {
	if l.Interval == 0 {
		return now
	}
	return l.bucket.Charge(time.Duration(n)*l.Interval, now)
}

// TakeAll counts everything as used that another node may have reserved until a time.
func (l *Limiter) TakeAll(until time.Time) {
	earliest := until.Add(l.Tolerance)
	if l.bucket.fullAt.Before(earliest) {
		l.bucket.fullAt = earliest
	}
}
