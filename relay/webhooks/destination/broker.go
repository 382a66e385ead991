package destination

import (
	"net/url"
	"regexp"
	"strings"
)

// brokerURL describes the URLs of a kind of broker: hosts that are joined by commas, a path and a query.
type brokerURL struct {
	port, tlsPort string
	// path and query must match these parts as they are typed. The rules say the same to people, after "must".
	path, query         *regexp.Regexp
	pathRule, queryRule string
}

const (
	// DefaultExchange stands for RabbitMQ's exchange without a name, as in its permissions and its management API.
	DefaultExchange = "amq.default"
	// OrderingKeyHeader has the ordering key in a message for a broker. No webhook or plugin can set it.
	OrderingKeyHeader = "webhook-ordering-key"
)

// maxBrokers limits the hosts in a URL. A client learns the others from those.
const maxBrokers = 10

func (b brokerURL) parse(k *Kind, raw string, requireTLS bool) (*Address, error) {
	refuse := func(predicate string) (*Address, error) {
		return nil, invalid(predicate + ", as in " + k.Example)
	}

	scheme, rest, complete := strings.Cut(raw, "://")
	scheme = strings.ToLower(scheme)
	hasLogin := strings.Contains(rest, "@") // anywhere, because a password may contain a slash
	rest, query, _ := strings.Cut(rest, "?")
	hosts, path := CutHosts(rest, scheme)
	useTLS := scheme == k.TLSScheme

	switch {
	case !complete || !useTLS && scheme != k.Scheme:
		return refuse("must start with " + k.Scheme + ":// or " + k.TLSScheme + "://")
	case requireTLS && !useTLS:
		return nil, invalid("must start with " + k.TLSScheme + "://, which this server requires")
	case hasLogin:
		return nil, invalid("must not contain a user name or password; set auth (--basic-auth) instead, " +
			"and write any other @ as %40")
	case strings.Count(hosts, ",") >= maxBrokers:
		return nil, invalid("must have at most 10 hosts; a few of the cluster's are enough")
	case !b.path.MatchString(path):
		return refuse("must " + b.pathRule)
	case !b.query.MatchString(query):
		return refuse("must " + b.queryRule)
	}

	a := &Address{Stored: scheme + "://" + strings.ReplaceAll(hosts, ", ", ",") + "/" + encode(path, neverInURL+"#")}
	if query != "" {
		a.Stored += "?" + query
	}
	if len(a.Stored) > MaxURL {
		return nil, invalid("must be at most 2048 bytes long")
	}

	port := b.port
	if useTLS {
		port = b.tlsPort
	}
	var err error
	if a.Hosts, err = ParseHosts(hosts, port, useTLS); err != nil {
		return nil, err
	}

	for segment := range strings.SplitSeq(path, "/") {
		a.Path = append(a.Path, decode(segment))
	}
	a.Query, _ = url.ParseQuery(query) // the pattern allows only valid ones
	return a, nil
}

// CutHosts splits the text between :// and the query of a broker's URL.
func CutHosts(text, scheme string) (hosts, path string) {
	text = strings.ReplaceAll(text, ","+scheme+"://", ",") // Heroku repeats the scheme
	hosts, path, _ = strings.Cut(text, "/")
	return hosts, path
}

// ParseHosts parses hosts that are joined by commas.
func ParseHosts(list, usualPort string, useTLS bool) (all []*Target, err error) {
	for host := range strings.SplitSeq(list, ",") {
		t, err := ParseHost(strings.TrimPrefix(host, " "), usualPort, useTLS)
		if err != nil {
			return nil, err
		}
		all = append(all, t)
	}
	return all, nil
}

// ParseHost parses a host with an optional port, for a protocol other than HTTP.
func ParseHost(host, usualPort string, useTLS bool) (*Target, error) {
	u, err := url.Parse("//" + host)
	if err != nil || u.Host != host {
		return nil, invalid("must have hosts as host:port, joined by commas")
	}

	t := &Target{TLS: useTLS}
	return t, t.setHost(u, usualPort)
}
