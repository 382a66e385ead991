// Package health judges the receiver of a webhook by the outcomes of its attempts: whether it must be left alone, and
// how many attempts it can take. Its types have no locks, and time is an argument.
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
	Pace        Pace
	PausedUntil time.Time // the receiver asked for a pause until then
}

// Slots returns how many attempts may be in flight.
func (r *Receiver) Slots(maxInFlight int) int {
	if r.Breaker.Hold == HoldAll {
		return 1
	}
	return r.Pace.InFlight(maxInFlight)
}

// Degraded reports whether a success would change the receiver's health.
func (r *Receiver) Degraded() bool {
	return r.Breaker.Open() || r.Streak.Failures > 0 || r.Pace.Lowered() || r.Pace.Mixed
}

// ResumesAt returns until when the receiver must be left alone.
func (r *Receiver) ResumesAt() time.Time {
	if r.Breaker.Hold == HoldAll {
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

// Apply updates the receiver's health from the outcomes of attempts, on this node or another.
func (r *Receiver) Apply(o *Outcomes, load Load, now time.Time) {
	if o.Succeeded > 0 || o.Tested {
		if r.Breaker.Hold == HoldAll {
			r.Pace.Forget()
		}
		r.Breaker = Breaker{}
	}

	r.Streak.Apply(o)
	if o.faults() && r.Streak.down() && !r.Breaker.Open() {
		r.Breaker = Breaker{Hold: HoldAll, Opened: now, Wait: ProbeFirst, Probe: now.Add(ProbeFirst)}
	}
	if r.Breaker.Open() {
		r.Breaker.apply(o, &r.Streak, now)
	}

	r.Pause(o.Pause)
	load.pause = max(0, r.PausedUntil.Sub(now))
	load.failures = r.Streak.Failures
	r.Pace.apply(o, load, now)
}

// Merge applies what another node knows about the receiver, as far as it is worse.
func (r *Receiver) Merge(other *Receiver) {
	r.Pause(other.PausedUntil)
	if other.Breaker.Open() && (!r.Breaker.Open() || other.Breaker.Wait > r.Breaker.Wait) {
		r.Breaker = other.Breaker
	}
	raised := r.Streak.Raised || other.Streak.Raised
	if other.Streak.Failures >= r.Streak.Failures {
		r.Streak = other.Streak
	}
	r.Streak.Raised = raised
	if other.Pace.Lowered() && !r.Pace.Lowered() {
		r.Pace = other.Pace
	}
}

// Describe returns the receiver's health for users. next is when the next attempt may start.
func (r *Receiver) Describe(next, now time.Time) (h relay.DeliveryHealth) {
	s := &r.Streak
	switch {
	case r.Breaker.Open():
		held := "deliveries"
		if r.Breaker.Hold == HoldRetries {
			held = "retries"
		}

		next = Later(next, r.Breaker.Probe)
		h = relay.DeliveryHealth{
			Status:      "breaker_open",
			Since:       s.First.UnixMilli(),
			NextAt:      next.UnixMilli(),
			OnlyRetries: r.Breaker.Hold == HoldRetries,
			Reason: fmt.Sprintf(
				"%s: %s wait, without using up attempts, until it answers; the next probe is at %s",
				systemevent.DescribeStreak(s.Failures, s.First),
				held,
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
