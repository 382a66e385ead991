package health

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// Outcomes sums up the outcomes of one or more attempts, in the order in which they ended.
type Outcomes struct {
	Succeeded     int
	Failed        int       // since the last success
	First, Last   time.Time // first and last of these failures
	Sent          bool      // at least one of them sent a request
	Up            bool      // at least one of them had relay.ClassUp, or a test event has succeeded at Last
	Overloaded    time.Time // start of an attempt that found the receiver overloaded
	Pause         time.Time // the receiver asked for a pause until then
	Probed        ProbeResult
	FailingRaised bool // webhook.failing was raised
}

// ProbeResult is the result of an unsuccessful half-open probe.
type ProbeResult int

const (
	ProbeFailed  ProbeResult = 1 + iota
	ProbeNothing             // no request was sent
)

// Attempt is what Of needs to know about an attempt beside its outcome.
type Attempt struct {
	Started time.Time
	Probe   bool        // it started while the breaker was open
	Sent    bool        // it sent a request
	Class   relay.Class // of its result, if it has failed
}

// Of returns the outcome of one attempt that has ended now.
func Of(o *relay.Outcome, a Attempt, now time.Time) (of Outcomes) {
	switch {
	case o.UncountedForReceiver:
	case o.State == relay.Succeeded && !o.AcceptedFault:
		return Outcomes{Succeeded: 1}
	case o.Error != "" || o.AcceptedFault:
		of = Outcomes{Failed: 1, First: now, Last: now, Sent: a.Sent, Up: a.Class.Has(relay.ClassUp)}
	}
	if a.Class.Has(relay.ClassOverloaded) && !o.UncountedForReceiver {
		of.Overloaded = a.Started
	}
	switch {
	case a.Probe && a.Sent && of.Failed > 0:
		of.Probed = ProbeFailed
	case a.Probe:
		of.Probed = ProbeNothing
	}
	return of
}

// Add appends newer outcomes.
func (o *Outcomes) Add(newer *Outcomes) {
	sum := *newer
	if sum.Succeeded == 0 && o.Failed > 0 {
		sum.Failed, sum.First, sum.Sent = sum.Failed+o.Failed, o.First, sum.Sent || o.Sent
		sum.Last = Later(sum.Last, o.Last)
	}
	if sum.Succeeded == 0 {
		sum.Up = sum.Up || o.Up
	}
	sum.Succeeded += o.Succeeded
	sum.FailingRaised = sum.FailingRaised || o.FailingRaised
	if sum.Probed == 0 {
		sum.Probed = o.Probed
	}
	if sum.Overloaded.IsZero() {
		sum.Overloaded = o.Overloaded
	}
	sum.Pause = Later(sum.Pause, o.Pause)
	*o = sum
}

// Urgent reports whether the other nodes should know at once.
func (o *Outcomes) Urgent() bool { return o.Probed != 0 || !o.Overloaded.IsZero() || !o.Pause.IsZero() }
