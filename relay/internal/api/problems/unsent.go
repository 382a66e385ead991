package problems

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/attention"
)

type unsentJSON struct {
	Count   int    `json:"count"`
	Since   any    `json:"since"`
	Message string `json:"message"`
}

// GetUnsent serves GET /api/webhooks/{id}/unsent.
func (h Handler) GetUnsent(w *relay.Webhook) error {
	u := h.UnsentOf(w)
	return h.Succeed(200, unsentJSON{u.Count, web.TimeOfMS(u.Since), attention.DescribeUnsent(u)})
}
