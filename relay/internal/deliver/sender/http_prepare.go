package sender

import (
	"cmp"
	"encoding/base64"
	"maps"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/destination"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// newHTTPSender parses a webhook's address, decrypts its secrets, and builds the header lines that never change.
func (p *Preparer) newHTTPSender(w *relay.Webhook, settings *relay.Settings) (h *httpSender, err error) {
	h = &httpSender{webhook: w, client: p.Client, settings: settings, names: namesOf(settings)}
	if h.target, err = destination.ParseURL(w.URL, false); err != nil {
		return nil, err
	}
	if h.whitelist, err = destination.ParseWhitelist(w.IPWhitelist); err != nil {
		return nil, err
	}
	if h.secret, err = p.openSecret(w, w.Secret); err != nil {
		return nil, err
	}
	if w.NextSecret != nil {
		if h.next, err = p.openSecret(w, *w.NextSecret); err != nil {
			return nil, err
		}
	}
	if w.SigningKey != nil {
		seed, err := p.open(w, "signing_key", *w.SigningKey)
		if err != nil {
			return nil, err
		}
		if h.key, err = webhook.NewPrivateKey(seed); err != nil {
			return nil, err
		}
	}
	if h.credentials, err = p.openCredentials(w); err != nil {
		return nil, err
	}
	if h.added, err = p.openSignature(h); err != nil {
		return nil, err
	}
	if h.rules, err = compileRules(w); err != nil {
		return nil, err
	}
	h.fixedLines = headerLine(headerLine(nil, "Host", h.target.HostHeader), h.names.id, w.ID)
	return h, p.openHeaders(h)
}

func (p *Preparer) openSecret(w *relay.Webhook, sealed relay.Sealed) (*webhook.Secret, error) {
	plain, err := p.open(w, "secret", sealed)
	if err != nil {
		return nil, err
	}
	return webhook.ParseSecret(string(plain))
}

func (p *Preparer) openCredentials(w *relay.Webhook) (_ *destination.TLSConfig, err error) {
	if w.TLS == nil {
		return nil, nil
	}
	var key []byte
	if w.TLS.Key != nil {
		if key, err = p.open(w, "tls.key", *w.TLS.Key); err != nil {
			return nil, err
		}
	}
	return destination.ParseCredentials(w.TLS.CA, w.TLS.Certificate, string(key))
}

// openAuth adds the header for Basic authentication, or finds the source of the access tokens.
func (p *Preparer) openAuth(h *httpSender) error {
	if h.webhook.Auth == nil {
		return nil
	}
	secret, err := p.open(h.webhook, "auth.secret", h.webhook.Auth.Secret)
	if err != nil {
		return err
	}
	if h.webhook.Auth.Type == relay.AuthOAuth2 {
		h.tokens, err = p.Tokens.Source(h.webhook, string(secret), h.userAgent(), h.credentials)
		return err
	}
	both := base64.StdEncoding.EncodeToString([]byte(h.webhook.Auth.User + ":" + string(secret)))
	h.headers = append(h.headers, [2]string{"Authorization", "Basic " + both})
	return nil
}

func (h *httpSender) userAgent() string { return cmp.Or(h.settings.UserAgent, relay.DefaultUserAgent) }

func (p *Preparer) openHeaders(h *httpSender) error {
	h.headers = [][2]string{
		{"User-Agent", h.userAgent()},
		{"Content-Type", render.ContentType(h.webhook.Format)},
	}
	if err := p.openAuth(h); err != nil {
		return err
	}
	ours := len(h.headers)
	for _, name := range slices.Sorted(maps.Keys(h.webhook.Headers)) {
		value, err := p.open(h.webhook, "header:"+name, h.webhook.Headers[name])
		if err != nil {
			return err
		}
		h.headers = append(h.headers, [2]string{name, string(value)})
	}
	h.ownHeaders = h.headers[ours:]
	h.headerLines = appendLines(nil, h.headers)
	return nil
}
