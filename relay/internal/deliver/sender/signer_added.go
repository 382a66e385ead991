package sender

import (
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay/webhooks/signature"
)

// addedSignature is the additional signature of a webhook, with the keys made from its secrets.
type addedSignature struct {
	form      *signature.Form
	key, next *signature.Key // next is nil unless the webhook's secret is being rotated
}

// openSignature returns the webhook's additional signature, or nil if it has none.
func (p *Preparer) openSignature(s *signer) (*addedSignature, error) {
	described := s.settings.SignatureOf(s.webhook)
	if described == nil {
		return nil, nil
	}
	form, err := signature.Parse(described)
	if err != nil || len(form.Headers()) == 0 {
		return nil, err
	}
	added := &addedSignature{form: form}
	secret := []byte(s.secret.Reveal())
	if described.Secret != nil {
		if secret, err = p.open(s.webhook, "signature.secret", *described.Secret); err != nil {
			return nil, err
		}
	}
	added.key, err = form.Key(string(secret))
	if err == nil && s.next != nil && (described.Secret == nil || described.SecretIsRotated()) {
		added.next, err = form.Key(s.next.Reveal())
	}
	return added, err
}

// append appends the headers of the signature.
func (a *addedSignature) append(b []byte, m *Message, at, rotationEnds int64) []byte {
	key, next := a.key, a.next
	if next != nil && at >= rotationEnds {
		key, next = next, nil
	}
	signed := signature.Message{ID: m.EventID, Event: m.EventType, Timestamp: at, Body: m.Body, Headers: m.Headers}
	return a.form.AppendHeaders(b, &signed, key, next)
}

// removeReserved removes the headers of plugins that the gateway sets itself for this webhook. The plugin host refuses
// only those that it sets for all webhooks.
func (s *signer) removeReserved(plugins [][2]string) [][2]string {
	if s.names == defaultNames && s.added == nil {
		return plugins
	}
	return slices.DeleteFunc(slices.Clone(plugins), func(header [2]string) bool {
		same := func(name string) bool { return strings.EqualFold(name, header[0]) }
		return s.settings.SetsHeader(header[0]) || s.added != nil && slices.ContainsFunc(s.added.form.Headers(), same)
	})
}
