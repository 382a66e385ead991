package destination

import (
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/setting"
)

// MaxURL is the maximum length of a webhook's URL, in bytes.
const MaxURL = setting.LimitURL

// Target is a parsed URL with the values that the dialer and the request need.
type Target struct {
	Scheme     string // http or https
	Host       string // lower case, without brackets and port
	Port       string
	Addr       string // host:port to dial
	HostHeader string // omits the scheme's default port
	RequestURI string // path and query, percent-encoded, never empty
	TLS        bool
	IP         netip.Addr // valid if the host is an IP address
}

func invalid(predicate string) error { return relay.Invalid("url", predicate) }

// ParseURL parses and checks a webhook's URL. It does not resolve the host. The error is a *relay.Error for the field
// "url" that says what to change.
func ParseURL(raw string, requireHTTPS bool) (*Target, error) {
	if raw == "" {
		return nil, invalid("is required, such as https://your-app.com/webhooks")
	}
	if len(raw) > MaxURL {
		return nil, invalid("must be at most 2048 bytes long")
	}
	for i := range len(raw) {
		if c := raw[i]; c < ' ' || c == 0x7f {
			return nil, invalid("contains a control character, such as a line break; remove or percent-encode it")
		}
	}
	if strings.Trim(raw, " ") != raw {
		return nil, invalid("starts or ends with a space; remove it")
	}
	origin, rest := splitURL(raw)
	if strings.ContainsAny(origin, " \\") {
		return nil, invalid("has a space or a backslash before its path; remove it")
	}
	u, err := url.Parse(origin)
	if err != nil && !hasScheme(origin) {
		return nil, invalid("must start with http:// or https://")
	}
	if err != nil {
		return nil, invalid("is not a valid URL, such as https://your-app.com/webhooks")
	}
	t := &Target{Scheme: strings.ToLower(u.Scheme)}
	switch {
	case t.Scheme != "http" && t.Scheme != "https" || u.Opaque != "":
		return nil, invalid("must start with http:// or https://")
	case requireHTTPS && t.Scheme != "https":
		return nil, invalid("must start with https://, which this server requires")
	case u.User != nil:
		return nil, invalid("must not contain a user name or password; set auth instead")
	case strings.Contains(raw, "#"):
		return nil, invalid("must not contain a fragment (#…), because it is never sent")
	}
	t.TLS = t.Scheme == "https"
	usualPort := "80"
	if t.TLS {
		usualPort = "443"
	}
	if err := t.setHost(u, usualPort); err != nil {
		return nil, err
	}
	t.RequestURI = requestURI(rest)
	return t, nil
}

func hasScheme(raw string) bool {
	scheme, _, found := strings.Cut(strings.ToLower(raw), "://")
	return found && (scheme == "http" || scheme == "https")
}

func (t *Target) setHost(u *url.URL, usual string) error {
	t.Host = strings.ToLower(u.Hostname())
	if t.Port = u.Port(); t.Port == "" {
		if strings.HasSuffix(u.Host, ":") {
			return invalid("has a colon after the host, but no port")
		}
		t.Port = usual
	}
	if n, err := strconv.Atoi(t.Port); err != nil || n < 1 || n > 65535 {
		return invalid("has an invalid port; use one from 1 to 65535")
	} else {
		t.Port = strconv.Itoa(n)
	}
	if ip, err := netip.ParseAddr(t.Host); err == nil {
		if ip.Zone() != "" {
			return invalid("has an IPv6 address with a zone (%…); remove the zone")
		}
		t.IP, t.Host = ip, ip.String()
	} else if err := checkName(t.Host); err != nil {
		return err
	}
	t.Addr = net.JoinHostPort(t.Host, t.Port)
	t.HostHeader = t.Addr
	if t.Port == usual {
		t.HostHeader = strings.TrimSuffix(t.Addr, ":"+t.Port)
	}
	return nil
}

// checkName accepts host names (RFC 1123) and also underscores. It rejects a name whose last label is a number: that is
// an IPv4 address in an unusual notation, which resolvers interpret differently.
func checkName(host string) error {
	if host == "" {
		return invalid("has no host, such as your-app.com")
	}
	if len(host) > 253 {
		return invalid("has a host name of more than 253 bytes")
	}
	labels := strings.Split(host, ".")
	for _, l := range labels {
		if l == "" || len(l) > 63 {
			return invalid("has an invalid host name; its parts must be 1 to 63 bytes long, without a dot at the end")
		}
		for i := range len(l) {
			if c := l[i]; c >= 0x80 {
				return invalid("has a host name with non-ASCII characters; write it in Punycode (xn--…)")
			} else if !(c >= 'a' && c <= 'z' || c >= '0' && c <= '9' || c == '-' || c == '_') {
				return invalid("has a host name with an invalid character; use a-z, 0-9, - and dots")
			}
		}
	}
	if last := labels[len(labels)-1]; isNumber(last) {
		return invalid("has an IPv4 address in an unusual notation; write it as four decimal numbers, such as 203.0.113.7")
	}
	return nil
}

func isNumber(label string) bool {
	if hex, ok := strings.CutPrefix(label, "0x"); ok {
		return strings.Trim(hex, "0123456789abcdef") == ""
	}
	return strings.Trim(label, "0123456789") == ""
}

// EncodeURL percent-encodes the characters of a URL's path and query that these parts can't contain, as in a request.
func EncodeURL(typed string) string {
	origin, rest := splitURL(typed)
	return origin + encode(rest, neverInURL+onlyInHost)
}

// splitURL splits a URL before its path, query or fragment.
func splitURL(raw string) (origin, rest string) {
	start := 0
	if i := strings.Index(raw, "//"); i >= 0 {
		start = i + len("//")
	}
	if i := strings.IndexAny(raw[start:], "/?#"); i >= 0 {
		return raw[:start+i], raw[start+i:]
	}
	return raw, ""
}

// requestURI returns the path and query of a request.
func requestURI(typed string) string {
	if !strings.HasPrefix(typed, "/") {
		typed = "/" + typed
	}
	return encode(typed, neverInURL+onlyInHost)
}

// Printable characters that a path or a query can't contain (RFC 3986, 3.3 and 3.4).
const (
	neverInURL = "\"<>\\^`{|}"
	onlyInHost = "[]"
)

// encode percent-encodes the special characters, spaces, everything but printable ASCII, and each "%" that is not the
// start of a percent-encoded character.
func encode(typed, special string) string {
	var b strings.Builder
	for i := range len(typed) {
		switch c := typed[i]; {
		case c <= ' ' || c >= 0x7f || strings.IndexByte(special, c) >= 0, c == '%' && !isEncoded(typed[i:]):
			fmt.Fprintf(&b, "%%%02X", c)
		default:
			b.WriteByte(c)
		}
	}
	return b.String()
}

// isEncoded reports whether s starts with a percent-encoded character.
func isEncoded(s string) bool {
	return len(s) > 2 && isHex(s[1]) && isHex(s[2])
}

func isHex(c byte) bool { return '0' <= c && c <= '9' || 'a' <= c|0x20 && c|0x20 <= 'f' }
