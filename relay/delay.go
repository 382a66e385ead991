package relay

import "time"

// Delay returns how long after its acceptance the webhook gets an event. The webhook may be nil.
func (w *Webhook) Delay() time.Duration {
	if w == nil {
		return 0
	}
	return time.Duration(w.DelayMS) * time.Millisecond
}

// DueAt returns when the webhook gets an event that was accepted at a time. Both are unix ms. The webhook may be nil.
func (w *Webhook) DueAt(acceptedAt int64) int64 { return acceptedAt + w.Delay().Milliseconds() }
