package webhooks

import (
	"bytes"
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// loginHeader matches the names of headers that usually have a login.
var loginHeader = regexp.MustCompile(`(?i)auth|key|token|secret|pass|cookie|session|credential|jwt|bearer|access|sign`)

// guardSendersLogin returns an error if a customer uses the sender's login for another request. Many customers share
// the hosts of cloud services, so the same host is not enough. It also records whose login the webhook has.
func (in *Input) guardSendersLogin(was *relay.Webhook) error {
	w := in.Webhook
	if in.Principal.Customer == "" {
		if _, added := in.compareCredentials(was, w); slices.ContainsFunc(added, isLogin) {
			w.LoginByCustomer = false
		}
		return nil
	}

	field, what := in.keptLogin(was)
	if field == "" {
		w.LoginByCustomer = !in.joinsSendersLogin
		return nil
	}
	if w.LoginByCustomer || bytes.Equal(requestSettings(was), requestSettings(w)) {
		return nil
	}
	return errOtherRequest(field, what)
}

func errOtherRequest(field, what string) error {
	return relay.InvalidBecause(field,
		"saved secrets are not used for other requests; enter "+what+" again, or ask the sender of the events")
}

// isLogin reports whether a credential.field is one that keptLogin looks at.
func isLogin(field string) bool {
	if name, ok := strings.CutPrefix(field, "headers."); ok {
		return loginHeader.MatchString(name)
	}
	return field != "signature.secret"
}

// keptLogin returns a field with a saved login that the request has not entered again, and its name for people. It
// returns "" if there is none.
func (in *Input) keptLogin(was *relay.Webhook) (field, what string) {
	w := in.Webhook
	unchanged, _ := in.compareCredentials(was, w)
	isLoginHeader := func(field string) bool { return strings.HasPrefix(field, "headers.") && isLogin(field) }

	switch {
	case w.Auth != nil && in.keeps("auth"):
		return "auth", authSecretNames(w.Auth)
	case in.kept["auth.token_url"]:
		return "auth.token_url", "the whole token URL"
	case keepsClientKey(was, w):
		return "tls.key", "the key of the client certificate"
	case in.keeps("headers") && slices.ContainsFunc(unchanged, isLoginHeader):
		return "headers", "the value of each header"
	case in.keeps("url") && maskURL(w.URL) != w.URL:
		return "url", "the whole URL"
	}
	return "", ""
}

// requestSettings returns, for a comparison, the settings with which a customer can choose what a request does. An
// additional signature is one of them, because its templates can set any header.
func requestSettings(w *relay.Webhook) []byte {
	settings := struct {
		URL, Method      string
		Headers          map[string]relay.Sealed `json:",omitempty"`
		SignatureHeaders map[string]string       `json:",omitempty"`
		Auth             *authJSON
	}{
		URL:              w.URL,
		Method:           w.Method,
		Headers:          w.Headers,
		SignatureHeaders: cmp.Or(w.Signature, &relay.Signature{}).Headers,
		Auth:             newAuthJSON(w.Auth),
	}

	text, _ := json.Marshal(settings) // all parts are stored as JSON
	return text
}
