package destination

import (
	"bytes"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// A log loses little if too much is masked, but other systems act on the data of an event. A header, a query or a
// config often has the shop's domain, the id of a warehouse, or the name of a field, and ids look like tokens. So in
// data, such a value is masked only if its name is that of a credential.

// credentialName matches a name in lower case, with hyphens between its words.
var credentialName = regexp.MustCompile(
	`(^|-)(auth|authorization|cookie|credentials?|hmac|jwt|pass|passphrase|passwd|pwd|session|sig|signature)(-|$)` +
		`|(password|secret|token)s?$` +
		`|(access|api|app|client|consumer|functions|license|private|secret|signing|subscription)-?keys?$` +
		`|^(x-)?(code|key)$`)

var wordBoundary = regexp.MustCompile(`([a-z])([A-Z])|[_. ]`)

// NewDataMasker is NewMasker for a response that becomes an event.
func NewDataMasker(w *relay.Webhook, open Opener) Masker {
	passwords, fields := secretsOf(w, open)
	passwords = slices.DeleteFunc(passwords, func(p string) bool { return len(p) < minSecret }) // it may be a word

	fields = append(fields, queryFields(w.URL)...)
	for _, plugin := range w.Plugins {
		fields = append(fields, configFields(plugin.Config)...)
	}
	return Masker{}.with(passwords, append(credentialsAmong(fields), namelessTokens(w.URL)...))
}

// RequestCredentials returns the credentials in the query and the headers that plugins have set, unless they are from
// the event.
func RequestCredentials(path string, headers [][2]string, event []byte) []string {
	fromEvent := func(value string) bool {
		plain, err := url.QueryUnescape(value)
		return bytes.Contains(event, []byte(value)) || err == nil && bytes.Contains(event, []byte(plain))
	}
	return slices.DeleteFunc(credentialsAmong(append(queryFields(path), headers...)), fromEvent)
}

// namelessTokens returns the tokens in a URL's path, and a query that is only a token. A segment keeps its slash, so
// that an id is masked only as a part of a URL.
func namelessTokens(address string) (tokens []string) {
	address, query, _ := strings.Cut(address, "?")
	if !strings.Contains(query, "=") && isToken(query) {
		tokens = append(tokens, query)
	}

	_, path := splitURL(address)
	for segment := range strings.SplitSeq(path, "/") {
		if isToken(segment) {
			tokens = append(tokens, "/"+segment)
		}
	}
	return tokens
}

func queryFields(address string) (fields [][2]string) {
	_, query, _ := strings.Cut(address, "?")
	for parameter := range strings.SplitSeq(query, "&") {
		if name, value, found := strings.Cut(parameter, "="); found {
			fields = append(fields, [2]string{name, value})
		}
	}
	return fields
}

func credentialsAmong(fields [][2]string) (values []string) {
	for _, field := range fields {
		name := strings.ToLower(wordBoundary.ReplaceAllString(field[0], "$1-$2"))
		if credentialName.MatchString(name) {
			values = append(values, field[1])
		}
	}
	return values
}
