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
	j.Since = max(j.Since, w.CreatedAt*1000-registry.ChangeMargin, w.UnsentDismissedAt)
	return h.Result(h.Jobs.For(h.Request).StartOrCount(&c.Fields, w, j))
}
