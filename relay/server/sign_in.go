package server

import (
	"fmt"
	"net"
	"net/url"
	"strings"

	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/openid"
	"github.com/omnisales/edgerelay/relay/internal/api/sessions"
)

// signInFlags name the OpenID provider at which people sign in to the admin UI.
type signInFlags struct {
	OIDCIssuer           string   `name:"oidc-issuer" placeholder:"URL" help:"OpenID provider at which people sign in to the admin UI. Its redirect URI is --public-url followed by /webhooks/session/oidc/callback."`
	OIDCClientID         string   `name:"oidc-client-id" placeholder:"ID" help:"Client id of edgerelay at the provider."`
	OIDCClientSecret     string   `name:"oidc-client-secret" placeholder:"SECRET" secret:"whole" help:"Client secret. Use the environment variable, or --oidc-client-secret-file."`
	OIDCClientSecretFile string   `name:"oidc-client-secret-file" type:"path" help:"File with the client secret."`
	OIDCRoles            []string `name:"oidc-roles" placeholder:"ROLE[:TENANT]=GROUP" help:"Roles of the provider's groups, such as admin=platform,support:eu=helpdesk. People in none of these groups can't sign in."`
	OIDCGroupsClaim      string   `name:"oidc-groups-claim" default:"groups" help:"Claim with a person's groups, in the ID token or in userinfo."`
	OIDCScopes           []string `name:"oidc-scopes" placeholder:"SCOPE" help:"Scopes to request besides openid. Default: profile, email, and groups if the provider offers it."`
	OIDCCA               string   `name:"oidc-ca" type:"path" help:"CA certificates (PEM) to verify the provider with, instead of the system's."`
}

func (c *Config) signInMistakes() []flagMistake {
	if c.OIDCIssuer == "" {
		hasOthers := c.OIDCClientID+c.OIDCClientSecret+c.OIDCClientSecretFile != "" || len(c.OIDCRoles) > 0
		return []flagMistake{{hasOthers, "--oidc-issuer is required with the other settings of single sign-on"}}
	}

	_, err := access.ParseGrants(c.OIDCRoles)
	return []flagMistake{
		{!validIssuer(c.OIDCIssuer), "--oidc-issuer must be a URL such as https://login.example.com, " +
			"without a password or query; only localhost may use http://"},
		{c.PublicURL == "", "--oidc-issuer needs --public-url, to which the provider sends people back"},
		{c.OIDCClientID == "", "--oidc-issuer needs --oidc-client-id"},
		{len(c.OIDCRoles) == 0, "--oidc-issuer needs --oidc-roles, such as admin=YOUR_GROUP"},
		{err != nil, fmt.Sprint("--oidc-roles: ", err)},
		{c.OIDCGroupsClaim == "", "--oidc-groups-claim must name a claim, such as groups"},
		{c.OIDCClientSecret != "" && c.OIDCClientSecretFile != "",
			"--oidc-client-secret and --oidc-client-secret-file can't be used together; remove one"},
	}
}

func validIssuer(issuer string) bool {
	u, err := url.Parse(issuer)
	if err != nil || u.Host == "" || u.User != nil || u.RawQuery+u.Fragment != "" {
		return false
	}
	return u.Scheme == "https" || u.Scheme == "http" && loopback(net.JoinHostPort(u.Hostname(), "80"))
}

// issuer returns --oidc-issuer in one spelling. Many providers show the address of their configuration instead.
func (f *signInFlags) issuer() string {
	return strings.TrimSuffix(strings.TrimSuffix(f.OIDCIssuer, "/"), "/.well-known/openid-configuration")
}

func (f *signInFlags) grants() access.Grants {
	grants, _ := access.ParseGrants(f.OIDCRoles) // signInMistakes reports the error
	return grants
}

// grantsText identifies --oidc-roles, which can be long.
func (f *signInFlags) grantsText() string {
	if len(f.OIDCRoles) == 0 {
		return notSet
	}
	return "digest " + f.grants().Digest()
}

// openIDProvider returns the provider, or nil if none is set.
func (c *Config) openIDProvider() (*openid.Provider, error) {
	if c.OIDCIssuer == "" {
		return nil, nil
	}

	opt := openid.Options{
		Issuer:       c.issuer(),
		ClientID:     c.OIDCClientID,
		ClientSecret: strings.TrimSpace(c.OIDCClientSecret),
		RedirectURL:  strings.TrimRight(c.PublicURL, "/") + sessions.CallbackPath,
		Scopes:       strings.Fields(strings.Join(c.OIDCScopes, " ")),
		GroupsClaim:  c.OIDCGroupsClaim,
	}

	if c.OIDCClientSecretFile != "" {
		secret, err := userinput.ReadText(c.OIDCClientSecretFile)
		if err != nil {
			return nil, fmt.Errorf("read --oidc-client-secret-file: %w", err)
		}
		opt.ClientSecret = string(secret)
		if opt.ClientSecret == "" || strings.ContainsAny(opt.ClientSecret, "\r\n") {
			return nil, userinput.Mistake("--oidc-client-secret-file must contain the secret on one line")
		}
	}

	if c.OIDCCA != "" {
		pool, err := userinput.ReadPool("--oidc-ca", c.OIDCCA)
		if err != nil {
			return nil, err
		}
		opt.CAs = pool
	}
	return openid.New(opt), nil
}
