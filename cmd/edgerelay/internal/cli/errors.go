package cli

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/omnisales/edgerelay/sdk/client"
)

// Explain returns an error that says what to do, in terms of the command line.
func Explain(err error) error {
	var e *client.Error
	if !errors.As(err, &e) {
		return err
	}
	var u *url.Error
	var untrusted *tls.CertificateVerificationError
	switch {
	case errors.Is(err, context.Canceled):
		return errors.New("interrupted")
	case errors.Is(err, syscall.ECONNREFUSED) && errors.As(err, &u):
		at, _ := url.Parse(u.URL) // valid, because a request was sent to it
		return fmt.Errorf("cannot connect to %s://%s: is `edgerelay serve` running? Use --server for another address", at.Scheme, at.Host)
	case errors.As(err, &untrusted) && expired(untrusted.UnverifiedCertificates):
		return fmt.Errorf("the server's certificate expired on %s: replace the files of its --tls-cert and --tls-key", untrusted.UnverifiedCertificates[0].NotAfter.UTC().Format(time.DateOnly))
	case errors.As(err, &untrusted):
		return fmt.Errorf("the server's certificate is not trusted: %w. Give its CA certificate with --server-ca", untrusted.Err)
	case errors.As(err, &u) && e.ID != "":
		return fmt.Errorf("%w. Check --server, and retry with --id %s: the event is not accepted twice", u, e.ID)
	case errors.As(err, &u):
		return fmt.Errorf("%w. Check --server", u)
	case e.Code == "unauthorized":
		return fmt.Errorf("%s. Give a key with --api-key or EDGERELAY_API_KEY", InCommands(err.Error()))
	case e.ID != "" && e.Temporary():
		return fmt.Errorf("%s. Retry with --id %s: the event is not accepted twice", InCommands(err.Error()), e.ID)
	}
	return errors.New(WithLocalTimes(InCommands(err.Error())))
}

func expired(chain []*x509.Certificate) bool {
	return len(chain) > 0 && time.Now().After(chain[0].NotAfter)
}

// RouteCommands maps routes of the API to the commands that do the same. Messages of the API mention routes, which
// users of the command line don't call.
var RouteCommands = []struct{ Route, Command string }{
	{"GET /api/webhooks", "webhooks list"},
	{"GET /api/webhooks/{id}", "webhooks get {id}"},
	{"GET /api/webhooks/{id}/logs", "webhooks logs {id}"},
	{"GET /api/webhooks/{id}/replay", "webhooks failures {id}"},
	{"POST /api/webhooks/{id}/replay", "webhooks resend {id} --failed"},
	{"POST /api/webhooks/{id}/dismiss", "webhooks dismiss {id}"},
	{"POST /api/webhooks/{id}/resend", "webhooks resend {id}"},
	{"POST /api/webhooks/{id}/skip", "webhooks skip {id}"},
	{"POST /api/webhooks/{id}/plugins/{name}/release", "plugins release {id} {name}"},
	{"GET /api/webhooks/{id}/jobs", "jobs list {id}"},
	{"GET /api/jobs/{id}", "jobs get {id}"},
	{"DELETE /api/jobs/{id}", "jobs cancel {id}"},
	{"GET /api/event-types", "event-types list"},
	{"PUT /api/event-types/{name}", "event-types put {name}"},
	{"GET /api/inbound", "inbound list"},
	{"PUT /api/inbound/{name}", "inbound update {name}"},
	{"POST /api/inbound/{name}/retry", "inbound retry {name}"},
	{"POST /api/inbound/{name}/test", "inbound test {name}"},
	{"GET /api/plugins", "plugins list"},
	{"POST /api/plugins", "plugins push"},
	{"GET /api/plugins/{name}/versions", "plugins list {name}"},
	{"GET /api/tenants", "tenants list"},
	{"POST /api/tenants", "tenants create"},
	{"GET /api/portal-links", "portal list"},
	{"GET /api/keys", "keys list"},
	{"POST /api/keys", "keys create"},
	{"GET /api/cluster", "cluster status"},
	{"GET /api/retry-presets", "webhooks create --help"},
}

var namedRoute = regexp.MustCompile("`?\\b(GET|POST|PUT|DELETE) /api/[A-Za-z0-9_@.:{}/-]*[A-Za-z0-9_}]`?")

// InCommands replaces the routes in a message of the API with commands.
func InCommands(message string) string {
	return namedRoute.ReplaceAllStringFunc(message, func(quoted string) string {
		route := strings.Split(strings.Trim(quoted, "`"), "/")
		for _, r := range RouteCommands {
			if command, ok := commandFor(r.Command, strings.Split(r.Route, "/"), route); ok {
				return "`edgerelay " + command + "`"
			}
		}
		return quoted
	})
}

// commandFor returns the command with its variables replaced by the segments of route. It reports whether route matches
// form.
func commandFor(command string, form, route []string) (string, bool) {
	// The name of an event type can have slashes.
	if last := len(form) - 1; form[last-1] == "event-types" && len(route) > last {
		route = append(slices.Clone(route[:last]), strings.Join(route[last:], "/"))
	}

	if len(form) != len(route) {
		return "", false
	}
	for i, segment := range form {
		value := route[i]
		switch {
		case !strings.HasPrefix(segment, "{"):
			if segment != value {
				return "", false
			}
			continue
		case value == "{id}" && form[i-1] == "webhooks":
			value = "WEBHOOK"
		case strings.HasPrefix(value, "{"):
			value = strings.ToUpper(strings.Trim(value, "{}"))
		}
		command = strings.ReplaceAll(command, segment, value)
	}
	return command, true
}

// PlainParseError rewrites messages of the flag parser that are hard to understand.
func PlainParseError(message string) string {
	for _, m := range parserMessages {
		message = m.from.ReplaceAllString(message, m.to)
	}
	return message
}

var parserMessages = []struct {
	from *regexp.Regexp
	to   string
}{
	{regexp.MustCompile(`^(--[a-z-]+): (?:missing value|expected .* value but got "EOL").*`), "$1 needs a value"},
	{regexp.MustCompile(`^(--[a-z-]+): expected duration but got ("[^"]*").*`), "$1: $2 is not a duration such as 30s or 36h"},
	{regexp.MustCompile(`^(--[a-z-]+): expected a valid \d+ bit int but got ("[^"]*").*`), "$1: $2 is not a whole number"},
	{regexp.MustCompile(`,"" but got`), " but got"}, // the default of an optional enum
	{regexp.MustCompile(`^expected "<webhook>.*`), "missing argument <webhook>: `edgerelay webhooks list` shows names and ids"},
	{regexp.MustCompile(`^expected "(<[a-z-]+>).*`), "missing argument $1"},
	{regexp.MustCompile(`^missing positional arguments (.*)`), "missing arguments $1"},
	{regexp.MustCompile(`^unexpected argument .*(:.*@|password=).*`), "an address with a password is not an argument: readers take it from EDGERELAY_SOURCE_DSN"},
	{regexp.MustCompile(`^unexpected argument (.*)`), "unknown command or argument $1"},
}

// HasStatus reports whether err is a response of the API with the given status.
func HasStatus(err error, status int) bool {
	var e *client.Error
	return errors.As(err, &e) && e.Status == status
}
