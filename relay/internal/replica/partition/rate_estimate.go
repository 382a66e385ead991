package partition

import (
	"math"
	"time"
)

// drainRate estimates how fast a queue empties while it is not empty. Older measurements count less.
type drainRate struct {
	amount, seconds float64
	since           time.Time // the last removal, or when the queue was last empty
}

// drainHalfLife is how many seconds of measurements are kept before they are halved.
const drainHalfLife = 4

func (d *drainRate) observe(amount int, now time.Time) {
	d.amount, d.seconds, d.since = d.amount+float64(amount), d.seconds+now.Sub(d.since).Seconds(), now
	if d.seconds > drainHalfLife {
		d.amount, d.seconds = d.amount/2, d.seconds/2
	}
}

// secondsUntil returns in how many seconds the amount will have been removed, from 1 to most. The estimate grows while
// nothing is removed.
func (d *drainRate) secondsUntil(amount int, now time.Time, most int) int {
	rate := max(d.amount, 1) / max(d.seconds+now.Sub(d.since).Seconds(), 1e-6)
	return int(min(max(math.Ceil(float64(amount)/rate), 1), float64(most)))
}

// decayingCounter counts roughly what happened in the last minute. Older counts decay exponentially.
type decayingCounter struct {
	n  float64
	at time.Time
}

func (d *decayingCounter) add(n int, now time.Time) { d.n, d.at = d.count(now)+float64(n), now }

func (d *decayingCounter) count(now time.Time) float64 {
	return d.n * math.Exp(-max(now.Sub(d.at), 0).Minutes())
}
