package events

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/registry"
)

// ResendUnsent serves POST /api/webhooks/{id}/unsent/resend.
func (h Handler) ResendUnsent(w *relay.Webhook) error {
	c := resendRequest{missing: true}
	err := h.ReadOptionalFields(func(key string, raw []byte) error {
		if key != "dry_run" && key != "per_second" {
			return decode.UnknownField(key)
		}
		_, err := c.Fields.Read(key, raw)
		return err
	})
	if err != nil {
		return err
	}

	j := h.resendJob(w, &c)
	j.Unsent = true
	j.Since = max(j.Since, h.unsentSince(w))

	s, warnings, err := h.Jobs.For(h.Request).StartOrCount(&c.Fields, w, j)
	if err != nil {
		return err
	}
	return h.Succeed(200, s, warnings...)
}

// unsentSince returns from when on a job must read events to find the unsent ones, in unix ms.
func (h Handler) unsentSince(w *relay.Webhook) int64 {
	since := max(w.CreatedAt*1000-registry.ChangeMargin, w.UnsentDismissedAt)

	// A dismissal while the webhook was still off covers none of the events that it skipped then.
	if counted := h.Judge.UnsentOf(w); counted.Count > 0 {
		return min(since, counted.Since)
	}
	return since
}
