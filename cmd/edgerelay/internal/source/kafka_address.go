package source

import (
	"cmp"
	"crypto/tls"
	"net"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/omnisales/edgerelay/relay/userinput"
)

const kafkaExample = "kafka://user:password@broker1:9093,broker2:9093?tls=true&sasl=scram-sha-512"

// kafkaAddress says where the brokers are and how to log in.
type kafkaAddress struct {
	brokers []string       // host:port
	tls     *tls.Config    // nil without TLS
	sasl    sasl.Mechanism // nil without a user
}

// badKafkaAddress returns an error about the address. why must not quote it, because any part of a malformed address
// can be the password.
func badKafkaAddress(why string) error {
	return userinput.Mistake("the source's address " + why + ". An example is " + kafkaExample)
}

// parseKafkaAddress reads an address. fromFlags is the TLS configuration of the flags, or nil. url.Parse is not used,
// because it takes only one host.
func parseKafkaAddress(text string, fromFlags *tls.Config) (a kafkaAddress, err error) {
	rest, ok := strings.CutPrefix(text, "kafka://")
	if !ok {
		return a, badKafkaAddress("must start with kafka://")
	}
	at := strings.LastIndexByte(rest, '@')
	hosts, query, _ := strings.Cut(rest[at+1:], "?")
	if a.brokers, err = parseBrokers(strings.TrimSuffix(hosts, "/")); err != nil {
		return a, err
	}
	parameters, err := url.ParseQuery(query)
	known := err == nil
	for name, values := range parameters {
		known = known && len(values) == 1 && (name == "tls" || name == "sasl")
	}
	if !known {
		return a, badKafkaAddress("can have only the parameters tls and sasl, each once. Certificates go into --tls-ca, " +
			"--tls-cert and --tls-key")
	}
	switch a.tls = fromFlags; {
	case parameters.Get("tls") == "true":
		a.tls = cmp.Or(fromFlags, &tls.Config{})
	case parameters.Has("tls") && (parameters.Get("tls") != "false" || fromFlags != nil):
		return a, badKafkaAddress("must have tls=true, or tls=false without --tls-ca and --tls-cert")
	}
	a.sasl, err = parseLogin(rest[:max(at, 0)], parameters.Get("sasl"))
	return a, err
}

var brokerPattern = regexp.MustCompile(`^(?:([\w.-]+)|\[([[:xdigit:]:.]+)\])(?::(\d+))?$`)

func parseBrokers(list string) (brokers []string, err error) {
	for broker := range strings.SplitSeq(list, ",") {
		parts := brokerPattern.FindStringSubmatch(strings.TrimSpace(broker))
		if parts == nil {
			return nil, badKafkaAddress("must have brokers as host:port, joined by commas. Topics go into --topic")
		}
		port, err := strconv.ParseUint(cmp.Or(parts[3], "9092"), 10, 16)
		if err != nil || port == 0 {
			return nil, badKafkaAddress("must have ports from 1 to 65535")
		}
		brokers = append(brokers, net.JoinHostPort(parts[1]+parts[2], strconv.FormatUint(port, 10)))
	}
	return brokers, nil
}

// parseLogin reads user:password. The mechanism has no default, because a guess could send the password in the clear.
func parseLogin(login, mechanism string) (sasl.Mechanism, error) {
	if login == "" && mechanism == "" {
		return nil, nil
	}
	user, password, _ := strings.Cut(login, ":")
	user, userErr := url.PathUnescape(user)
	password, passwordErr := url.PathUnescape(password)
	switch {
	case userErr != nil || passwordErr != nil:
		return nil, badDSN(kafkaExample)
	case user == "" || password == "":
		return nil, badKafkaAddress("needs both a user and a password for SASL")
	}
	switch strings.ToLower(mechanism) {
	case "plain":
		return plain.Auth{User: user, Pass: password}.AsMechanism(), nil
	case "scram-sha-256":
		return scram.Auth{User: user, Pass: password}.AsSha256Mechanism(), nil
	case "scram-sha-512":
		return scram.Auth{User: user, Pass: password}.AsSha512Mechanism(), nil
	}
	return nil, badKafkaAddress("has a user, so it needs sasl=plain, sasl=scram-sha-256 or sasl=scram-sha-512")
}

// connect returns a client for the address. It opens connections when it needs them.
func (a kafkaAddress) connect(options ...kgo.Opt) (*kgo.Client, error) {
	options = append(options, kgo.SeedBrokers(a.brokers...), kgo.ClientID("edgerelay"), kgo.DisableClientMetrics())
	if a.tls != nil {
		options = append(options, kgo.DialTLSConfig(a.tls))
	}
	if a.sasl != nil {
		options = append(options, kgo.SASL(a.sasl))
	}
	return kgo.NewClient(options...)
}
