// Package secrets encrypts, decrypts and masks the secret fields of webhooks.
package secrets

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// Mask replaces secret values in responses. Keys that may change webhooks see header values, plugin configs and URLs in
// full; other keys see the mask. If a client sends the mask back, the stored value remains.
const Mask = destination.Mask

// MaskStored masks the details of an attempt if an older release has stored them unmasked. They may be nil. So may the
// webhook, because it was deleted. Its secrets are then unknown, so everything that could contain them is left out.
func MaskStored(keys *access.Keyring, w *relay.Webhook, v *relay.AttemptDetails) {
	if v == nil || v.Masked {
		return
	}

	if w == nil || w.Deleted {
		v.ResponseHeaders = nil
		v.ResponseBody = nil
		v.Truncated = true
		for i := range v.Plugins {
			v.Plugins[i].Reason = ""
			v.Plugins[i].Logs = nil
		}
		return
	}

	m := NewMasker(keys, w)
	m.Response(v)
	v.Plugins, v.Masked = m.Steps(v.Plugins), true
}

// NewMasker returns a masker for all secrets of a webhook.
func NewMasker(keys *access.Keyring, w *relay.Webhook) destination.Masker {
	return destination.NewMasker(w, func(field string, s relay.Sealed) ([]byte, error) {
		return keys.Open(s, access.FieldAAD(w.Tenant, w.ID, field))
	})
}

// Seal encrypts a secret field of a webhook.
func Seal(node *web.Node, w *relay.Webhook, field string, plain []byte) (relay.Sealed, error) {
	return node.Keyring.Seal(node.Random, plain, access.FieldAAD(w.Tenant, w.ID, field))
}

// Open decrypts a secret field of a webhook.
func Open(node *web.Node, w *relay.Webhook, field string, s relay.Sealed) ([]byte, error) {
	return node.Keyring.Open(s, access.FieldAAD(w.Tenant, w.ID, field))
}
