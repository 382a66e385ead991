package webhooks

import (
	"fmt"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/destination"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// authJSON is the JSON of how a webhook authenticates itself. The API never returns the password or the client secret.
type authJSON struct {
	Type          string            `json:"type"`
	Username      string            `json:"username,omitempty"`
	Password      string            `json:"password,omitempty"`
	TokenURL      string            `json:"token_url,omitempty"`
	ClientID      string            `json:"client_id,omitempty"`
	ClientSecret  string            `json:"client_secret,omitempty"`
	Scopes        []string          `json:"scopes,omitzero"`
	Parameters    map[string]string `json:"parameters,omitzero"`
	CredentialsIn string            `json:"credentials_in,omitempty"`
}

// authFields has the fields of each type.
var authFields = map[string][]string{
	relay.AuthBasic:  {"username", "password"},
	relay.AuthOAuth2: {"token_url", "client_id", "client_secret", "scopes", "parameters", "credentials_in"},
}

// newAuthJSON returns the settings with the mask in place of the password or the client secret.
func newAuthJSON(a *relay.Auth) *authJSON {
	switch {
	case a == nil:
		return nil
	case a.Type == relay.AuthBasic:
		return &authJSON{Type: a.Type, Username: a.User, Password: secrets.Mask}
	}
	s := &authJSON{
		Type: a.Type, TokenURL: a.TokenURL, ClientID: a.User, ClientSecret: secrets.Mask,
		Scopes: web.OrEmpty(a.Scopes), Parameters: a.Parameters, CredentialsIn: "header",
	}
	if a.Parameters == nil {
		s.Parameters = map[string]string{}
	}
	if a.InBody {
		s.CredentialsIn = "body"
	}
	return s
}

// setSecret replaces the mask of the password or the client secret.
func (a *authJSON) setSecret(text string) {
	if a.Type == relay.AuthBasic {
		a.Password = text
	} else {
		a.ClientSecret = text
	}
}

// maxAuthText limits the texts for which package setting has no limit, in bytes.
const maxAuthText = 1024

// readAuth replaces how the webhook authenticates itself. A masked secret keeps the stored one.
func (in *Input) readAuth(raw []byte) error {
	was := in.Webhook.Auth
	if in.Webhook.Auth = nil; string(raw) == "null" {
		return nil
	}
	var s authJSON
	var given []string
	err := decode.Members(raw, "auth", func(part string, raw []byte) error {
		given = append(given, part)
		return s.read(part, raw)
	})
	if err != nil {
		return err
	}
	own, ok := authFields[s.Type]
	if !ok {
		return relay.Invalid("auth.type", "must be basic or oauth2")
	}
	for _, part := range given {
		if part != "type" && !slices.Contains(own, part) {
			return relay.Invalid("auth."+part, "doesn't belong to the type "+s.Type+"; remove it")
		}
	}
	a, secret, field := &relay.Auth{Type: s.Type, User: s.Username}, s.Password, "auth.password"
	if s.Type == relay.AuthBasic {
		err = s.checkBasic()
	} else {
		secret, field = s.ClientSecret, "auth.client_secret"
		err = in.oauth2(a, &s, was)
	}
	if err != nil {
		return err
	}
	in.Webhook.Auth = a
	if secret != secrets.Mask {
		a.Secret, err = secrets.Seal(in.Node, in.Webhook, "auth.secret", []byte(secret))
		return err
	}
	if was == nil || was.Type != a.Type {
		return relay.Invalid(field, "is masked ("+secrets.Mask+"), but no value is stored for it; send the value itself")
	}
	a.Secret, in.kept["auth"] = was.Secret, true
	return nil
}

func (a *authJSON) read(part string, raw []byte) error {
	name := "auth." + part
	switch part {
	case "type":
		return decode.String(raw, name, &a.Type, maxAuthText)
	case "username":
		return readString(raw, name, &a.Username)
	case "password":
		return readString(raw, name, &a.Password)
	case "token_url":
		return readString(raw, name, &a.TokenURL)
	case "client_id":
		return readString(raw, name, &a.ClientID)
	case "client_secret":
		return readString(raw, name, &a.ClientSecret)
	case "scopes":
		return decode.Strings(raw, name, &a.Scopes, maxOf(name))
	case "parameters":
		return a.readParameters(raw)
	case "credentials_in":
		return decode.String(raw, name, &a.CredentialsIn, maxAuthText)
	}
	return decode.UnknownField(name)
}

func (a *authJSON) checkBasic() error {
	control := func(text string) bool {
		return strings.ContainsFunc(text, func(c rune) bool { return c < ' ' || c == 0x7f })
	}
	switch {
	case a.Username == "":
		return relay.Invalid("auth.username", "is required")
	case strings.Contains(a.Username, ":"):
		return relay.Invalid("auth.username", "must not contain a colon, because receivers would take the rest for the password")
	case control(a.Username):
		return relay.Invalid("auth.username", "contains a control character, such as a line break; remove it")
	case control(a.Password):
		return relay.Invalid("auth.password", "contains a control character, such as a line break; remove it")
	}
	return nil
}

// reservedParameters are set from other fields.
var reservedParameters = []string{"grant_type", "client_id", "client_secret", "scope"}

func (a *authJSON) readParameters(raw []byte) error {
	if string(raw) == "null" {
		return nil
	}
	a.Parameters = map[string]string{}
	return decode.Members(raw, "auth.parameters", func(name string, raw []byte) error {
		var value string
		switch {
		case len(a.Parameters) == maxOf("auth.parameters"):
			return relay.Invalid("auth.parameters", fmt.Sprintf("must have at most %d entries", len(a.Parameters)))
		case name == "" || len(name) > maxAuthText:
			return relay.Invalid("auth.parameters", fmt.Sprintf("must have names of 1 to %d bytes", maxAuthText))
		case slices.Contains(reservedParameters, name):
			return relay.Invalid("auth.parameters", "must not contain "+name+", which edgerelay sets itself")
		}
		err := decode.String(raw, "auth.parameters."+name, &value, maxOf("auth.parameters.*"))
		a.Parameters[name] = value
		return err
	})
}

// oauth2 checks the settings for client credentials and copies them to a. was has the stored settings, or is nil.
func (in *Input) oauth2(a *relay.Auth, s *authJSON, was *relay.Auth) error {
	switch {
	case s.TokenURL == "":
		return relay.Invalid("auth.token_url", "is required: the identity provider's token endpoint, such as https://id.example.com/oauth/token")
	case s.ClientID == "":
		return relay.Invalid("auth.client_id", "is required")
	case s.ClientSecret == "":
		return relay.Invalid("auth.client_secret", "is required")
	case s.CredentialsIn != "" && s.CredentialsIn != "header" && s.CredentialsIn != "body":
		return relay.Invalid("auth.credentials_in", "must be header or body")
	}
	for _, scope := range s.Scopes {
		if scope == "" || len(scope) > maxAuthText || strings.ContainsAny(scope, " \t\r\n") {
			return relay.Invalid("auth.scopes", fmt.Sprintf("must be a list of scopes of 1 to %d bytes without spaces", maxAuthText))
		}
	}
	stored := ""
	if was != nil {
		if stored = was.TokenURL; was.SealedTokenURL != nil && strings.Contains(s.TokenURL, secrets.Mask) {
			return undecryptable("auth.token_url", "URL")
		}
	}
	address, err := destination.UnmaskURL(s.TokenURL, stored)
	in.kept["auth.token_url"] = address != s.TokenURL
	if _, mails := destination.MailAddress(address); mails {
		return relay.Invalid("auth.token_url", "must start with http:// or https://")
	}
	if err == nil {
		address, err = destination.StoredURL(address, in.RequireHTTPS)
	}
	if e, ok := relay.AsError(err); ok { // it is about a field "url"
		return relay.InvalidBecause("auth.token_url", "auth.token_"+e.Message)
	}
	a.User = s.ClientID
	a.TokenURL = address
	a.Scopes = s.Scopes
	a.Parameters = s.Parameters
	a.InBody = s.CredentialsIn == "body"
	return err
}

// checkAuthorization refuses a webhook that sets the header Authorization twice.
func (in *Input) checkAuthorization() error {
	if in.Webhook.Auth == nil {
		return nil
	}
	for name := range in.Webhook.Headers {
		if strings.EqualFold(name, "Authorization") {
			return relay.InvalidBecause("auth", "auth can't be combined with the header "+name+", because both set it; remove one of them")
		}
	}
	return nil
}

// warnTokenURL warns about a token URL that can't be reached, or that secrets should not be sent to.
func (in *Input) warnTokenURL() {
	if in.Webhook.Auth == nil || in.Webhook.Auth.Type != relay.AuthOAuth2 {
		return
	}
	t, err := destination.ParseURL(in.Webhook.Auth.TokenURL, false)
	if err != nil {
		return // cannot happen: the URL has been validated
	}
	ip := addressIn(t)
	if ip.IsValid() {
		if err := in.Policy.Check(ip, nil); err != nil {
			in.warn("destination_refused", "auth.token_url", "deliveries will fail, because auth.token_url can't be reached: "+err.Error())
		}
	}
	if !t.TLS && !isNear(ip) {
		in.warn("insecure_url", "auth.token_url", "auth.token_url uses http://, so the client secret is sent unencrypted; use https://")
	}
}
