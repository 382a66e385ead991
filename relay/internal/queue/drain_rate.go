package queue

import (
	"math"
	"time"
)

// DrainRate estimates how fast a queue empties while it is not empty. Older measurements count less.
type DrainRate struct {
	amount, seconds float64
	since           time.Time // the last removal, or when the queue was last empty
}

// drainHalfLife is how many seconds of measurements are kept before they are halved.
const drainHalfLife = 4

// Start notes that the queue is no longer empty.
func (d *DrainRate) Start(now time.Time) { d.since = now }

// Observe notes that an amount was removed from the queue.
func (d *DrainRate) Observe(amount int, now time.Time) {
	d.amount, d.seconds, d.since = d.amount+float64(amount), d.seconds+now.Sub(d.since).Seconds(), now
	if d.seconds > drainHalfLife {
		d.amount, d.seconds = d.amount/2, d.seconds/2
	}
}

// SecondsUntil returns in how many seconds the amount will have been removed, from 1 to most. The estimate grows while
// nothing is removed.
func (d *DrainRate) SecondsUntil(amount int, now time.Time, most int) int {
	rate := max(d.amount, 1) / max(d.seconds+now.Sub(d.since).Seconds(), 1e-6)
	return int(min(max(math.Ceil(float64(amount)/rate), 1), float64(most)))
}
