package webhooks

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/sdk/client"
)

// newOAuth2JSON returns the settings without their secrets.
func newOAuth2JSON(a *relay.Auth) *authJSON {
	s := &authJSON{
		Type:          a.Type,
		Grant:         a.Grant,
		TokenURL:      a.TokenURL,
		ClientID:      a.User,
		Scopes:        web.OrEmpty(a.Scopes),
		Parameters:    a.Parameters,
		CredentialsIn: "header",
		TokenHeader:   a.TokenHeader,
		TokenPrefix:   a.TokenPrefix,
	}
	if a.Parameters == nil {
		s.Parameters = map[string]string{}
	}
	if a.InBody {
		s.CredentialsIn = "body"
	}

	if a.JWT != nil {
		s.JWT = &client.JWT{Algorithm: a.JWT.Algorithm, KeyID: a.JWT.KeyID, Claims: a.JWT.Claims}
		if a.Grant != relay.GrantJWTBearer {
			s.CredentialsIn = "assertion"
		}
	}
	return s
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

// setOAuth2 checks the settings and copies them to the webhook. was has the stored settings, or is empty.
func (in *Input) setOAuth2(s *authJSON, was *relay.Auth) (err error) {
	if s.Grant == "client_credentials" {
		s.Grant = ""
	}
	if err := cmp.Or(s.checkOAuth2(), s.checkGrant(), s.checkClient()); err != nil {
		return err
	}

	a := in.Webhook.Auth
	a.Grant = s.Grant
	a.User = s.ClientID
	a.Scopes = s.Scopes
	a.Parameters = s.Parameters
	a.InBody = s.CredentialsIn == "body"
	a.TokenPrefix = s.TokenPrefix
	if s.TokenHeader != "Authorization" {
		a.TokenHeader = s.TokenHeader
	}

	a.TokenURL, err = in.tokenURL(s.TokenURL, was)
	if err == nil && s.ClientSecret != "" {
		err = in.setAuthSecret("auth.client_secret", s.ClientSecret, was)
	}
	if err == nil && s.JWT != nil {
		a.JWT, err = in.newJWT(s.JWT, was.JWT)
	}
	in.refreshToken = strings.TrimSpace(s.RefreshToken)
	return err
}

// checkOAuth2 checks the fields that are the same for all grants.
func (a *authJSON) checkOAuth2() error {
	badScope := func(scope string) bool {
		return scope == "" || len(scope) > maxAuthText || strings.ContainsAny(scope, " \t\r\n")
	}

	switch {
	case a.TokenURL == "":
		return relay.Invalid("auth.token_url",
			"is required: the identity provider's token endpoint, such as https://id.example.com/oauth/token")
	case !slices.Contains([]string{"", "header", "body", "assertion"}, a.CredentialsIn):
		return relay.Invalid("auth.credentials_in", "must be header, body or assertion")
	case slices.ContainsFunc(a.Scopes, badScope):
		return relay.Invalid("auth.scopes",
			fmt.Sprintf("must be a list of scopes of 1 to %d bytes without spaces", maxAuthText))
	case a.TokenHeader != "" && !relay.ValidHeaderName(a.TokenHeader):
		return relay.Invalid("auth.token_header", "must be the name of an HTTP header, such as X-Access-Token")
	case relay.ReservedHeader(a.TokenHeader):
		return relay.Invalid("auth.token_header", "must not be "+a.TokenHeader+", which edgerelay sets itself")
	case a.TokenPrefix != nil && !relay.ValidHeaderValue(*a.TokenPrefix):
		return relay.Invalid("auth.token_prefix", "contains a control character, such as a line break; remove it")
	}
	return nil
}

// checkGrant checks that the refresh token and the JWT are given if they are needed, and only then.
func (a *authJSON) checkGrant() error {
	refreshes := a.Grant == relay.GrantRefreshToken
	bearer := a.Grant == relay.GrantJWTBearer
	asserts := a.CredentialsIn == "assertion"

	switch {
	case refreshes && strings.TrimSpace(a.RefreshToken) == "":
		return relay.Invalid("auth.refresh_token", "is required: log in at the identity provider to get one")
	case !refreshes && a.RefreshToken != "":
		return relay.Invalid("auth.refresh_token", "is not used; set auth.grant to refresh_token, or remove it")
	case bearer && asserts:
		return relay.Invalid("auth.credentials_in", "can't be assertion with the grant jwt_bearer; remove it")
	case (bearer || asserts) && a.JWT == nil:
		return relay.Invalid("auth.jwt", "is required, with the private_key that signs the assertion")
	case !bearer && !asserts && a.JWT != nil:
		return relay.Invalid("auth.jwt",
			"is not used; set auth.grant to jwt_bearer or auth.credentials_in to assertion, or remove it")
	}
	return nil
}

func (a *authJSON) checkClient() error {
	switch {
	case a.CredentialsIn == "assertion" && a.ClientSecret != "":
		return relay.Invalid("auth.client_secret", "is not used, because auth.credentials_in is assertion; remove it")
	case a.ClientID == "" && (a.JWT == nil || a.ClientSecret != ""):
		return relay.Invalid("auth.client_id", "is required")
	case a.ClientID == "" && !hasIssuer(a.JWT):
		return relay.Invalid("auth.client_id", "is required, unless auth.jwt.claims has iss")
	case a.ClientSecret == "" && a.Grant == "" && a.JWT == nil:
		return relay.Invalid("auth.client_secret", "is required")
	}
	return nil
}

// tokenURL returns the form of a token URL that is stored.
func (in *Input) tokenURL(given string, was *relay.Auth) (string, error) {
	if was.SealedTokenURL != nil && strings.Contains(given, secrets.Mask) {
		return "", undecryptable("auth.token_url", "URL")
	}

	address, err := destination.UnmaskURL(given, was.TokenURL)
	in.kept["auth.token_url"] = address != given
	if destination.KindOf(address) != destination.HTTP {
		return "", errNotHTTP("auth.token_url")
	}

	var parsed *destination.Address
	if err == nil {
		parsed, err = destination.Parse(address, in.RequireHTTPS)
	}
	if e, ok := relay.AsError(err); ok { // it is about a field "url"
		return "", relay.InvalidBecause("auth.token_url", "auth.token_"+e.Message)
	}
	return parsed.Stored, nil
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
		if err := in.Policy.For(destination.ScopeOf(in.Webhook)).Check(ip, nil); err != nil {
			in.warn("destination_refused", "auth.token_url",
				"deliveries will fail, because auth.token_url can't be reached: "+err.Error())
		}
	}
	if !t.TLS && !isNear(ip) {
		in.warn("insecure_url", "auth.token_url",
			"auth.token_url uses http://, so the credentials are sent unencrypted; use https://")
	}
}
