package health

import "time"

// An open breaker allows a probe after ProbeFirst. The wait doubles after each failed probe, up to probeMost.
const (
	ProbeFirst = time.Second
	probeMost  = 30 * time.Second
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
func (b *Breaker) apply(o *Outcomes, now time.Time) {
	if o.Hold != HoldNothing {
		b.Hold = o.Hold
	}

	switch o.Probed {
	case ProbeNothing:
		b.Probe = now
	case ProbeFailed:
		// The age of the hold limits the wait, because several nodes may have probed at the same time.
		b.Wait = min(2*b.Wait, ProbeFirst+now.Sub(b.Opened).Abs(), probeMost)
		b.Probe = now.Add(b.Wait)
	}
}
