package webhooks

import (
	"cmp"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/sdk/client"
)

// authJSON is the JSON of how a webhook authenticates itself. The API never returns its secrets.
type authJSON client.Auth

// authFields has the fields of each type.
var authFields = map[string][]string{
	relay.AuthBasic: {"username", "password"},
	relay.AuthSASL:  {"mechanism", "username", "password"},
	relay.AuthAWS:   {"region", "service", "access_key_id", "secret_access_key", "role_arn", "external_id"},
	relay.AuthOAuth2: {
		"grant", "token_url", "client_id", "client_secret", "refresh_token", "jwt", "scopes", "parameters",
		"credentials_in", "token_header", "token_prefix",
	},
}

// newAuthJSON returns the settings with the mask in place of each secret.
func newAuthJSON(a *relay.Auth) (s *authJSON) {
	switch {
	case a == nil:
		return nil
	case a.Type == relay.AuthBasic, a.Type == relay.AuthSASL:
		s = &authJSON{Type: a.Type, Mechanism: a.Mechanism, Username: a.User}
	case a.Type == relay.AuthAWS:
		s = &authJSON{Type: a.Type, Region: a.Region, Service: a.Service, AccessKeyID: a.User}
		s.RoleARN = a.RoleARN
		s.ExternalID = a.ExternalID
	default:
		s = newOAuth2JSON(a)
	}

	s.showSecrets(a, func(relay.Sealed) string { return secrets.Mask })
	return s
}

// showSecrets sets each secret that is stored to the text that stands for it.
func (a *authJSON) showSecrets(stored *relay.Auth, text func(relay.Sealed) string) {
	switch {
	case a.Type == relay.AuthBasic, a.Type == relay.AuthSASL:
		a.Password = text(stored.Secret)
	case !stored.HasSecret():
	case a.Type == relay.AuthAWS:
		a.SecretAccessKey = text(stored.Secret)
	default:
		a.ClientSecret = text(stored.Secret)
	}

	if stored.JWT != nil {
		a.JWT.PrivateKey = text(stored.JWT.PrivateKey)
	}
	if stored.RefreshToken != nil {
		a.RefreshToken = text(*stored.RefreshToken)
	}
}

// maxAuthText limits the texts for which package setting has no limit, in bytes.
const maxAuthText = 1024

// readAuth replaces how the webhook authenticates itself. A masked secret keeps the stored one.
func (in *Input) readAuth(raw []byte) error {
	if string(raw) == "null" {
		in.Webhook.Auth = nil
		return nil
	}
	s, err := parseAuth(raw)
	if err != nil {
		return err
	}

	was := in.Webhook.Auth
	if was == nil || was.Type != s.Type {
		was = &relay.Auth{}
	}
	a := &relay.Auth{Type: s.Type}
	in.Webhook.Auth = a

	switch s.Type {
	case relay.AuthBasic, relay.AuthSASL:
		a.User = s.Username
		a.Mechanism = s.Mechanism
		return cmp.Or(s.checkPassword(), in.setAuthSecret("auth.password", s.Password, was))
	case relay.AuthAWS:
		return in.setAWS(s, was)
	}
	return in.setOAuth2(s, was)
}

// setAuthSecret sets relay.Auth.Secret to the text of a field.
func (in *Input) setAuthSecret(field, text string, was *relay.Auth) (err error) {
	a := in.Webhook.Auth
	if text != secrets.Mask {
		a.Secret, err = secrets.Seal(in.Node, in.Webhook, relay.FieldAuthSecret, []byte(text))
		return err
	}
	if !was.HasSecret() {
		return errNothingStored(field)
	}

	a.Secret = was.Secret
	in.kept["auth"] = true
	return nil
}

// unmask returns a secret of auth, decrypted and encrypted. If text is the mask, that is the stored one, which may be
// nil.
func (in *Input) unmask(field, text string, stored *relay.Sealed) (plain string, sealed relay.Sealed, err error) {
	if text != secrets.Mask {
		sealed, err = secrets.Seal(in.Node, in.Webhook, field, []byte(text))
		return text, sealed, err
	}
	if stored == nil {
		return "", sealed, errNothingStored(field)
	}

	value, err := secrets.Open(in.Node, in.Webhook, field, *stored)
	if err != nil {
		return "", sealed, undecryptable(field, "value")
	}
	in.kept["auth"] = true
	in.kept[field] = true
	return string(value), *stored, nil
}

func errNothingStored(field string) error {
	return relay.Invalid(field, "is masked ("+secrets.Mask+"), but no value is stored for it; send the value itself")
}

// parseAuth reads the fields, and checks that they belong to the type.
func parseAuth(raw []byte) (*authJSON, error) {
	var s authJSON
	var given []string
	err := decode.Members(raw, "auth", func(part string, raw []byte) error {
		given = append(given, part)
		return s.read(part, raw)
	})
	if err != nil {
		return nil, err
	}

	own, ok := authFields[s.Type]
	if !ok {
		return nil, relay.Invalid("auth.type", "must be basic, oauth2, aws or sasl")
	}
	for _, part := range given {
		if part != "type" && !slices.Contains(own, part) {
			return nil, relay.Invalid("auth."+part, "doesn't belong to the type "+s.Type+"; remove it")
		}
	}
	return &s, nil
}

func (a *authJSON) read(part string, raw []byte) error {
	name := "auth." + part
	switch part {
	case "type":
		return decode.String(raw, name, &a.Type, maxAuthText)
	case "token_prefix":
		a.TokenPrefix = new("")
		return readString(raw, name, a.TokenPrefix)
	case "jwt":
		a.JWT = &client.JWT{}
		return readJWT(raw, a.JWT)
	case "scopes":
		return decode.Strings(raw, name, &a.Scopes, maxOf(name))
	case "parameters":
		return a.readParameters(raw)
	case "credentials_in":
		return decode.String(raw, name, &a.CredentialsIn, maxAuthText)
	case "grant_type": // the name in the providers' manuals
		return relay.Invalid(name, "is not a field; write auth.grant")
	}
	return readPart(raw, "auth", part, a)
}

func (a *authJSON) checkPassword() error {
	control := func(text string) bool {
		return strings.ContainsFunc(text, func(c rune) bool { return c < ' ' || c == 0x7f })
	}
	sasl := a.Type == relay.AuthSASL

	switch {
	case sasl && a.Mechanism == "": // a guess could send the password in the clear
		return relay.Invalid("auth.mechanism", "is required: plain, scram-sha-256 or scram-sha-512")
	case sasl && a.Password == "":
		return relay.Invalid("auth.password", "is required")
	case a.Username == "":
		return relay.Invalid("auth.username", "is required")
	case !sasl && strings.Contains(a.Username, ":"):
		return relay.Invalid("auth.username", "must not contain a colon, because receivers would take the rest for the password")
	case control(a.Username):
		return relay.Invalid("auth.username", "contains a control character, such as a line break; remove it")
	case control(a.Password):
		return relay.Invalid("auth.password", "contains a control character, such as a line break; remove it")
	}
	return nil
}

// checkAuthorization refuses a webhook that sets a header of its authentication twice.
func (in *Input) checkAuthorization() error {
	for name := range in.Webhook.Headers {
		if containsHeader(in.Webhook.Auth.Headers(), name) {
			return relay.Invalid("auth",
				"can't be combined with the header "+name+", because both set it; remove one of them")
		}
	}
	return nil
}

func containsHeader(names []string, name string) bool {
	return slices.ContainsFunc(names, func(other string) bool { return strings.EqualFold(name, other) })
}
