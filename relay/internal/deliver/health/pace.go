package health

import (
	"cmp"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// Pace finds how many requests a receiver can take, at once and per second. The zero value leaves the webhook's own
// limits in force.
//
// Each sign of overload takes a slot away, and each other answer returns one. If that is not enough, because the
// receiver refuses requests quickly, Rate spaces them.
type Pace struct {
	Slots float64 // 0: max_in_flight
	Rate  Rate

	Cause  relay.SlowDown // the last sign of overload
	Latest Latest
	Mixed  bool // the receiver has accepted an event since a recent sign of overload

	SlowedAt time.Time     // of the last sign of overload, while that is recent
	Patience time.Duration // after which requests have timed out; 0: none has since the slots were lowered
}

// Latest describes the latest attempts that the receiver had room for.
type Latest struct {
	Accepted time.Time     // start of the last successful one
	Answered time.Time     // start of the last one, whether it has succeeded or not
	Took     time.Duration // of the same attempt
}

// Note takes over the attempts that have started at the same time or later.
func (l *Latest) Note(other Latest) {
	l.Accepted = Later(l.Accepted, other.Accepted)
	if !other.Answered.Before(l.Answered) {
		l.Answered = other.Answered
		l.Took = other.Took
	}
}

// Load is how much a webhook uses its limits, on all nodes.
type Load struct {
	MaxInFlight, InFlight int
	// Reserved is the time for which starts have been handed out at the current rate.
	Reserved time.Duration

	pause time.Duration // the rest of a pause that the receiver has asked for
}

const (
	// acceptsFor is how long a success shows that a receiver accepts events. It outlasts a quota per minute.
	acceptsFor = 70 * time.Second
	// forgetAfter is how long a rate outlasts the last sign of overload.
	forgetAfter = 45 * time.Second
	// slotsWhileHanging are few enough for a small server that divides its time among all requests.
	slotsWhileHanging = 4
)

// InFlight returns how many attempts may be in flight.
func (p *Pace) InFlight(maxInFlight int) int {
	if p.Slots == 0 {
		return maxInFlight
	}
	return min(maxInFlight, int(p.Slots))
}

// Lowered reports whether the receiver gets less than the webhook's limits allow.
func (p *Pace) Lowered() bool { return p.Slots > 0 || p.Rate.PerSecond > 0 }

// StartSlowly begins again with one slot, so that deliveries that have waited don't arrive all at once.
func (p *Pace) StartSlowly() { *p = Pace{Slots: 1, Latest: p.Latest, Patience: p.Patience} }

// TooFast reports whether an attempt has failed because a working receiver gets too many requests. Its delivery has
// been waiting since a time.
func (p *Pace) TooFast(a *Attempt, waitingSince time.Time) bool {
	last := p.Latest
	recent := a.Started.Add(-acceptsFor - last.Took)

	switch a.SlowDown {
	case relay.SlowDownRateLimit:
		return last.Accepted.After(recent)
	case relay.SlowDownUnavailable: // after a success from before the event, this may be the start of an outage
		return last.Accepted.After(recent) && (p.Mixed || p.Rate.PerSecond > 0 || !last.Accepted.Before(waitingSince))
	case relay.SlowDownBadGateway:
		return last.Accepted.After(recent) && p.Mixed
	case relay.SlowDownTimeout:
		// In a queue, the last request to be answered has used about half of its time or more, and none overtakes another.
		overtaken := last.Answered.Sub(a.Started) > a.Took/2
		return last.Answered.After(recent) && last.Took > a.Took*2/5 && !overtaken
	}
	return false
}

// Found returns the pace for users. It is zero unless a working receiver has lowered it.
func (p *Pace) Found(now time.Time) relay.Pace {
	works := now.Sub(p.Latest.Accepted) <= acceptsFor+p.Latest.Took
	switch {
	case works && p.Rate.PerSecond > 0:
		return relay.Pace{PerSecond: p.Rate.PerSecond, Cause: p.Cause}
	case works && p.Slots > 0 && (p.Mixed || p.Cause == relay.SlowDownTimeout):
		return relay.Pace{InFlight: int(p.Slots), Cause: p.Cause}
	}
	return relay.Pace{}
}

func (p *Pace) apply(o *Outcomes, load Load, now time.Time) {
	s := &o.Signs
	p.Latest.Note(s.Latest)

	// At a very low rate, a refusal is rare even at the receiver's limit.
	if now.Sub(p.SlowedAt).Abs() > max(forgetAfter, 4*roundRequests*p.Rate.interval()) {
		p.Rate = Rate{}
		p.Mixed = false
		p.SlowedAt = time.Time{}
	}
	if o.Succeeded > 0 && !p.SlowedAt.IsZero() {
		p.Mixed = true
	}
	if s.Overloads > 0 {
		p.Cause = s.Cause
		p.SlowedAt = now
	}

	answers := o.Succeeded + s.OtherFailures
	p.adjustSlots(s, answers, load)
	p.Rate.apply(s, answers, p.Latest.Took, load, now)
}

// adjustSlots applies signs of overload and a number of other answers.
func (p *Pace) adjustSlots(s *Signs, answers int, load Load) {
	slots := cmp.Or(p.Slots, float64(load.MaxInFlight))

	gain := 1.0
	longQueue := p.Patience > 0 && p.Latest.Took > p.Patience/4
	if longQueue {
		gain = 1 / (2 * slots) // each timeout wastes the receiver's work
	}
	slots += gain * float64(answers)

	if s.TimedOutAfter > 0 { // the receiver still works on these requests, so no others may replace them
		p.Patience = s.TimedOutAfter
		slots = min(slots, float64(load.InFlight))
	}
	slots -= float64(s.Overloads)

	if s.Hung && !longQueue { // bad events must not keep the only slot
		slots = max(slots, slotsWhileHanging)
	}
	if s.HungInHold { // if all requests hang, their number may be the cause
		slots = min(slots, slotsWhileHanging)
	}

	p.Slots = max(slots, 1)
	if p.Slots >= float64(load.MaxInFlight) {
		p.Slots = 0
		p.Patience = 0
	}
}
