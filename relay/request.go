package relay

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/relay/webhooks/setting"
)

// Methods lists the HTTP methods that a delivery can have.
var Methods = []string{"POST", "PUT", "PATCH", "DELETE", MethodGet}

// MethodGet is the only method whose requests have no body.
const MethodGet = "GET"

// ValidMethod reports whether s is one of Methods.
func ValidMethod(s string) bool { return slices.Contains(Methods, s) }

// MaxPath is the limit of a plugin's path and query in bytes, after percent-encoding.
const MaxPath = 2048

// CleanPath returns a plugin's path and query in the form that JoinPath takes: it is empty or starts with "/" or "?",
// and bytes that a path can't contain are percent-encoded. ok is false if some server could read it as a path outside of
// the webhook's. With encodedSlashes, a segment may contain %2F.
func CleanPath(s string, encodedSlashes bool) (clean string, ok bool) {
	if len(s) > MaxPath || strings.ContainsFunc(s, func(r rune) bool { return r == '#' || unicode.IsControl(r) }) {
		return "", false
	}
	if s != "" && s[0] != '/' && s[0] != '?' {
		s = "/" + s
	}
	var b []byte
	for _, c := range []byte(s) {
		if c <= ' ' || c >= utf8.RuneSelf || strings.IndexByte("\"<>[\\]^`{|}", c) >= 0 {
			b = fmt.Appendf(b, "%%%02X", c)
		} else {
			b = append(b, c)
		}
	}
	clean = string(b)
	path, _, _ := strings.Cut(clean, "?")
	if _, err := url.PathUnescape(clean); err != nil || len(clean) > MaxPath || strings.Contains(path, "//") {
		return "", false
	}
	for segment := range strings.SplitSeq(path, "/") {
		if !staysBelow(segment, encodedSlashes) {
			return "", false
		}
	}
	return clean, true
}

// staysBelow reports whether a path segment is an ordinary name for every server. Servers and the proxies before them
// may each decode it, ignore spaces or what follows a ";", and turn similar Unicode characters into dots and slashes.
func staysBelow(segment string, encodedSlashes bool) bool {
	for decodings := 0; ; decodings++ {
		decoded := unescape(segment)
		if decoded == segment {
			break
		}
		if segment = decoded; decodings == 4 {
			return false
		}
	}
	separator := func(r rune) bool { return r == '/' && !encodedSlashes || r == '\\' || unicode.IsControl(r) }
	if !utf8.ValidString(segment) || strings.ContainsFunc(segment, separator) {
		return false
	}
	for part := range strings.FieldsFuncSeq(segment, func(r rune) bool { return strings.ContainsRune("/;?#／＼", r) }) {
		if strings.TrimSpace(part) != "" && strings.Trim(part, ".．․﹒‥ ") == "" {
			return false
		}
	}
	return true
}

// unescape decodes the valid percent escapes in s, and keeps other percent signs.
func unescape(s string) string {
	parts := strings.Split(s, "%")
	for i, part := range parts[1:] {
		parts[i+1] = "%" + part
		if len(part) < 2 {
			continue
		}
		if c, err := url.PathUnescape(parts[i+1][:3]); err == nil {
			parts[i+1] = c + part[2:]
		}
	}
	return strings.Join(parts, "")
}

// JoinPath appends the path of a result of CleanPath to the path of a URL or request target, and its query to the query.
func JoinPath(base, path string) string {
	if path == "" {
		return base
	}
	base, _, _ = strings.Cut(base, "#")
	base, baseQuery, _ := strings.Cut(base, "?")
	path, query, _ := strings.Cut(path, "?")
	if path != "" {
		base = strings.TrimSuffix(base, "/") + path
	}
	if baseQuery != "" && query != "" {
		baseQuery += "&"
	}
	if query = baseQuery + query; query != "" {
		return base + "?" + query
	}
	return base
}

// Limits of a header that a tenant or a plugin sets, in bytes.
const (
	MaxHeaderName  = 100
	MaxHeaderValue = setting.LimitHeadersElement
)

// ValidHeaderName reports whether s is a valid header name, a token of RFC 9110.
func ValidHeaderName(s string) bool { return matchesAlphabet(s, MaxHeaderName, "!#$%&'*+-.^_`|~") }

// ValidHeaderValue reports whether s is short enough and has no control characters except tabs.
func ValidHeaderValue(s string) bool {
	return len(s) <= MaxHeaderValue && !strings.ContainsFunc(s, func(r rune) bool { return r < ' ' && r != '\t' || r == 0x7f })
}

// OwnHeaders are set by the gateway or belong to the connection. The names are in lower case.
var OwnHeaders = []string{
	"host", "user-agent", "content-type", "content-length", "content-encoding", "transfer-encoding", "connection",
	"keep-alive", "proxy-connection", "te", "trailer", "upgrade", "expect",
}

// ReservedHeader reports whether a webhook can't have a header, because the gateway sets it.
func ReservedHeader(name string) bool {
	low := strings.ToLower(name)
	return slices.Contains(OwnHeaders, low) || strings.HasPrefix(low, "x-webhook-") || strings.HasPrefix(low, "webhook-")
}

// Signature describes an additional signature of requests, in the form of another system, for receivers that verify
// that form. It has either a Preset or the other fields; both may have a Secret. Package signature explains templates.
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
