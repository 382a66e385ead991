// Package signature signs requests in the forms of other systems, so that receivers need no change when a company moves
// to edgerelay. It also verifies the requests that such systems send to inbound endpoints.
//
// A form is described by a relay.Signature. Its templates consist of text and placeholders: {id} and {event} are the
// event's id and type, {timestamp} and {time} the time of the attempt in unix seconds and by RFC 3339, and {body} the
// request's body. In headers, {signature} is the signature. While the secret is being rotated, that is the signature
// with the old secret. {signatures:SEPARATOR} then has the signatures with both secrets, with the separator between them.
package signature

import (
	"crypto/hmac"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/setting"
)

// None is the preset of webhooks that have no additional signature, although their tenant's settings have one.
const None = "none"

// Limits of a signature.
const (
	MaxHeaders  = setting.LimitSignatureHeaders
	MaxTemplate = setting.LimitSignatureContent // bytes
)

var presets = map[string]relay.Signature{
	None: {},
	"convoy": {
		Headers: map[string]string{"X-Convoy-Signature": "t={timestamp},v1={signatures:,v1=}"},
		Content: "{timestamp},{body}",
	},
	"github": {
		Headers: map[string]string{
			"X-GitHub-Delivery":   "{id}",
			"X-GitHub-Event":      "{event}",
			"X-Hub-Signature-256": "sha256={signature}",
		},
	},
	"outpost": {
		Headers: map[string]string{
			"X-Outpost-Event-ID":  "{id}",
			"X-Outpost-Signature": "v0={signatures:,}",
			"X-Outpost-Timestamp": "{time}",
			"X-Outpost-Topic":     "{event}",
		},
	},
	"shopify": {
		Headers: map[string]string{
			"X-Shopify-Hmac-Sha256": "{signature}",
			"X-Shopify-Topic":       "{event}",
			"X-Shopify-Webhook-Id":  "{id}",
		},
		Encoding: "base64",
	},
	"stripe": {
		Headers: map[string]string{"Stripe-Signature": "t={timestamp},v1={signatures:,v1=}"},
		Content: "{timestamp}.{body}",
	},
	"svix": {
		Headers: map[string]string{
			"svix-id":        "{id}",
			"svix-signature": "v1,{signatures: v1,}",
			"svix-timestamp": "{timestamp}",
		},
		Content:        "{id}.{timestamp}.{body}",
		Encoding:       "base64",
		SecretEncoding: "base64",
	},
}

// Presets returns the names of the presets, sorted.
func Presets() []string { return slices.Sorted(maps.Keys(presets)) }

// Form is a parsed relay.Signature. It never changes.
type Form struct {
	headers         []header // sorted by name
	content         template
	algorithm       func() hash.Hash
	base64          bool
	signatureLength int // in its encoding
	secretEncoding  string
}

type header struct {
	name  string
	value template
}

// Message is what a request signs.
type Message struct {
	ID        string // of the event
	Event     string // the event's type
	Timestamp int64  // unix seconds
	Body      []byte

	// Headers has names and values from plugins. They replace those of the form's headers that a signature doesn't need.
	Headers [][2]string
}

// Complete sets the fields that are missing in a signature without a preset to their defaults.
func Complete(s *relay.Signature) {
	for _, field := range []struct {
		value    *string
		fallback string
	}{{&s.Content, "{body}"}, {&s.Algorithm, "hmac-sha256"}, {&s.Encoding, "hex"}, {&s.SecretEncoding, "text"}} {
		if *field.value == "" {
			*field.value = field.fallback
		}
	}
}

// Parse parses a signature. It returns an error that names the field if a part of it is invalid.
func Parse(of *relay.Signature) (*Form, error) {
	s := *of
	if s.Preset != "" {
		known := false
		if s, known = presets[s.Preset]; !known {
			return nil, relay.Invalid("signature.preset", "must be one of "+strings.Join(Presets(), ", "))
		}
		if of.Headers != nil || of.Content+of.Algorithm+of.Encoding+of.SecretEncoding != "" {
			return nil, relay.Invalid("signature.preset", "can't be combined with fields other than secret; leave out either the preset or these")
		}
	}
	Complete(&s)
	f := &Form{secretEncoding: s.SecretEncoding}
	switch s.Algorithm {
	case "hmac-sha1":
		f.algorithm = sha1.New
	case "hmac-sha256":
		f.algorithm = sha256.New
	case "hmac-sha512":
		f.algorithm = sha512.New
	default:
		return nil, relay.Invalid("signature.algorithm", "must be hmac-sha256, hmac-sha1 or hmac-sha512")
	}
	switch s.Encoding {
	case "hex":
		f.signatureLength = hex.EncodedLen(f.algorithm().Size())
	case "base64":
		f.base64 = true
		f.signatureLength = base64.StdEncoding.EncodedLen(f.algorithm().Size())
	default:
		return nil, relay.Invalid("signature.encoding", "must be hex or base64")
	}
	if !slices.Contains([]string{"text", "base64", "hex"}, s.SecretEncoding) {
		return nil, relay.Invalid("signature.secret_encoding", "must be text, base64 or hex")
	}
	var err error
	if f.content, err = parse(s.Content, inContent); err != nil {
		return nil, relay.Invalid("signature.content", err.Error())
	}
	if !f.content.has(body) {
		return nil, relay.Invalid("signature.content", "must contain {body}; without it, the signature does not protect the body")
	}
	if of.Preset == None {
		return f, nil
	}
	return f, f.parseHeaders(s.Headers)
}

