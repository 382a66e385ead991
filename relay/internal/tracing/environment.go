package tracing

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// environment has the variables of OpenTelemetry that were not read yet.
type environment struct {
	unread map[string]string
	logger *slog.Logger
}

// readBySDK matches the variables that OpenTelemetry's SDK reads by itself.
var readBySDK = regexp.MustCompile(
	`^OTEL_(SERVICE_NAME|RESOURCE_ATTRIBUTES|TRACES_SAMPLER(_ARG)?|BSP_\w+|(ATTRIBUTE|SPAN|EVENT|LINK)_\w+_LIMIT)$`)

// configure returns the exporter that the options and the environment describe, or nil if traces are off. It logs the
// variables that have no effect.
func configure(o Options) (*exporter, error) {
	env := environment{map[string]string{}, o.Logger}
	for _, pair := range o.Environment {
		name, value, _ := strings.Cut(pair, "=")
		if value = strings.TrimSpace(value); strings.HasPrefix(name, "OTEL_") && value != "" {
			env.unread[name] = value
		}
	}
	if o.Endpoint == "" && len(env.unread) == 0 {
		return nil, nil
	}
	name, endpoint := "--otlp-endpoint", o.Endpoint
	if endpoint == "" {
		name, endpoint = env.option("ENDPOINT")
	}
	off := ""
	switch {
	case env.choose("OTEL_SDK_DISABLED", "false", "true") == "true":
		off = "OTEL_SDK_DISABLED is true"
	case env.choose("OTEL_TRACES_EXPORTER", "otlp", "none") == "none":
		off = "OTEL_TRACES_EXPORTER is none"
	case endpoint == "":
		off = "--otlp-endpoint and OTEL_EXPORTER_OTLP_ENDPOINT are not set"
	}
	if off != "" {
		o.Logger.Info("traces are off", "reason", off)
		return nil, nil
	}
	e, err := env.newExporter(name, endpoint, "edgerelay/"+o.Version)
	if err != nil {
		return nil, err
	}
	if ignored := slices.DeleteFunc(slices.Sorted(maps.Keys(env.unread)), readBySDK.MatchString); len(ignored) > 0 {
		o.Logger.Warn("ignoring OpenTelemetry variables", "names", strings.Join(ignored, ","))
	}
	o.Logger.Info("sending traces", "url", e.shownURL)
	return e, nil
}

const (
	generalPrefix = "OTEL_EXPORTER_OTLP_"
	tracesPrefix  = generalPrefix + "TRACES_"
)

// nameOf returns the variable of an exporter's option. The one for traces replaces the general one.
func (env environment) nameOf(option string) string {
	if env.unread[tracesPrefix+option] == "" {
		return generalPrefix + option
	}
	delete(env.unread, generalPrefix+option)
	return tracesPrefix + option
}

// option reads an option of the exporter, and returns its variable's name too.
func (env environment) option(option string) (name, value string) {
	name = env.nameOf(option)
	defer delete(env.unread, name)
	return name, env.unread[name]
}

// choose reads a variable that has one of some values. The first is the default, which also replaces any other.
func (env environment) choose(name string, supported ...string) string {
	value := cmp.Or(strings.ToLower(env.unread[name]), supported[0])
	delete(env.unread, name)
	if !slices.Contains(supported, value) {
		env.logger.Warn("unsupported value of an OpenTelemetry variable", "name", name, "value", value, "using", supported[0])
		return supported[0]
	}
	return value
}

// newExporter returns the exporter for the endpoint in a flag or variable.
func (env environment) newExporter(name, endpoint, userAgent string) (*exporter, error) {
	if name != tracesPrefix+"ENDPOINT" {
		path, _, _ := strings.Cut(endpoint, "?")
		endpoint = strings.TrimSuffix(strings.TrimRight(path, "/"), "/v1/traces") + "/v1/traces" + endpoint[len(path):]
	}
	endpoint = destination.EncodeURL(endpoint)
	u, err := url.Parse(endpoint)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return nil, fmt.Errorf("%s must be a URL such as http://127.0.0.1:4318", name)
	}
	password, _ := u.User.Password()
	u.User = nil
	transport := http.DefaultTransport.(*http.Transport).Clone()
	e := &exporter{
		url:      endpoint,
		shownURL: destination.MaskURL(u.String()),
		headers:  http.Header{"Content-Type": {"application/x-protobuf"}, "User-Agent": {userAgent}},
		gzip:     env.choose(env.nameOf("COMPRESSION"), "none", "gzip") == "gzip",
		client:   http.Client{Transport: transport, Timeout: env.timeout(), CheckRedirect: keepPOST},
		rejected: errorLog{logger: env.logger, message: "the collector did not accept all spans"},
		closing:  make(chan struct{}),
	}
	env.choose(env.nameOf("PROTOCOL"), "http/protobuf")
	if e.gzip {
		e.headers.Set("Content-Encoding", "gzip")
	}
	secrets, err := env.addHeaders(e.headers)
	if err != nil {
		return nil, err
	}
	e.masker = e.masker.With(slices.Concat(secrets, destination.MaskedParts(endpoint), []string{password})...)
	if transport.TLSClientConfig, err = env.tlsConfig(); err != nil {
		return nil, err
	}
	return e, nil
}

// timeout returns the limit of one request; 0 means none.
func (env environment) timeout() time.Duration {
	const usual = "10000"
	name, value := env.option("TIMEOUT")
	ms, err := strconv.ParseUint(cmp.Or(value, usual), 10, 31)
	if err != nil {
		env.logger.Warn("unsupported value of an OpenTelemetry variable", "name", name, "value", value, "using", usual)
		return 10 * time.Second
	}
	return time.Duration(ms) * time.Millisecond
}

// addHeaders adds the headers for the collector, and returns their values.
func (env environment) addHeaders(to http.Header) (values []string, err error) {
	variable, pairs := env.option("HEADERS")
	for pair := range strings.SplitSeq(pairs, ",") {
		if strings.TrimSpace(pair) == "" {
			continue
		}
		name, encoded, ok := strings.Cut(pair, "=")
		name = strings.TrimSpace(name)
		value, err := url.PathUnescape(strings.TrimSpace(encoded))
		if !ok || err != nil || !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(value) {
			return nil, fmt.Errorf("%s must have the form name=value,name=value, with percent-encoded values", variable)
		}
		to.Set(name, value)
		values = append(values, value)
	}
	return values, nil
}

// tlsConfig loads the authorities of the collector's certificate, and the node's client certificate.
func (env environment) tlsConfig() (*tls.Config, error) {
	config := &tls.Config{}
	if name, file := env.option("CERTIFICATE"); file != "" {
		config.RootCAs = x509.NewCertPool()
		if pem, err := os.ReadFile(file); err != nil || !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("%s must name a readable file with PEM certificates", name)
		}
	}
	certName, certFile := env.option("CLIENT_CERTIFICATE")
	keyName, keyFile := env.option("CLIENT_KEY")
	if certFile != "" || keyFile != "" {
		pair, err := tls.LoadX509KeyPair(certFile, keyFile)
		if err != nil { // is not shown, because it repeats a key that was given instead of its file
			return nil, fmt.Errorf("%s and %s must name readable PEM files with a certificate and its key", certName, keyName)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}
