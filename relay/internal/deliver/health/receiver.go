// Package health judges the receiver of a webhook by the outcomes of its attempts: whether it must be left alone, and
// how many attempts it can take at once. Its types have no locks, and time is an argument.
package health

import (
	"fmt"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/systemevent"
)

// Receiver is the health of a webhook's receiver. The zero value is a healthy receiver.
type Receiver struct {
	Breaker     Breaker
	Streak      Streak
	Concurrency Concurrency
	PausedUntil time.Time // the receiver asked for a pause until then
}

// Slots returns how many attempts may be in flight.
func (r *Receiver) Slots(maxInFlight int) int {
	if r.Breaker.Open {
		return 1
	}
	return r.Concurrency.Slots(maxInFlight)
}

// Degraded reports whether a success would change the receiver's health.
func (r *Receiver) Degraded() bool {
	return r.Breaker.Open || r.Streak.Failures > 0 || r.Concurrency.Size > 0
}

// ResumesAt returns until when the receiver must be left alone.
func (r *Receiver) ResumesAt() time.Time {
	if r.Breaker.Open {
		return Later(r.PausedUntil, r.Breaker.Probe)
	}
	return r.PausedUntil
}

// Pause leaves the receiver alone until a time, unless it already is for longer.
func (r *Receiver) Pause(until time.Time) { r.PausedUntil = Later(r.PausedUntil, until) }

// Later returns the later of two times.
func Later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// maxCountedSuccesses limits how many successes raise the concurrency at once.
const maxCountedSuccesses = 1024

// Apply updates the receiver's health from the outcomes of attempts, on this node or another.
func (r *Receiver) Apply(o *Outcomes, maxInFlight int, now time.Time) {
	if o.Succeeded > 0 || o.Up {
		if r.Breaker.Open {
			r.Breaker = Breaker{}
			r.Concurrency.Begin(maxInFlight)
		}
		for range min(max(o.Succeeded, 1), maxCountedSuccesses) {
			r.Concurrency.raise(maxInFlight)
		}
	}
	r.Streak.Apply(o)
	if o.Sent && r.Streak.down() && !r.Breaker.Open {
		r.Breaker = Breaker{Open: true, Opened: now, Wait: ProbeFirst, Probe: now.Add(ProbeFirst)}
	}
	if !o.Overloaded.IsZero() {
		r.Concurrency.backOff(maxInFlight, o.Overloaded, now)
	}
	r.Breaker.probed(o.Probed, now)
	r.Pause(o.Pause)
}

// Merge applies what another node knows about the receiver, as far as it is worse.
func (r *Receiver) Merge(other *Receiver) {
	r.Pause(other.PausedUntil)
	if other.Breaker.Open && (!r.Breaker.Open || other.Breaker.Wait > r.Breaker.Wait) {
		r.Breaker = other.Breaker
	}
	raised := r.Streak.Raised || other.Streak.Raised
	if other.Streak.Failures >= r.Streak.Failures {
		r.Streak = other.Streak
	}
	r.Streak.Raised = raised
	if size := other.Concurrency.Size; size > 0 && (r.Concurrency.Size == 0 || size < r.Concurrency.Size) {
		r.Concurrency.Size, r.Concurrency.Steady = size, other.Concurrency.Steady
	}
}

// Describe returns the receiver's health for users. next is when the next attempt may start.
func (r *Receiver) Describe(next, now time.Time) (h relay.DeliveryHealth) {
	s := &r.Streak
	switch {
	case r.Breaker.Open:
		h = relay.DeliveryHealth{
			Status: "breaker_open",
			Since:  s.First.UnixMilli(),
			NextAt: next.UnixMilli(),
			Reason: fmt.Sprintf(
				"%s: deliveries wait, without using up attempts, until it answers; the next probe is at %s",
				systemevent.DescribeStreak(s.Failures, s.First),
				relay.FormatTime(next.Unix()),
			),
		}
	case s.Failing():
		h = relay.DeliveryHealth{
			Status: "failing",
			Since:  s.First.UnixMilli(),
			Reason: systemevent.DescribeStreak(s.Failures, s.First),
		}
	}
	if h.Asked = r.PausedUntil.After(now) && r.PausedUntil.Equal(r.ResumesAt()); h.Asked {
		h.NextAt = next.UnixMilli()
		if s.Failures > 0 {
			h.Since = s.First.UnixMilli()
		}
	}
	return h
}
