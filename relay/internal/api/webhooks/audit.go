package webhooks

import (
	"fmt"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/audit"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
)

func (h Handler) auditRecord(w *relay.Webhook) audit.Record { return h.Record(w, audit.ValuesOf) }

// Record returns the record of a webhook. Displayed values are those that a read key may see. For the
// comparison, the secrets that the API never returns are represented by their encrypted form.
func (h Handler) Record(w *relay.Webhook, flatten func(any) map[string]string) audit.Record {
	values := func(role relay.Role, secret func(relay.Sealed) string) map[string]string {
		as := h.For(new(*h.Request))
		as.Principal.Role = role
		s, err := as.NewJSON(w)
		if err != nil { // it is encrypted with another key; the change itself reports that if it matters
			return nil
		}
		if newest := NewestSecret(w); newest.KeyID != "" {
			s.Secret = secret(newest)
		}
		if w.TLS != nil && w.TLS.Key != nil {
			s.TLS.Key = secret(*w.TLS.Key)
		}
		if w.Auth != nil {
			s.Auth.showSecrets(w.Auth, secret)
		}
		if w.Signature != nil && w.Signature.Secret != nil {
			s.Signature.Secret = secret(*w.Signature.Secret)
		}
		return flatten(s)
	}
	return audit.Record{
		Values: values(relay.RoleAdmin, func(s relay.Sealed) string { return fmt.Sprintf("%x", s.Nonce) }),
		Shown:  values(relay.RoleRead, func(relay.Sealed) string { return secrets.Mask }),
	}
}

// creationChanges returns the settings of a new webhook that differ from the defaults.
func (h Handler) creationChanges(w *relay.Webhook) []relay.Change {
	changes := audit.ChangesOf(h.auditRecord(New(w.Tenant, w.ID, 0)), h.auditRecord(w))
	for i := range changes {
		changes[i].Old = nil
	}
	return changes
}

// deletionChanges returns the settings of a deleted webhook that differed from the defaults.
func (h Handler) deletionChanges(w *relay.Webhook) []relay.Change {
	changes := audit.ChangesOf(h.auditRecord(w), h.auditRecord(New(w.Tenant, w.ID, 0)))
	for i := range changes {
		changes[i].New = nil
	}
	return changes
}
