// Package sender signs and sends the HTTP request of one attempt. It needs no locks: a Webhook never changes, and each
// worker has a Sender of its own.
package sender

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/destination"
	"github.com/omnisales/edgerelay/relay/internal/deliver/mail"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/relay/internal/deliver/token"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// Keys decrypts sealed secrets. *access.Keyring implements it.
type Keys interface {
	Open(s relay.Sealed, aad []byte) ([]byte, error)
}

// Preparer prepares webhooks for sending.
type Preparer struct {
	Keys Keys
	// FieldAAD returns the additional data with which a field was sealed.
	FieldAAD func(tenant uint32, webhookID, field string) []byte
	// TenantName returns the tenant's name as plugins see it.
	TenantName func(ordinal uint32) string
	// PublicURL is the address of the admin UI, or "".
	PublicURL string
	Mail      *mail.Server // nil: there is none
	Tokens    *token.Cache
	// Settings returns a tenant's settings.
	Settings func(ordinal uint32) *relay.Settings
}

// Webhook has everything that attempts need of a webhook: the parsed address, the decrypted secrets, and the header
// lines that never change.
type Webhook struct {
	*relay.Webhook
	TenantName string
	OwnHeaders [][2]string // the webhook's own headers

	publicURL    string
	settings     *relay.Settings
	names        *headerNames
	added        *addedSignature // nil: none
	mail         *mail.Server
	mailTo       string // "": requests are sent to target
	target       *destination.Target
	whitelist    []netip.Prefix
	credentials  *destination.TLSConfig // nil: the defaults
	fixedLines   []byte                 // header lines that plugins cannot change
	headers      [][2]string            // headers that plugins can replace: the defaults, then the webhook's own
	headerLines  []byte                 // the same, as they are sent
	secret, next *webhook.Secret
	key          *webhook.PrivateKey
	tokens       *token.Source // nil: the webhook does not use OAuth 2.0
}

// Prepare returns a webhook that is ready for sending. It fails if a secret cannot be decrypted.
func (p *Preparer) Prepare(w *relay.Webhook) (*Webhook, error) {
	ready := &Webhook{Webhook: w, TenantName: p.TenantName(w.Store), settings: p.Settings(w.Store), publicURL: p.PublicURL, mail: p.Mail}
	ready.names = namesOf(ready.settings)
	var err error
	if to, ok := destination.MailAddress(w.URL); ok {
		ready.mailTo = to
		return ready, nil
	}
	if ready.target, err = destination.ParseURL(w.URL, false); err != nil {
		return nil, err
	}
	if ready.whitelist, err = destination.ParseWhitelist(w.IPWhitelist); err != nil {
		return nil, err
	}
	if ready.secret, err = p.openSecret(w, w.Secret); err != nil {
		return nil, err
	}
	if w.NextSecret != nil {
		if ready.next, err = p.openSecret(w, *w.NextSecret); err != nil {
			return nil, err
		}
	}
	if w.SigningKey != nil {
		seed, err := p.open(w, "signing_key", *w.SigningKey)
		if err != nil {
			return nil, err
		}
		if ready.key, err = webhook.NewPrivateKey(seed); err != nil {
			return nil, err
		}
	}
	if ready.credentials, err = p.openCredentials(w); err != nil {
		return nil, err
	}
	if ready.added, err = p.openSignature(ready); err != nil {
		return nil, err
	}
	ready.fixedLines = headerLine(headerLine(nil, "Host", ready.target.HostHeader), ready.names.id, w.ID)
	return ready, p.openHeaders(ready)
}

// Body returns the request body for an event, or for what plugins made of it, in the webhook's format.
func (w *Webhook) Body(event []byte) []byte { return render.Body(w.Webhook, event, w.publicURL) }

// Current reports whether w was prepared from the current version of the webhook and of its tenant's settings.
func (p *Preparer) Current(w *Webhook, version uint64) bool {
	return w.Version == version && w.settings.Version == p.Settings(w.Store).Version
}

func (p *Preparer) open(w *relay.Webhook, field string, sealed relay.Sealed) ([]byte, error) {
	plain, err := p.Keys.Open(sealed, p.FieldAAD(w.Store, w.ID, field))
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", field, err)
	}
	return plain, nil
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
func (p *Preparer) openAuth(w *Webhook) error {
	if w.Auth == nil {
		return nil
	}
	secret, err := p.open(w.Webhook, "auth.secret", w.Auth.Secret)
	if err != nil {
		return err
	}
	if w.Auth.Type == relay.AuthOAuth2 {
		w.tokens, err = p.Tokens.Source(w.Webhook, string(secret), w.credentials)
		return err
	}
	both := base64.StdEncoding.EncodeToString([]byte(w.Auth.User + ":" + string(secret)))
	w.headers = append(w.headers, [2]string{"Authorization", "Basic " + both})
	return nil
}

