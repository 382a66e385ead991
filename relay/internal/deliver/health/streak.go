package health

import "time"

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

	// The failures up to the last one with relay.ClassUp don't count for the circuit breaker. Only the owner of the
	// webhook's quota knows them.
	upFailures int
	downSince  time.Time // the first failure after them
}

// down reports whether the circuit breaker must open.
func (s *Streak) down() bool {
	since := Streak{Failures: s.Failures - s.upFailures, First: Later(s.First, s.downSince), Last: s.Last}
	return since.Failing()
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
		if s.Failures == 0 {
			s.First = o.First
		} else if s.Failures == s.upFailures {
			s.downSince = o.First
		}
		s.Failures, s.Last = s.Failures+o.Failed, o.Last
	}
	if o.Up {
		s.upFailures = s.Failures
	}
	s.Raised = s.Raised || o.FailingRaised
}
