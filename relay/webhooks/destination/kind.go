package destination

import (
	"net/url"
	"regexp"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// Kind is a kind of destination, which the scheme of a webhook's URL selects. It says what the destination supports.
// The API, the CLI and the admin UI follow from that, and package sender has a Sender for each kind.
type Kind struct {
	// Server names the other side in messages.
	Server string
	// Scheme and TLSScheme start the URLs without and with TLS.
	Scheme, TLSScheme string
	// Example is a URL for messages and the form.
	Example string

	// Requests is true if messages are HTTP requests. Only those have a method, a path, batches, and responses for
	// rules to judge.
	Requests bool
	// Tombstones is true if a plugin can delete an ordering key with the method DELETE.
	Tombstones bool
	// Signed is true if messages have the webhook's headers and signatures.
	Signed bool
	// Logins has the types of the setting auth that can be used. If it is nil, the setting is ignored.
	Logins []string
	// Format is the only format of the body, or "" if all can be used.
	Format string
	// ForCustomers is true if the key of a portal link may set such a URL.
	ForCustomers bool

	parse func(k *Kind, raw string, requireTLS bool) (*Address, error)
}

// The kinds.
var (
	HTTP = &Kind{
		Server:       "the receiver",
		Scheme:       "http",
		TLSScheme:    "https",
		Example:      "https://your-app.com/webhooks",
		Requests:     true,
		Signed:       true,
		Logins:       []string{relay.AuthBasic, relay.AuthOAuth2, relay.AuthAWS},
		ForCustomers: true,
		parse:        parseHTTP,
	}
	// Mail goes through the operator's mail server. Customers could send it to anybody in the operator's name.
	Mail = &Kind{
		Server:  "the mail server",
		Scheme:  "mailto",
		Example: "mailto:ops@example.com",
		Format:  "text",
		parse:   parseMail,
	}
	Kafka = &Kind{
		Server:     "the broker",
		Scheme:     "kafka",
		TLSScheme:  "kafka+ssl",
		Example:    "kafka+ssl://broker1:9093,broker2:9093/topic",
		Tombstones: true,
		Signed:     true,
		Logins:     []string{relay.AuthSASL, relay.AuthOAuth2},
		parse: brokerURL{
			port:     "9092",
			tlsPort:  "9093",
			path:     regexp.MustCompile(`^[\w.-]{1,249}$`),
			pathRule: "end with a topic of A-Z, a-z, 0-9, _ . and -",
			// These are the extensions of an OAuth 2.0 login (RFC 7628, 3.1).
			query:     regexp.MustCompile(`^(extension_[A-Za-z]+=[\w.:/-]+(&|$))*$`),
			queryRule: "have no parameters other than extension_NAME, because auth and tls set the login",
		}.parse,
	}
	RabbitMQ = &Kind{
		Server:    "the broker",
		Scheme:    "amqp",
		TLSScheme: "amqps",
		Example:   "amqps://host/vhost/exchange",
		Signed:    true,
		Logins:    []string{relay.AuthBasic},
		parse: brokerURL{
			port:    "5672",
			tlsPort: "5671",
			// The parts are printable ASCII without a slash.
			path: regexp.MustCompile(`^[ -.0-~]{0,255}(/[ -.0-~]{1,255}){1,2}$`),
			pathRule: "end with the virtual host (%2F for the default), the exchange (" + DefaultExchange +
				" for the default) and optionally a routing key",
			query:     regexp.MustCompile(`^$`),
			queryRule: "have no parameters; a routing key follows the exchange after a slash",
		}.parse,
	}

	Kinds = []*Kind{HTTP, Mail, Kafka, RabbitMQ}
)

// KindOf returns the kind of a URL. For an unknown scheme, that is HTTP.
func KindOf(raw string) *Kind {
	for _, k := range Kinds {
		if k.HasURL(raw) {
			return k
		}
	}
	return HTTP
}

// HasURL reports whether a URL starts with one of the kind's schemes.
func (k *Kind) HasURL(raw string) bool {
	scheme, _, _ := strings.Cut(raw, ":")
	return scheme != "" && (strings.EqualFold(scheme, k.Scheme) || strings.EqualFold(scheme, k.TLSScheme))
}

// IsTombstone reports whether a message with a plugin's method deletes its ordering key. It then has no body.
func (k *Kind) IsTombstone(method string) bool { return k.Tombstones && method == "DELETE" }

// URLName names the kind's URLs in messages, such as "a mailto: URL".
func (k *Kind) URLName() string {
	if strings.ContainsAny(k.Scheme[:1], "aeiou") {
		return "an " + k.Scheme + ": URL"
	}
	return "a " + k.Scheme + ": URL"
}

// Address is a parsed URL of any kind.
type Address struct {
	// Stored is the URL as it is stored.
	Stored string
	// Hosts has the hosts to which the URL leads. A mail has none.
	Hosts []*Target
	// Path has the decoded segments of a broker's path, and Query its parameters.
	Path  []string
	Query url.Values
	// Mailto is set for a mail.
	Mailto *Mailto
}

// Parse parses and checks a webhook's URL. It does not resolve hosts. The error is a *relay.Error for the field "url"
// that says what to change.
func Parse(raw string, requireTLS bool) (*Address, error) {
	k := KindOf(raw)
	return k.parse(k, raw, requireTLS)
}

// HasOwnRouting reports whether a URL is one of RabbitMQ with a routing key or the default exchange.
func HasOwnRouting(raw string) bool {
	if KindOf(raw) != RabbitMQ {
		return false
	}

	a, err := Parse(raw, false)
	return err == nil && (len(a.Path) > 2 || a.Path[1] == DefaultExchange)
}

// HostsOf returns the hosts in a webhook's URL. If the URL is invalid, there are none.
func HostsOf(raw string) []*Target {
	a, err := Parse(raw, false)
	if err != nil {
		return nil
	}
	return a.Hosts
}

// OriginOf returns the scheme and the hosts of a URL as they are written, or "" for a mail.
func OriginOf(raw string) string {
	if KindOf(raw) == Mail {
		return ""
	}

	origin, _ := splitURL(raw)
	return origin
}

// IsOtherHost reports whether a new URL would take credentials elsewhere. A mail gets none, and adding TLS changes no
// host.
func IsOtherHost(was, now string) bool {
	before, after := strings.ToLower(OriginOf(was)), strings.ToLower(OriginOf(now))
	kind := KindOf(was)
	withTLS := strings.Replace(before, kind.Scheme+"://", kind.TLSScheme+"://", 1)
	return after != "" && after != before && after != withTLS
}

// ServerOf returns a name that is the same for all URLs that lead to the same server: the first host with its port. All
// mails share one server, whose name is the scheme.
func ServerOf(raw string) string {
	if hosts := HostsOf(raw); len(hosts) > 0 {
		return hosts[0].Addr
	}
	return KindOf(raw).Scheme
}

func parseHTTP(_ *Kind, raw string, requireTLS bool) (*Address, error) {
	t, err := ParseURL(raw, requireTLS)
	if err != nil {
		return nil, err
	}

	// Earlier releases reject a space, a backslash or a bare "%" when they deliver. Brackets are encoded only in
	// requests, so that clients find a URL such as /hook?tags[]=a as they wrote it.
	origin, rest := splitURL(raw)
	stored := origin + encode(rest, neverInURL)
	if len(stored) > MaxURL {
		return nil, invalid("is longer than 2048 bytes after its special characters are percent-encoded")
	}
	return &Address{Stored: stored, Hosts: []*Target{t}}, nil
}
