package webhooks

import "github.com/omnisales/edgerelay/relay"

// DismissUnsent serves DELETE /api/webhooks/{id}/unsent.
func (h Handler) DismissUnsent(w *relay.Webhook) error {
	count := h.Judge.UnsentOf(w).Count
	_, err := h.change(func(w *relay.Webhook) error {
		w.UnsentDismissedAt = h.Node.Now().UnixMilli()
		return nil
	})
	return h.Result(map[string]int{"dismissed": count}, err)
}
