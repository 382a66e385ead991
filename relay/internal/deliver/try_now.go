package deliver

import "time"

// tryNow ends the waits that this node keeps in memory for a webhook. The caller holds Engine.mu.
func (e *Engine) tryNow(webhook uint32, request int64) {
	if !e.Quotas.TryNow(webhook, request) {
		return
	}

	if w := e.opt.Registry.Webhook(webhook); w != nil && w.Auth != nil {
		e.Tokens.TryNow(w)
	}
	if ep := e.endpoints[webhook]; ep != nil {
		ep.afterFailure = time.Time{}
		ep.probedAt = time.Time{}
		ep.resentAt = time.Time{}
		ep.schedule()
	}
}