func (p *Preparer) openHeaders(w *Webhook) error {
	w.headers = [][2]string{{"User-Agent", cmp.Or(w.settings.UserAgent, relay.DefaultUserAgent)}, {"Content-Type", render.ContentType(w.Format)}}
	if err := p.openAuth(w); err != nil {
		return err
	}
	ours := len(w.headers)
	for _, name := range slices.Sorted(maps.Keys(w.Headers)) {
		value, err := p.open(w.Webhook, "header:"+name, w.Headers[name])
		if err != nil {
			return err
		}
		w.headers = append(w.headers, [2]string{name, string(value)})
	}
	w.OwnHeaders = w.headers[ours:]
	w.headerLines = appendLines(nil, w.headers)
	return nil
}

func headerLine(b []byte, name, value string) []byte {
	b = append(append(b, name...), ": "...)
	return append(append(b, value...), "\r\n"...)
}

func numberHeader(b []byte, name string, n int64) []byte {
	b = append(append(b, name...), ": "...)
	return append(strconv.AppendInt(b, n, 10), "\r\n"...)
}

func appendLines(b []byte, headers [][2]string) []byte {
	for _, h := range headers {
		b = headerLine(b, h[0], h[1])
	}
	return b
}

// appendHeaders appends the headers that plugins can replace, and those that plugins have set.
func (w *Webhook) appendHeaders(b []byte, plugins [][2]string) []byte {
	if len(plugins) == 0 {
		return append(b, w.headerLines...)
	}
	plugins = w.removeReserved(plugins)
	for _, usual := range w.headers {
		if !hasHeader(plugins, usual[0]) {
			b = headerLine(b, usual[0], usual[1])
		}
	}
	return appendLines(b, plugins)
}

func hasHeader(headers [][2]string, name string) bool {
	return slices.ContainsFunc(headers, func(h [2]string) bool { return strings.EqualFold(h[0], name) })
}

// appendTrace appends the headers of the event's trace, unless the webhook or a plugin sets its own.
func (w *Webhook) appendTrace(b []byte, m *Message) []byte {
	if m.Trace == nil || hasHeader(w.OwnHeaders, "traceparent") || hasHeader(m.Headers, "traceparent") {
		return b
	}
	b = append(m.Trace.AppendParent(append(b, "traceparent: "...)), "\r\n"...)
	if m.Trace.State == "" || hasHeader(w.OwnHeaders, "tracestate") || hasHeader(m.Headers, "tracestate") {
		return b
	}
	return headerLine(b, "tracestate", m.Trace.State)
}

// appendHeader appends all header lines of a request. It signs the body in both schemes, and during a secret rotation
// with both secrets.
func (w *Webhook) appendHeader(b []byte, m *Message, now time.Time) []byte {
	at := now.Unix()
	b = w.appendHeaders(append(b, w.fixedLines...), m.Headers)
	b = numberHeader(b, w.names.timestamp, at)
	secret, next := w.secret, w.next
	if next != nil && at >= w.RotationEnds {
		secret, next = next, nil
	}
	b = append(append(b, w.names.signature...), ": "...)
	b = append(secret.AppendHex(b, m.Body), "\r\n"...)
	if next != nil {
		b = append(append(b, w.names.nextSignature...), ": "...)
		b = append(next.AppendHex(b, m.Body), "\r\n"...)
	}
	b = headerLine(b, "webhook-id", m.EventID)
	b = numberHeader(b, "webhook-timestamp", at)
	b = append(b, "webhook-signature: "...)
	b = secret.AppendV1(b, m.EventID, at, m.Body)
	if next != nil {
		b = next.AppendV1(append(b, ' '), m.EventID, at, m.Body)
	}
	if w.key != nil {
		b = w.key.AppendV1a(append(b, ' '), m.EventID, at, m.Body)
	}
	b = append(b, "\r\n"...)
	b = headerLine(b, w.names.event, m.EventType)
	b = append(append(b, w.names.delivery...), ": "...)
	b = relay.AppendDeliveryID(b, w.Store, m.OrderingKey, m.EventID, w.Ordinal)
	b = append(b, "\r\n"...)
	b = numberHeader(b, w.names.attempt, int64(m.Attempt))
	if m.Test {
		b = headerLine(b, w.names.test, "true")
	}
	if w.added != nil {
		b = w.added.append(b, m, at, w.RotationEnds)
	}
	return w.appendTrace(b, m)
}
