package health

import (
	"cmp"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// Outcomes sums up the outcomes of one or more attempts, in the order in which they ended.
type Outcomes struct {
	Succeeded     int
	Failed        int       // since the last success
	First, Last   time.Time // first and last of these failures
	Sent          bool      // at least one of them sent a request
	Rejected      int       // those of them with relay.ClassUp
	Hold          Hold      // that the last failure calls for; HoldNothing: not known
	Tested        bool      // a test event has succeeded
	Pause         time.Time // the receiver asked for a pause until then
	Probed        ProbeResult
	FailingRaised bool // webhook.failing was raised
	Signs         Signs
}

// Signs is what attempts show about the pace of their receiver.
type Signs struct {
	Overloads     int
	Started       time.Time      // of the last attempt that found an overload
	Cause         relay.SlowDown // of the same attempt
	TimedOutAfter time.Duration  // of an attempt that has waited too long in the receiver's queue; 0: none has
	OtherFailures int
	Hung          bool // an attempt has timed out, and no queue explains it

	Refused      int // first attempts that came too fast
	RefusedAgain int // retries that came too fast, and other attempts whose event may be the cause
	Recovered    int // retries that have found no overload
	Latest       Latest
}

// ProbeResult is the result of an unsuccessful probe.
type ProbeResult int

const (
	ProbeFailed  ProbeResult = 1 + iota
	ProbeNothing             // no request was sent, or the event was at fault
)

// Attempt is what Of needs to know about an attempt beside its outcome.
type Attempt struct {
	Started time.Time
	Took    time.Duration
	Events  int  // in its request
	Retry   bool // the delivery has failed before
	Probe   bool // its delivery was held
	Sent    bool // it sent a request

	// These fields describe a failure.
	Class           relay.Class
	Answered        bool // the receiver has responded or closed the connection
	MayBeAboutEvent bool
	SlowDown        relay.SlowDown
	TooFast         bool // the result of Pace.TooFast

	// Only Pace.TooFast needs these fields.
	Batch        bool      // its webhook sends batches, although this one may have had a single event
	WaitingSince time.Time // the acceptance of its event, or the time of its resend
	HostAccepted time.Time // when its host last accepted an event of any webhook of the tenant
	TimedOutAt   time.Time // start of the delivery's previous attempt that has timed out; zero: none has
}

// Of returns the outcome of one attempt that has ended now.
func Of(o *relay.Outcome, a *Attempt, now time.Time) (of Outcomes) {
	switch {
	case o.UncountedForReceiver:
	case o.State == relay.Succeeded && !o.AcceptedFault:
		return Outcomes{Succeeded: 1, Signs: a.passed(true)}
	case o.Error != "" || o.AcceptedFault:
		of = a.failure(now)
	}

	switch {
	case a.Probe && of.faults():
		of.Probed = ProbeFailed
	case a.Probe:
		of.Probed = ProbeNothing
	}
	return of
}

// Latest returns what the attempt adds to Pace.Latest.
func (a *Attempt) Latest(succeeded bool) Latest {
	switch {
	case succeeded:
		return Latest{Accepted: a.Started, Answered: a.Started, Took: a.Took}
	case a.Answered && a.SlowDown == 0:
		return Latest{Answered: a.Started, Took: a.Took}
	}
	return Latest{}
}

func (a *Attempt) failure(now time.Time) Outcomes {
	of := Outcomes{Failed: 1, First: now, Last: now, Sent: a.Sent}
	if !a.Sent {
		return of
	}

	of.Signs = a.signs()

	// A few events may get 429 or 503 each time. So only a first attempt shows that others would get it too.
	refusedAgain := a.Retry && a.Answered && a.SlowDown != 0
	switch {
	case a.MayBeAboutEvent, a.TooFast:
		of.Hold = HoldRetries
	case !refusedAgain:
		of.Hold = HoldAll
	}

	if a.Class.Has(relay.ClassUp) {
		of.Rejected = 1
	}
	return of
}

// passed returns the signs of an attempt that has found no overload.
func (a *Attempt) passed(succeeded bool) Signs {
	s := Signs{Latest: a.Latest(succeeded)}
	if a.Retry {
		s.Recovered = 1
	}
	return s
}

// signs returns the signs of a failed attempt.
func (a *Attempt) signs() Signs {
	timedOut := a.SlowDown == relay.SlowDownTimeout
	if timedOut && !a.TooFast {
		return Signs{Hung: true}
	}
	if a.SlowDown == 0 {
		s := a.passed(false)
		s.OtherFailures = 1
		return s
	}

	s := Signs{Overloads: 1, Started: a.Started, Cause: a.SlowDown}
	switch {
	case timedOut:
		s.TimedOutAfter = a.Took
	case a.TooFast && (a.Retry || a.MayBeAboutEvent):
		s.RefusedAgain = 1
	case a.TooFast:
		s.Refused = 1
	}
	return s
}

// faults reports whether any of the failures counts against the receiver.
func (o *Outcomes) faults() bool { return o.Sent && o.Failed > o.Rejected }

// Add appends newer outcomes.
func (o *Outcomes) Add(newer *Outcomes) {
	if newer.Succeeded > 0 {
		*o = Outcomes{Succeeded: o.Succeeded, Pause: o.Pause, FailingRaised: o.FailingRaised, Signs: o.Signs}
	}

	o.Succeeded += newer.Succeeded
	o.Failed += newer.Failed
	o.First = cmp.Or(o.First, newer.First)
	o.Last = Later(o.Last, newer.Last)
	o.Sent = o.Sent || newer.Sent
	o.Rejected += newer.Rejected
	o.Hold = cmp.Or(newer.Hold, o.Hold)
	o.Tested = o.Tested || newer.Tested
	o.Pause = Later(o.Pause, newer.Pause)
	o.Probed = cmp.Or(newer.Probed, o.Probed)
	o.FailingRaised = o.FailingRaised || newer.FailingRaised
	o.Signs.add(&newer.Signs)
}

func (s *Signs) add(newer *Signs) {
	s.Overloads += newer.Overloads
	s.Started = Later(s.Started, newer.Started)
	s.Cause = cmp.Or(newer.Cause, s.Cause)
	s.TimedOutAfter = max(s.TimedOutAfter, newer.TimedOutAfter)
	s.OtherFailures += newer.OtherFailures
	s.Hung = s.Hung || newer.Hung

	s.Refused += newer.Refused
	s.RefusedAgain += newer.RefusedAgain
	s.Recovered += newer.Recovered
	s.Latest.Note(newer.Latest)
}

// Urgent reports whether the other nodes should know at once.
func (o *Outcomes) Urgent() bool {
	return o.Probed != 0 || o.Tested || o.Signs.Overloads > 0 || !o.Pause.IsZero()
}