func (f *Form) parseHeaders(headers map[string]string) error {
	signs := false
	for _, name := range slices.Sorted(maps.Keys(headers)) {
		value, err := parse(headers[name], inHeaders)
		switch field := "signature.headers." + name; {
		case err != nil:
			return relay.Invalid(field, err.Error())
		case !relay.ValidHeaderName(name):
			return relay.Invalid(field, "is not a valid HTTP header name")
		case !relay.ValidHeaderValue(headers[name]):
			return relay.Invalid(field, "contains a control character, such as a line break; remove it")
		case slices.ContainsFunc(f.headers, func(h header) bool { return strings.EqualFold(h.name, name) }):
			return relay.Invalid(field, "is there twice")
		}
		signs = signs || value.has(signature, signatures)
		f.headers = append(f.headers, header{name, value})
	}
	if !signs {
		return relay.Invalid("signature.headers", `must have a header with {signature}, such as {"X-Signature": "sha256={signature}"}`)
	}
	return nil
}

// RepeatsBody reports whether the signed content has the body more than once. The API refuses new signatures that do,
// but earlier releases may have stored some.
func (f *Form) RepeatsBody() bool {
	return f.content[slices.IndexFunc(f.content, func(p part) bool { return p.name == body })+1:].has(body)
}

// Headers returns the names of the headers that the signature sets.
func (f *Form) Headers() []string {
	names := make([]string, len(f.headers))
	for i, h := range f.headers {
		names[i] = h.name
	}
	return names
}

// Key is the key made from a secret. It is safe for concurrent use.
type Key struct{ states sync.Pool }

// state is an HMAC with a buffer. It is reused so that signing allocates no memory.
type state struct {
	mac    hash.Hash
	buffer []byte
}

// Key makes the key from a secret. Its errors continue a sentence that begins with a field, and never contain the secret.
func (f *Form) Key(secret string) (*Key, error) {
	key, err := []byte(secret), error(nil)
	switch f.secretEncoding {
	case "base64":
		key, err = base64.StdEncoding.DecodeString(strings.TrimPrefix(secret, "whsec_"))
	case "hex":
		key, err = hex.DecodeString(strings.TrimPrefix(secret, "whsec_"))
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("is not in the encoding %s, after whsec_ if it starts with that", f.secretEncoding)
	case len(key) == 0:
		return nil, errors.New("must not be empty")
	}
	k := &Key{}
	k.states.New = func() any { return &state{mac: hmac.New(f.algorithm, key)} }
	return k, nil
}

// AppendHeaders appends the header lines of a request. next is the new key while the secret is being rotated, or nil.
func (f *Form) AppendHeaders(dst []byte, m *Message, key, next *Key) []byte {
	var first, second []byte // the signatures with key and next, where dst has them
	for _, h := range f.headers {
		dst = append(append(dst, h.name...), ": "...)
		if value, ok := f.replacement(h, m); ok {
			dst = append(append(dst, value...), "\r\n"...)
			continue
		}

		for i := range h.value {
			switch p := &h.value[i]; p.name {
			case signature, signatures:
				dst, first = f.appendSignature(dst, first, m, key)
				if p.name == signatures && next != nil {
					dst, second = f.appendSignature(append(dst, p.text...), second, m, next)
				}
			default:
				dst = p.append(dst, m)
			}
		}
		dst = append(dst, "\r\n"...)
	}
	return dst
}

// replacement returns the message's own value of a header, unless a receiver needs that header to verify the request.
func (f *Form) replacement(h header, m *Message) (string, bool) {
	i := slices.IndexFunc(m.Headers, func(own [2]string) bool { return strings.EqualFold(own[0], h.name) })
	isSigned := func(p part) bool { return p.name != text && f.content.has(p.name) }
	if i < 0 || h.value.has(signature, signatures) || slices.ContainsFunc(h.value, isSigned) {
		return "", false
	}
	return m.Headers[i][1], true
}

// appendSignature appends the signature, and also returns it alone. It computes the signature only if known is nil.
func (f *Form) appendSignature(dst, known []byte, m *Message, key *Key) (_, computed []byte) {
	if known != nil {
		return append(dst, known...), known
	}
	s, start := key.states.Get().(*state), len(dst)
	s.mac.Reset()
	for i := range f.content {
		if p := &f.content[i]; p.name == body {
			s.mac.Write(m.Body)
		} else {
			s.buffer = p.append(s.buffer[:0], m)
			s.mac.Write(s.buffer)
		}
	}
	s.buffer = s.mac.Sum(s.buffer[:0])
	if f.base64 {
		dst = base64.StdEncoding.AppendEncode(dst, s.buffer)
	} else {
		dst = hex.AppendEncode(dst, s.buffer)
	}
	key.states.Put(s)
	return dst, dst[start:]
}
