package health

import (
	"cmp"
	"math"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// Rate searches for the number of requests per second that a receiver accepts. It keeps each rate for a round, then
// lowers it if many requests were refused, and raises it otherwise.
type Rate struct {
	PerSecond float64 // 0: no limit

	round   round
	step    float64 // the share by which the next good round raises the rate
	best    float64 // the most requests per second that the receiver has accepted in a round of this search
	retries retries
}

// retries tells a limit from bad events. At a limit, retries pass as often as first attempts. Those of bad events never
// pass.
type retries struct {
	credit  int  // how many more retries may be refused before their events are suspected; negative after further ones
	passed  int  // first attempts that have passed since the credit was far overdrawn
	counted bool // refused retries count for the rate
}

// apply returns how many of the refused retries count.
func (r *retries) apply(s *Signs, accepted int) (refused int) {
	if s.Recovered > 0 {
		*r = retries{credit: min(max(r.credit, 0)+s.Recovered*roundRefusals, 4*roundRefusals)}
	}
	if r.credit <= -roundRequests {
		r.passed += accepted
	}

	// A quota that is used up refuses any number of retries. Only a request that passes meanwhile speaks against it.
	r.counted = r.credit > 0 || r.counted && accepted == 0
	r.credit -= s.RefusedAgain

	if !r.counted {
		return 0
	}
	return s.RefusedAgain
}

// blameEvents reports whether a round of first attempts has passed, but no retry. At a limit, a few do so by chance.
func (r *retries) blameEvents() bool { return r.passed >= roundRequests }

// round counts the answers at one rate. A request counts as accepted if it has passed the limit, whatever came of it.
type round struct {
	began             time.Time
	accepted, refused int
	afterOutage       bool // the round before it had no success
}

const (
	// A round lasts long enough for all nodes to report, and for a few answers.
	roundTime     = 500 * time.Millisecond
	roundRequests = 8
	// roundRefusals ends a round early, so that a rate that is far too high is lowered at once.
	roundRefusals = 16

	// The search starts only after many refusals, because a few bad events must not slow the others.
	startRefusals = 4
	startShare    = 0.45
	// toleratedShare of the requests may be refused in a good round.
	toleratedShare = 0.15

	// gentleCut applies if the receiver has accepted at least nearShare of the rate.
	gentleCut, nearShare = 0.88, 0.43
	// pauseCut follows a single refusal with Retry-After, because the pause costs more than many refusals.
	pauseCut = 0.75
	// A receiver without a burst refuses every second request at a rate just above its limit. So the limit may be
	// almost twice what it has accepted.
	headroom = 1.7
	// The step doubles with each good round. So the rate stays near a limit, and soon follows if the limit rises.
	firstStep, lastStep = 0.02, 1
	// leap is the factor for a new search, and the factor by which a rate must exceed the traffic to be dropped.
	leap = 8

	// Below slowRate, a round at most halves the rate, because it has measured little.
	slowRate = 4
	// outageRate is kept while the receiver accepts nothing, so that its return is noticed soon.
	outageRate = 1
	lowestRate = 1.0 / 60
)

// Limit returns the lower of this rate and a webhook's own limit. nil means no limit.
func (r *Rate) Limit(own *relay.RateLimit) *relay.RateLimit {
	if r.PerSecond == 0 {
		return own
	}

	const lateTimers = 5 * time.Millisecond // without a burst, they would cost much of a high rate
	limit := &relay.RateLimit{PerSecond: r.PerSecond, Burst: 1 + int(r.PerSecond*lateTimers.Seconds())}
	if own != nil {
		limit.PerSecond = min(limit.PerSecond, own.PerSecond)
		limit.Burst = min(limit.Burst, own.Burst)
	}
	return limit
}

func (r *Rate) interval() time.Duration {
	if r.PerSecond == 0 {
		return 0
	}
	return time.Duration(float64(time.Second) / r.PerSecond)
}

// apply counts answers, and ends the round when they are enough. took is the duration of a recent request.
func (r *Rate) apply(s *Signs, accepted int, took time.Duration, load Load, now time.Time) {
	refused := s.Refused + r.retries.apply(s, accepted)
	if r.retries.blameEvents() {
		*r = Rate{retries: r.retries}
		return
	}

	c := &r.round
	if c.began.IsZero() && r.PerSecond == 0 && refused == 0 {
		return
	}
	if c.began.IsZero() || c.began.Sub(now) > time.Minute { // the clock may have been set back
		c.began = now
	}
	if now.Before(c.began) {
		return
	}

	if c.afterOutage && accepted > 0 { // the refusals until now say nothing about a limit
		*c = round{began: now}
	}

	c.accepted += accepted
	sentAtEarlierRate := r.PerSecond > 0 && !s.Started.After(c.began)
	if !sentAtEarlierRate {
		c.refused += refused
	}

	elapsed := now.Sub(c.began)
	enough := roundRequests
	if r.step == lastStep && c.refused == 0 { // a low rate must not take long to double
		enough = 2
	}

	outage := c.accepted == 0
	farTooHigh := c.refused >= roundRefusals && c.refused > 3*c.accepted
	complete := elapsed >= max(roundTime, took) && c.accepted+c.refused >= enough
	switch {
	case load.pause > 0 && r.PerSecond > 0 && c.refused > 0 && c.accepted > 0:
		*r = Rate{PerSecond: max(r.PerSecond*pauseCut, lowestRate), retries: r.retries}
	case complete, farTooHigh:
		r.endRound(c.accepted, c.refused, max(elapsed, roundTime))
	default:
		return
	}
	r.round = round{began: now.Add(max(load.Reserved, load.pause)), afterOutage: outage}
}

func (r *Rate) endRound(accepted, refused int, elapsed time.Duration) {
	share := float64(refused) / float64(accepted+refused)
	if r.PerSecond == 0 && (refused < startRefusals || share < startShare) {
		return
	}

	achieved := float64(accepted) / elapsed.Seconds()
	r.best = max(r.best, achieved)

	switch {
	case share <= toleratedShare && r.step == lastStep && r.PerSecond > leap*achieved:
		*r = Rate{retries: r.retries}
	case share <= toleratedShare:
		r.PerSecond *= 1 + r.step
		r.step = min(max(2*r.step, firstStep), lastStep)
	case accepted > 0 && r.PerSecond > 0 && r.PerSecond < r.best/2:
		// Slowing down has not helped, as when one of several servers is down. It must not continue without end.
		*r = Rate{PerSecond: leap * r.PerSecond, step: lastStep, retries: r.retries}
	default:
		r.lower(achieved)
	}
}

// lower ends a round in which the receiver has accepted only a part of the requests, at the rate achieved.
func (r *Rate) lower(achieved float64) {
	was := cmp.Or(r.PerSecond, math.Inf(1))
	if nearLimit := achieved >= was*nearShare; nearLimit {
		r.PerSecond = max(was*gentleCut, lowestRate)
		r.step = firstStep
		return
	}

	// The limit is far away, or the receiver was down for a moment. So the rate may have to return quickly.
	r.PerSecond = max(achieved*headroom, min(was/2, slowRate), lowestRate)
	r.step = lastStep
	if achieved == 0 {
		r.PerSecond = max(r.PerSecond, min(was, outageRate))
	}
}
