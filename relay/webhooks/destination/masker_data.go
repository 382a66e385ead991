package destination

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// A log loses little if too much is masked, but other systems act on the data of an event. A header or a query often
// has the shop's domain, the date of an API version, or the name of a field. So in data, such values are masked only if
// their name or their form is that of a credential.

var credentialName = regexp.MustCompile(`auth|cookie|credential|key|pass|pwd|secret|session|sig|token`)

// NewDataMasker is NewMasker for a response that becomes an event.
func NewDataMasker(w *relay.Webhook, open Opener) Masker {
	passwords, fields := secretsOf(w, open)

	fields = append(fields, fieldsOfURL(w.URL)...)
	for _, plugin := range w.Plugins {
		fields = append(fields, configFields(plugin.Config)...)
	}
	return Masker{}.with(passwords, credentialsAmong(fields))
}

// RequestCredentials returns the credentials in the path and the headers that plugins have set. Values from the event
// are not among them, because many ids look like tokens.
func RequestCredentials(path string, headers [][2]string, event []byte) []string {
	fromEvent := func(value string) bool { return bytes.Contains(event, []byte(value)) }
	return slices.DeleteFunc(credentialsAmong(append(fieldsOfURL(path), headers...)), fromEvent)
}

// fieldsOfURL returns the segments of a URL's path, without names, and the parameters of its query.
func fieldsOfURL(address string) (fields [][2]string) {
	address, query, _ := strings.Cut(address, "?")
	_, path := splitURL(address)
	for segment := range strings.SplitSeq(path, "/") {
		fields = append(fields, [2]string{"", segment})
	}

	for parameter := range strings.SplitSeq(query, "&") {
		name, value, hasValue := strings.Cut(parameter, "=")
		if !hasValue { // it may be a token by itself
			name, value = value, name
		}
		fields = append(fields, [2]string{name, value})
	}
	return fields
}

func credentialsAmong(fields [][2]string) (values []string) {
	for _, field := range fields {
		name := strings.ToLower(field[0])
		value := field[1]
		if credentialName.MatchString(name) && !strings.Contains(name, "idempotency") || isToken(value) {
			values = append(values, value)
		}
	}
	return values
}
