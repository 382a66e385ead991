package api

import (
	"fmt"

	"github.com/omnisales/edgerelay/relay"
)

func (h webhookHandler) auditRecord(w *relay.Webhook) record { return h.record(w, valuesOf) }

// record returns the record of a webhook. Displayed values are those that a read key may see. For the
// comparison, the secrets that the API never returns are represented by their encrypted form.
func (h webhookHandler) record(w *relay.Webhook, flatten func(any) map[string]string) record {
	values := func(role relay.Role, secret func(relay.Sealed) string) map[string]string {
		as := webhookHandler{new(*h.request)}
		as.principal.Role = role
		s, err := as.newJSON(w)
		if err != nil { // it is encrypted with another key; the change itself reports that if it matters
			return nil
		}
		if newest := newestSecret(w); newest.KeyID != "" {
			s.Secret = secret(newest)
		}
		if w.TLS != nil && w.TLS.Key != nil {
			s.TLS.Key = secret(*w.TLS.Key)
		}
		if w.Auth != nil {
			s.Auth = as.newAuthJSON(w.Auth, secret(w.Auth.Secret))
		}
		if w.Signature != nil && w.Signature.Secret != nil {
			s.Signature.Secret = secret(*w.Signature.Secret)
		}
		return flatten(s)
	}
	return record{
		values: values(relay.RoleAdmin, func(s relay.Sealed) string { return fmt.Sprintf("%x", s.Nonce) }),
		shown:  values(relay.RoleRead, func(relay.Sealed) string { return mask }),
	}
}

// creationChanges returns the settings of a new webhook that differ from the defaults.
func (h webhookHandler) creationChanges(w *relay.Webhook) []relay.Change {
	changes := changesOf(h.auditRecord(newWebhook(w.Store, w.ID, 0)), h.auditRecord(w))
	for i := range changes {
		changes[i].Old = nil
	}
	return changes
}

// deletionChanges returns the settings of a deleted webhook that differed from the defaults.
func (h webhookHandler) deletionChanges(w *relay.Webhook) []relay.Change {
	changes := changesOf(h.auditRecord(w), h.auditRecord(newWebhook(w.Store, w.ID, 0)))
	for i := range changes {
		changes[i].New = nil
	}
	return changes
}
