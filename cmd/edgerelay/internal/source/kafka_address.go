package source

import (
	"cmp"
	"crypto/tls"
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/omnisales/edgerelay/relay/input/certs"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

const kafkaExample = "kafka://user:password@broker1:9093,broker2:9093?tls=true&sasl=scram-sha-512"

// kafkaAddress says where the brokers are and how to log in.
type kafkaAddress struct {
	brokers []string       // host:port
	tls     *tls.Config    // nil without TLS
	sasl    sasl.Mechanism // nil without a user
}

func (a kafkaAddress) usesTokens() bool { return a.sasl != nil && a.sasl.Name() == "OAUTHBEARER" }

// badKafkaAddress returns an error about the address. why must not quote it, because any part of a malformed address
// can be the password.
func badKafkaAddress(why string) error {
	return userinput.Mistake("the source's address " + why + ". An example is " + kafkaExample)
}

// parseKafkaAddress reads an address. fromFlags is the TLS configuration of the flags, or nil. url.Parse is not used,
// because it takes only one host.
func parseKafkaAddress(text string, fromFlags *tls.Config) (a kafkaAddress, err error) {
	scheme, rest, _ := strings.Cut(text, "://")
	if scheme != "kafka" && scheme != "kafka+ssl" {
		return a, badKafkaAddress("must start with kafka://")
	}

	at := strings.LastIndexByte(rest, '@')
	location, query, _ := strings.Cut(rest[at+1:], "?")
	hosts, path := destination.CutHosts(location, scheme)
	brokers, err := destination.ParseHosts(hosts, "9092", false)
	if err != nil || path != "" {
		return a, badKafkaAddress("must have brokers as host:port, joined by commas, with ports from 1 to 65535. " +
			"Topics go into --topic")
	}
	for _, broker := range brokers {
		a.brokers = append(a.brokers, broker.Addr)
	}

	parameters, err := parseKafkaParameters(query)
	if err != nil {
		return a, err
	}

	if scheme == "kafka+ssl" || exposesLogin(a.brokers, parameters) {
		fromFlags = cmp.Or(fromFlags, &tls.Config{})
	}
	a.tls, err = parseKafkaTLS(parameters, fromFlags)
	if err != nil {
		return a, err
	}

	a.sasl, err = parseLogin(rest[:max(at, 0)], parameters)
	return a, err
}

// exposesLogin reports whether a password or a token would cross a network in the clear, although the address doesn't
// ask for that.
func exposesLogin(brokers []string, parameters url.Values) bool {
	mechanism := strings.ToLower(parameters.Get("sasl"))
	if parameters.Has("tls") || mechanism != "plain" && mechanism != "oauthbearer" {
		return false
	}
	return slices.ContainsFunc(brokers, func(broker string) bool {
		host, _, _ := net.SplitHostPort(broker)
		return !isLocal(host)
	})
}

func parseKafkaParameters(query string) (url.Values, error) {
	parameters, err := url.ParseQuery(query)
	usesTokens := strings.EqualFold(parameters.Get("sasl"), "oauthbearer")

	valid := err == nil
	for name, values := range parameters {
		known := name == "tls" || name == "sasl" || usesTokens && oauthParameter.MatchString(name)
		valid = valid && known && len(values) == 1
	}
	if !valid {
		return nil, badKafkaAddress("can have only the parameters tls and sasl, and with sasl=oauthbearer also " +
			"token_url, scope, audience and extension_NAME, each once. Certificates go into --tls-ca, --tls-cert " +
			"and --tls-key")
	}
	return parameters, nil
}

// parseKafkaTLS applies the parameter tls to a configuration. A nil configuration means no TLS.
func parseKafkaTLS(parameters url.Values, config *tls.Config) (*tls.Config, error) {
	switch mode := parameters.Get("tls"); {
	case !parameters.Has("tls"), mode == "false" && config == nil:
		return config, nil
	case mode == "true":
		return cmp.Or(config, &tls.Config{}), nil
	case mode == "verify-ca" && config != nil && config.RootCAs != nil: // anyone can get a certificate of a public CA
		config = config.Clone()
		certs.AcceptAnyHostName(config)
		return config, nil
	}
	return nil, badKafkaAddress("must have tls=true, tls=verify-ca with --tls-ca, or tls=false without kafka+ssl, " +
		"--tls-ca and --tls-cert")
}

// parseLogin reads user:password. The mechanism has no default, because a guess could send the password in the clear.
func parseLogin(login string, parameters url.Values) (sasl.Mechanism, error) {
	mechanism := strings.ToLower(parameters.Get("sasl"))
	if login == "" && mechanism == "" {
		return nil, nil
	}

	user, password, _ := strings.Cut(login, ":")
	user, userErr := url.PathUnescape(user)
	password, passwordErr := url.PathUnescape(password)
	if userErr != nil || passwordErr != nil {
		return nil, badDSN(kafkaExample)
	}

	var chosen sasl.Mechanism
	var err error
	switch mechanism {
	case "plain":
		chosen = plain.Auth{User: user, Pass: password}.AsMechanism()
	case "scram-sha-256":
		chosen = scram.Auth{User: user, Pass: password}.AsSha256Mechanism()
	case "scram-sha-512":
		chosen = scram.Auth{User: user, Pass: password}.AsSha512Mechanism()
	case "oauthbearer":
		chosen, err = newOAuth(user, password, parameters)
	default:
		return nil, badKafkaAddress("needs sasl=plain, scram-sha-256, scram-sha-512 or oauthbearer for a login. " +
			"AWS IAM and Kerberos are not supported")
	}

	if user == "" || password == "" {
		return nil, badKafkaAddress("needs both a user and a password for SASL, or an OAuth client's id and secret")
	}
	return chosen, err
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
