package source

import (
	"net"
	"net/url"
	"regexp"
	"strings"
)

// parameter is a part of a database's address. The parts of a URL are named user, password, host, port and dbname.
// Several hosts or ports are separated by commas.
type parameter struct{ name, value string }

// splitURL returns the parts of a URL without its scheme. Unlike net/url, it takes several hosts, and a socket's
// percent-encoded path as a host. unescape decodes the query.
func splitURL(text string, unescape func(string) (string, error)) (parts []parameter, ok bool) {
	text, query, _ := strings.Cut(text, "?")
	hostList, database, _ := strings.Cut(text, "/")

	var user, password string
	if at := strings.LastIndex(hostList, "@"); at >= 0 {
		user, password, _ = strings.Cut(hostList[:at], ":")
		hostList = hostList[at+1:]
	}
	hosts, ports := splitHosts(hostList)

	escaped := []parameter{
		{"user", user}, {"password", password}, {"host", hosts}, {"port", ports}, {"dbname", database},
	}
	for _, part := range escaped {
		value, err := url.PathUnescape(part.value)
		if err != nil {
			return nil, false
		}
		if value != "" {
			parts = append(parts, parameter{part.name, value})
		}
	}

	fromQuery, ok := splitPairs(query, "&", unescape)
	parts = append(parts, fromQuery...)
	return append(parts, hostsWithPorts(fromQuery)...), ok
}

// splitHosts turns a:1,[::1]:2 into a,::1 and 1,2.
func splitHosts(list string) (hostList, portList string) {
	var hosts, ports []string
	for item := range strings.SplitSeq(list, ",") {
		host, port, err := net.SplitHostPort(item)
		if err != nil && strings.HasPrefix(item, "[") {
			host = strings.Trim(item, "[]")
		} else if err != nil {
			host, port, _ = strings.Cut(item, ":")
		}
		hosts = append(hosts, host)
		ports = append(ports, port)
	}
	return strings.Join(hosts, ","), strings.Join(ports, ",")
}

var hostWithPort = regexp.MustCompile(`^[\w.-]+:\d+$`)

// hostsWithPorts returns the host and port that SQLAlchemy means by host=a:1&host=b:2, or nil.
func hostsWithPorts(query []parameter) []parameter {
	var list []string
	for _, p := range query {
		if p.name == "host" && hostWithPort.MatchString(p.value) {
			list = append(list, p.value)
		}
	}
	if list == nil {
		return nil
	}

	hosts, ports := splitHosts(strings.Join(list, ","))
	return []parameter{{"host", hosts}, {"port", ports}}
}

// splitPairs returns the pairs name=value between separators.
func splitPairs(text, separator string, unescape func(string) (string, error)) (pairs []parameter, ok bool) {
	for pair := range strings.SplitSeq(text, separator) {
		if pair == "" {
			continue
		}

		name, value, hasValue := strings.Cut(strings.TrimSpace(pair), "=")
		name, nameErr := unescape(name)
		value, valueErr := unescape(value)
		if !hasValue || nameErr != nil || valueErr != nil {
			return nil, false
		}
		pairs = append(pairs, parameter{name, value})
	}
	return pairs, true
}

var pdoAddress = regexp.MustCompile(`^(?:pgsql|mysql):(?:host|port|dbname|unix_socket)=`)

// splitPDO returns the parts of an address of PHP, such as mysql:host=db;dbname=shop.
func splitPDO(text string) (parts []parameter, ok bool) {
	_, pairs, _ := strings.Cut(text, ":")
	return splitPairs(pairs, ";", func(s string) (string, error) { return s, nil })
}

var (
	// keywordPair matches a name and its value, which is either in quotes or ends at a space.
	keywordPair = regexp.MustCompile(`(?s)^([^\s\v=]+)[\s\v]*=[\s\v]*` +
		`(?:'((?:\\.|[^\\'])*)'|((?:\\.|[^\\\s\v])*))[\s\v]*`)
	backslashEscape = regexp.MustCompile(`(?s)\\(.)`)
)

// splitKeywords returns the parts of an address of libpq, such as host=db password='a b'.
func splitKeywords(text string) (parts []parameter, ok bool) {
	for text != "" {
		match := keywordPair.FindStringSubmatch(text)
		if match == nil || strings.HasPrefix(match[3], "'") {
			return nil, false
		}

		parts = append(parts, parameter{match[1], backslashEscape.ReplaceAllString(match[2]+match[3], "$1")})
		text = text[len(match[0]):]
	}
	return parts, true
}
