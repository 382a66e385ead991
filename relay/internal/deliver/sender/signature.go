package sender

import (
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay/signature"
)

// addedSignature is the additional signature of a webhook, with the keys made from its secrets.
type addedSignature struct {
	form      *signature.Form
	key, next *signature.Key // next is nil unless the webhook's secret is being rotated
}

// openSignature returns the webhook's additional signature, or nil if it has none.
func (p *Preparer) openSignature(w *Webhook) (*addedSignature, error) {
	described := w.settings.SignatureOf(w.Webhook)
	if described == nil {
		return nil, nil
	}
	form, err := signature.Parse(described)
	if err != nil || len(form.Headers()) == 0 {
		return nil, err
	}
	s := &addedSignature{form: form}
	secret := []byte(w.secret.Reveal())
	if described.Secret != nil {
		if secret, err = p.open(w.Webhook, "signature.secret", *described.Secret); err != nil {
			return nil, err
		}
	}
	s.key, err = form.Key(string(secret))
	if err == nil && w.next != nil && (described.Secret == nil || described.SecretIsRotated()) {
		s.next, err = form.Key(w.next.Reveal())
	}
	return s, err
}

// append appends the headers of the signature.
func (s *addedSignature) append(b []byte, m *Message, at, rotationEnds int64) []byte {
	key, next := s.key, s.next
	if next != nil && at >= rotationEnds {
		key, next = next, nil
	}
	signed := signature.Message{ID: m.EventID, Event: m.EventType, Timestamp: at, Body: m.Body}
	return s.form.AppendHeaders(b, &signed, key, next)
}

// removeReserved removes the headers of plugins that the gateway sets itself for this webhook. The plugin host refuses
// only those that it sets for all webhooks.
func (w *Webhook) removeReserved(plugins [][2]string) [][2]string {
	if w.names == defaultNames && w.added == nil {
		return plugins
	}
	return slices.DeleteFunc(slices.Clone(plugins), func(h [2]string) bool {
		return w.settings.SetsHeader(h[0]) || w.added != nil && slices.ContainsFunc(w.added.form.Headers(), func(name string) bool {
			return strings.EqualFold(name, h[0])
		})
	})
}
