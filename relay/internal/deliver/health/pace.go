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

	pause    time.Duration // the rest of a pause that the receiver has asked for
	failures int           // in a row
}

const (
	// acceptsFor is how long a success shows that a receiver accepts events. It outlasts a quota per minute.
	acceptsFor = 70 * time.Second
	// forgetAfter is how long a rate outlasts the last sign of overload.
	forgetAfter = 45 * time.Second

	// A quota runs out in the middle of traffic: many requests fail, and the first one right after a success.
	cutOffFailures = 10
	cutOffWithin   = 2 * time.Second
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

// Forget drops the slots and the rate, because they were found in an outage.
func (p *Pace) Forget() { *p = Pace{Latest: p.Latest} }

// TooFast reports whether an attempt has failed because a working receiver gets too many requests. streak has the
// failures before it.
func (p *Pace) TooFast(a *Attempt, streak Streak) bool {
	last := p.Latest
	recent := a.Started.Add(-acceptsFor - last.Took)

	worked := last.Accepted
	if a.Batch { // one bad event fails a whole batch, so a working receiver may have accepted none yet
		worked = last.Answered
	}
	works := worked.After(recent)

	switch a.SlowDown {
	case relay.SlowDownRateLimit: // a limit may count the requests of all webhooks
		return works || a.HostAccepted.After(recent)
	case relay.SlowDownUnavailable: // it is also the answer in an outage, so a limit needs a further sign
		overtaken := !worked.Before(a.WaitingSince)
		cutOff := streak.Failures >= cutOffFailures && streak.First.Sub(worked) < last.Took+cutOffWithin
		return works && (p.Mixed || p.Rate.PerSecond > 0 || overtaken || cutOff)
	case relay.SlowDownBadGateway:
		return works && p.Mixed
	case relay.SlowDownTimeout:
		return last.Answered.After(recent) && p.wasQueued(a)
	}
	return false
}

// wasQueued reports whether a request that has timed out seems to have waited behind others. Otherwise its event may
// make the receiver hang, and fewer slots would only hold up the good events.
func (p *Pace) wasQueued(a *Attempt) bool {
	last := p.Latest
	if !a.TimedOutAt.IsZero() && last.Answered.After(a.TimedOutAt) {
		return false // it times out again, although the receiver has got past its previous request
	}
	if last.Answered.After(a.Started) {
		return last.Took > a.Took*3/4 // a later request has been in the same queue, and can't have been much quicker
	}

	// Requests that have timed out earlier may still be in the queue.
	hadOthersAhead := last.Answered.Add(last.Took).After(a.Started) || p.Patience > 0
	return hadOthersAhead && last.Took > a.Took*2/5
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
		slots = min(slots, float64(max(load.InFlight, startSlots)))
	}
	slots -= float64(s.Overloads)

	// If refusals keep using up attempts, the next requests wait for those that the receiver may be accepting.
	usesAttempts := s.TimedOutAfter == 0 && s.Overloads > s.Refused+s.RefusedAgain
	if usesAttempts && load.failures > 1 {
		slots = min(slots, float64(load.InFlight-1))
	}

	if s.Hung && !longQueue { // bad events must not keep the only slot
		slots = max(slots, startSlots)
	}

	p.Slots = max(slots, 1)
	if p.Slots >= float64(load.MaxInFlight) {
		p.Slots = 0
		p.Patience = 0
	}
}
