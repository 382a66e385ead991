package quota

import "time"

// TryNow ends the pause that a webhook's receiver has asked for, and lets an open breaker probe at once. Each
// partition reports the same request. Only the first report has an effect and returns true, because the receiver may
// have asked for a new pause since.
func (m *Manager) TryNow(webhook uint32, request int64) bool {
	m.mu.Lock()
	defer m.mu.Unlock()

	l := m.webhooks[webhook]
	if l == nil || l.lastTryNow == request {
		return false
	}
	l.lastTryNow = request

	now := m.opt.Now()
	if l.receiver.PausedUntil.After(now) {
		l.receiver.PausedUntil = time.Time{}
		l.receiver.Pace.Forget()
		l.configureRate(now)
	}
	if l.receiver.Breaker.Open() {
		l.receiver.Breaker.Probe = now
	}

	if l.borrowed != nil {
		l.borrowed.unreported.Pause = time.Time{}
		l.borrowed.nextRequest = now
	}
	if l.lent != nil {
		for _, loan := range l.lent.loans {
			l.queueGrant(loan, true)
		}
	}
	return true
}
