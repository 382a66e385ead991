package importer

import (
	"cmp"
	"strings"

	"github.com/omnisales/edgerelay/sdk/client"
)

type convoyAuthentication struct {
	Type   string `json:"type" values:"api_key,basic_auth,oauth2"`
	APIKey struct {
		Name  string `json:"header_name"`
		Value string `json:"header_value"`
	} `json:"api_key"`
	Basic struct {
		Username string `json:"username"`
		Password string `json:"password"`
	} `json:"basic_auth"`
	OAuth2 convoyOAuth2 `json:"oauth2"`
}

type convoyOAuth2 struct {
	URL        string `json:"url"`
	ClientID   string `json:"client_id"`
	Secret     string `json:"client_secret"`
	Scope      string `json:"scope"`
	Audience   string `json:"audience"`
	Grant      string `json:"grant_type"`
	Method     string `json:"authentication_type"`
	ExpiryUnit string `json:"expiry_time_unit"`
	// Mapping has the names of the fields in the token endpoint's answer.
	Mapping struct {
		AccessToken string `json:"access_token"`
		TokenType   string `json:"token_type"`
		ExpiresIn   string `json:"expires_in"`
	} `json:"field_mapping"`
	_ struct{} `harmless:"signing_key,signing_algorithm,issuer,subject"` // only for the method client_assertion
}

func (a *convoyAuthentication) apply(w *Webhook) {
	switch {
	case a.Type == "api_key":
		w.setHeaders(map[string]string{a.APIKey.Name: a.APIKey.Value})
	case a.Type == "basic_auth" && (withheld(a.Basic.Password) || placeholder.MatchString(a.Basic.Username)):
		w.switchOff(doUpdate+"--basic-auth USER:PASSWORD", "password of the user %s, which Convoy does not return", a.Basic.Username)
	case a.Type == "basic_auth":
		w.Fields.Auth = &client.Auth{Type: "basic", Username: a.Basic.Username, Password: a.Basic.Password}
	case a.Type == "oauth2":
		a.OAuth2.apply(w)
	case *a != convoyAuthentication{}:
		w.switchOff(doUpdate+"with the authentication that the receiver expects", "authentication without a known type")
	}
}

func (o *convoyOAuth2) apply(w *Webhook) {
	standard := true
	for _, f := range []struct{ name, value, supported string }{
		{"grant_type", o.Grant, "client_credentials"},
		{"authentication_type", o.Method, "shared_secret"},
		{"expiry_time_unit", o.ExpiryUnit, "seconds"},
		{"field_mapping.access_token", o.Mapping.AccessToken, "access_token"},
		{"field_mapping.token_type", o.Mapping.TokenType, "token_type"},
		{"field_mapping.expires_in", o.Mapping.ExpiresIn, "expires_in"},
	} {
		if cmp.Or(f.value, f.supported) != f.supported {
			standard = false
			w.switchOff("get a client for which it is "+f.supported+", and "+doOAuth, "OAuth 2 authentication whose %s is %s", f.name, f.value)
		}
	}
	if !standard {
		return
	}
	if withheld(o.Secret) || withheld(o.ClientID) || o.URL == "" {
		w.switchOff(doOAuth, "OAuth 2 authentication, whose credentials Convoy does not return")
		return
	}
	w.Fields.Auth = &client.Auth{
		Type: "oauth2", TokenURL: o.URL, ClientID: o.ClientID, ClientSecret: o.Secret, Scopes: strings.Fields(o.Scope), CredentialsIn: "body",
	}
	if o.Audience != "" {
		w.Fields.Auth.Parameters = map[string]string{"audience": o.Audience}
	}
}
