package health

import (
	"cmp"
	"time"
)

// A webhook counts as failing after FailingAttempts failures in a row over at least FailingFor.
const (
	FailingAttempts = 20
	FailingFor      = 30 * time.Second
)

// Streak counts a webhook's failed attempts since the last success.
type Streak struct {
	Failures    int
	First, Last time.Time // first and last failure
	Raised      bool      // webhook.failing was raised

	// Uncounted are the failures that don't count for the circuit breaker: those with relay.ClassUp, and those before a
	// successful test.
	Uncounted int
	DownSince time.Time // the first failure that has counted
}

// down reports whether the circuit breaker must open.
func (s *Streak) down() bool {
	counted := Streak{Failures: s.Failures - s.Uncounted, First: s.DownSince, Last: s.Last}
	return counted.Failing()
}

// Long reports whether at least FailingAttempts have failed. The receiver is then the likely cause.
func (s *Streak) Long() bool { return s.Failures >= FailingAttempts }

// maxTransit is how much later a time may seem after it was sent to another node and back. Nodes exchange ages.
const maxTransit = time.Second

// SucceededAfter reports whether an attempt has succeeded after the one that failed at a time.
func (s *Streak) SucceededAfter(failure time.Time) bool {
	return s.Failures == 0 || s.First.Sub(failure) > maxTransit
}

// Failing reports whether the webhook counts as failing.
func (s *Streak) Failing() bool {
	return s.Long() && s.Last.Sub(s.First) >= FailingFor
}

// Apply counts the failures among outcomes. A success before them starts a new streak.
func (s *Streak) Apply(o *Outcomes) {
	if o.Succeeded > 0 {
		*s = Streak{}
	}

	if o.Failed > 0 {
		s.Failures += o.Failed
		s.Uncounted += o.Rejected
		s.First = cmp.Or(s.First, o.First)
		s.Last = o.Last
	}
	if o.Failed > o.Rejected {
		s.DownSince = cmp.Or(s.DownSince, o.First)
	}

	// A test may succeed although real events fail. DownSince stays, so that few of them use up their attempts.
	if o.Tested {
		s.Uncounted = s.Failures
	}
	s.Raised = s.Raised || o.FailingRaised
}
