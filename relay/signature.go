package relay

import (
	"cmp"
	"slices"
	"strings"
)

// Signature describes an additional signature of requests, in the form of another system, for receivers that verify that
// form. It has either a Preset or the other fields; both may have a Secret. Package signature explains templates.
type Signature struct {
	Preset    string            `json:"preset,omitempty" values:"none,convoy,github,outpost,shopify,stripe,svix"`
	Headers   map[string]string `json:"headers,omitempty"` // a template for each header
	Content   string            `json:"content,omitempty"` // template of what is signed
	Algorithm string            `json:"algorithm,omitempty" values:"hmac-sha1,hmac-sha256,hmac-sha512"`
	Encoding  string            `json:"encoding,omitempty" values:"hex,base64"`
	// SecretEncoding says how the key is made from the secret: its text as it is, or decoded.
	SecretEncoding string `json:"secret_encoding,omitempty" values:"text,base64,hex"`
	// Secret replaces the webhook's signing secret. Only webhooks have it, not the settings of a tenant.
	Secret *Sealed `json:"secret,omitempty"`
}

// SecretIsRotated reports whether the signature has a secret that a rotation of the webhook's signing secret replaces.
// A secret in hex stays, because signing secrets are in Base64. s may be nil.
func (s *Signature) SecretIsRotated() bool {
	return s != nil && s.Secret != nil && s.SecretEncoding != "hex"
}

// Defaults of requests to receivers. They are compatible with OmniSales (docs/omnisales.md).
const (
	DefaultUserAgent    = "OmniSales-Webhook/1.0"
	DefaultHeaderPrefix = "X-Webhook-"
)

// prefixedHeaders are the headers of a request that start with Settings.HeaderPrefix.
var prefixedHeaders = []string{"ID", "Timestamp", "Signature", "Signature-Next", "Event", "Delivery", "Attempt", "Test"}

// SetsHeader reports whether requests have a header of that name with the prefix from the settings.
func (s *Settings) SetsHeader(name string) bool {
	prefix := cmp.Or(s.HeaderPrefix, DefaultHeaderPrefix)
	return slices.ContainsFunc(prefixedHeaders, func(h string) bool { return strings.EqualFold(prefix+h, name) })
}

// SignatureOf returns the additional signature of a webhook, or nil.
func (s *Settings) SignatureOf(w *Webhook) *Signature {
	if w.Signature != nil {
		return w.Signature
	}
	return s.Signature
}
