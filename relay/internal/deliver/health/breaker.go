package health

import "time"

// An open breaker allows a probe after ProbeFirst. The wait doubles after each failed probe, up to usualProbeWait or a
// tenth of the outage so far. It is at most LongestProbeWait.
const (
	ProbeFirst       = time.Second
	usualProbeWait   = 30 * time.Second
	LongestProbeWait = 10 * time.Minute
)

// After this time and number of failures in a row, the receiver is a likelier cause than its events, whatever it
// answers. Otherwise a receiver that is gone would get a request for each new event permanently.
const (
	deadAfter    = time.Hour
	deadFailures = 1000
)

// Hold says which deliveries wait while the breaker is open. Nodes exchange the numbers.
type Hold int

const (
	// HoldNothing means that the breaker is closed.
	HoldNothing Hold = iota
	// HoldRetries follows a failure that may be about its event. Only sending an event shows whether it is good, so
	// first attempts continue.
	HoldRetries
	// HoldAll follows a failure that any other event would have had too.
	HoldAll
)

// Breaker holds deliveries while their receiver only fails. The held deliveries are sent one at a time, as probes. A
// success closes the breaker.
type Breaker struct {
	Hold   Hold
	Opened time.Time
	Probe  time.Time     // when the next probe may start
	Wait   time.Duration // between the last probe and the next
}

// Open reports whether any deliveries are held.
func (b Breaker) Open() bool { return b.Hold != HoldNothing }

// apply updates an open breaker from unsuccessful attempts.
func (b *Breaker) apply(o *Outcomes, streak *Streak, now time.Time) {
	downFor := now.Sub(streak.DownSince)
	switch {
	case downFor >= deadAfter && streak.Failures-streak.Uncounted >= deadFailures:
		b.Hold = HoldAll
	case o.Hold != HoldNothing:
		b.Hold = o.Hold
	}

	switch o.Probed {
	case ProbeNothing:
		b.Probe = now
	case ProbeFailed:
		// The age of the hold limits the wait, because several nodes may have probed at the same time.
		b.Wait = min(2*b.Wait, ProbeFirst+now.Sub(b.Opened).Abs(), max(usualProbeWait, downFor/10), LongestProbeWait)
		b.Probe = now.Add(b.Wait)
	}
}
