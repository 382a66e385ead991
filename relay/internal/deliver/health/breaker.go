package health

import "time"

// An open breaker allows a probe after ProbeFirst. The wait doubles after each failed probe, up to probeMost.
const (
	ProbeFirst = time.Second
	probeMost  = 30 * time.Second
)

// Breaker keeps deliveries from a receiver that only fails. While it is open, one attempt at a time is made as a probe;
// a failed probe does not use up an attempt. A success closes the breaker. The webhook then has one slot and gets more
// with each success.
type Breaker struct {
	Open   bool
	Opened time.Time
	Probe  time.Time // when the next probe may start
	Wait   time.Duration
}

// probed applies the result of an unsuccessful probe.
func (b *Breaker) probed(result ProbeResult, now time.Time) {
	switch {
	case !b.Open || result == 0:
	case result == ProbeNothing:
		b.Probe = now // the receiver was not tested
	default:
		b.Wait = min(2*b.Wait, probeMost)
		b.Probe = now.Add(b.Wait)
	}
}
