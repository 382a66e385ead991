package health

import "time"

// Concurrency is the number of concurrent attempts that a receiver can handle, if that is less than max_in_flight.
// Overload responses halve it, once for the attempts that were in flight together. Successes raise it: by one each up
// to the last halved value, then by one per round of attempts. Retry schedules don't change.
type Concurrency struct {
	Size    float64 // 0: max_in_flight
	Steady  float64 // up to this size each success adds one
	lowered time.Time
}

// Slots returns how many attempts may be in flight.
func (c *Concurrency) Slots(maxInFlight int) int {
	if c.Size == 0 {
		return maxInFlight
	}
	return min(maxInFlight, max(1, int(c.Size)))
}

// Begin limits a receiver that was unavailable to one attempt, from where it can grow fast.
func (c *Concurrency) Begin(maxInFlight int) { c.Size, c.Steady = 1, float64(maxInFlight) }

// raise applies a success.
func (c *Concurrency) raise(maxInFlight int) {
	switch {
	case c.Size == 0:
	case c.Size < c.Steady:
		c.Size++
	default:
		c.Size += 1 / c.Size
	}
	if c.Size >= float64(maxInFlight) {
		c.Size = 0
	}
}

// backOff halves the size because of an overload response to an attempt that started at a time.
func (c *Concurrency) backOff(maxInFlight int, started, now time.Time) {
	if !started.Before(c.lowered) {
		c.Size = max(1, float64(c.Slots(maxInFlight))/2)
		c.Steady, c.lowered = c.Size, now
	}
}
