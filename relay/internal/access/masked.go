package access

import (
	"cmp"
	"io"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// URLs and plugin configs are encrypted only where they are stored. In memory they are plain text, because many parts
// of a node read them for each attempt. The functions here convert a webhook between both forms, and return a copy.

func hasToken(url string) bool { return destination.MaskURL(url) != url }

func hasPlainConfig(e relay.ChainEntry) bool { return len(e.Config) > len("{}") }

// HasPlainSecrets reports whether a stored webhook has something in plain text that SealMasked encrypts.
func HasPlainSecrets(w *relay.Webhook) bool {
	return w.SealedURL == nil && hasToken(w.URL) ||
		w.Auth != nil && w.Auth.SealedTokenURL == nil && hasToken(w.Auth.TokenURL) ||
		slices.ContainsFunc(w.Plugins, hasPlainConfig)
}

// Has reports whether the keyring has the key with an id.
func (k *Keyring) Has(id string) bool {
	return slices.ContainsFunc(*k.keys.Load(), func(key ringKey) bool { return key.id == id })
}

// SealMasked encrypts the plugin configs of a webhook, and the URLs that have a token. The masked form of a URL stays
// readable.
func (k *Keyring) SealMasked(random io.Reader, w *relay.Webhook) (_ *relay.Webhook, err error) {
	seal := func(field string, plain []byte) *relay.Sealed {
		s, failed := k.Seal(random, plain, FieldAAD(w.Tenant, w.ID, field))
		err = cmp.Or(err, failed)
		return &s
	}
	w = w.CloneSecrets()
	if hasToken(w.URL) {
		w.URL, w.SealedURL = destination.MaskURL(w.URL), seal(relay.FieldURL, []byte(w.URL))
	}
	if a := w.Auth; a != nil && hasToken(a.TokenURL) {
		a.TokenURL, a.SealedTokenURL = destination.MaskURL(a.TokenURL), seal(relay.FieldTokenURL, []byte(a.TokenURL))
	}
	for i, e := range w.Plugins {
		if hasPlainConfig(e) {
			w.Plugins[i].Config, w.Plugins[i].SealedConfig = nil, seal(relay.FieldConfig, e.Config)
		}
	}
	return w, err
}

// OpenMasked reverses SealMasked. A value that cannot be decrypted stays encrypted, and deliveries that need it fail.
func (k *Keyring) OpenMasked(w *relay.Webhook) *relay.Webhook {
	open := func(field string, s **relay.Sealed, unchanged []byte) []byte {
		if *s == nil {
			return unchanged
		}
		plain, err := k.Open(**s, FieldAAD(w.Tenant, w.ID, field))
		if err != nil {
			return unchanged
		}
		*s = nil
		return plain
	}
	w = w.CloneSecrets()
	w.URL = string(open(relay.FieldURL, &w.SealedURL, []byte(w.URL)))
	if a := w.Auth; a != nil {
		a.TokenURL = string(open(relay.FieldTokenURL, &a.SealedTokenURL, []byte(a.TokenURL)))
	}
	for i, e := range w.Plugins {
		w.Plugins[i].Config = open(relay.FieldConfig, &w.Plugins[i].SealedConfig, e.Config)
	}
	return w
}
