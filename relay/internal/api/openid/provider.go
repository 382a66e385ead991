// Package openid identifies people at an OpenID provider, with the authorization code flow and PKCE.
package openid

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
	"golang.org/x/sync/singleflight"
)

// Options describes the provider, and edgerelay as its client.
type Options struct {
	Issuer       string
	ClientID     string
	ClientSecret string // "": a public client
	RedirectURL  string
	Scopes       []string // nil: profile, email, and groups if the provider offers it
	GroupsClaim  string
	CAs          *x509.CertPool // nil: the system's
}

// Provider is an OpenID provider. Its endpoints and keys are read for each sign-in, because sign-ins are rare. So
// nothing else depends on the provider, and nothing is outdated. It is safe for concurrent use.
type Provider struct {
	opt       Options
	client    *http.Client
	discovery singleflight.Group
}

// maxConnections limits the load on the provider, because anyone can start a sign-in.
const maxConnections = 16

const requestTimeout = 15 * time.Second

// New returns a provider without contacting it.
func New(opt Options) *Provider {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig = &tls.Config{RootCAs: opt.CAs}
	transport.DisableKeepAlives = true
	transport.MaxConnsPerHost = maxConnections

	return &Provider{opt: opt, client: &http.Client{Transport: transport, Timeout: requestTimeout}}
}

// Digest returns a secret text that changes with the issuer, the client, its secret and the groups claim.
func (p *Provider) Digest() string {
	settings := []string{p.opt.Issuer, p.opt.ClientID, p.opt.ClientSecret, p.opt.GroupsClaim}
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", settings)))
}

// Attempt has the random values and the choices of one sign-in.
type Attempt struct {
	Nonce    string `json:"nonce"`
	Verifier string `json:"verifier"`
	// OtherAccount means that the person doesn't want the account that is signed in at the provider.
	OtherAccount bool `json:"other_account,omitempty"`
	// ScopeRefused means that the provider has answered invalid_scope, so the scope groups is not added.
	ScopeRefused bool `json:"scope_refused,omitempty"`
}

// NewAttempt returns the values for a new sign-in.
func NewAttempt() Attempt {
	return Attempt{Nonce: oauth2.GenerateVerifier(), Verifier: oauth2.GenerateVerifier()}
}

// ErrUnavailable means that the provider is down, or that --oidc-issuer doesn't name one.
var ErrUnavailable = errors.New("cannot read the provider's configuration; check --oidc-issuer")

// SignInURL returns the provider's page for an attempt.
func (p *Provider) SignInURL(a Attempt, state string) (string, error) {
	remote, err := p.discover()
	if err != nil {
		return "", err
	}

	options := []oauth2.AuthCodeOption{oidc.Nonce(a.Nonce), oauth2.S256ChallengeOption(a.Verifier)}
	if a.OtherAccount {
		options = append(options, oauth2.SetAuthURLParam("prompt", p.otherAccountPrompt()))
	}
	return p.config(remote, a).AuthCodeURL(state, options...), nil
}

// otherAccountPrompt returns the parameter prompt with which a person can change the account. Google doesn't have
// login, and some other providers refuse select_account.
func (p *Provider) otherAccountPrompt() string {
	if p.isIssuer("https://accounts.google.com") {
		return "select_account"
	}
	return "login"
}

// Identify redeems the code of an attempt, and returns who has signed in. issuer is the parameter iss that came with
// the code, or "". Errors contain no secret.
func (p *Provider) Identify(a Attempt, code, issuer string) (Identity, error) {
	if issuer != "" && !p.isIssuer(issuer) {
		return Identity{}, errors.New("the code comes from another issuer than --oidc-issuer")
	}
	remote, err := p.discover()
	if err != nil {
		return Identity{}, err
	}

	tokens, err := p.config(remote, a).Exchange(p.context(), code, oauth2.VerifierOption(a.Verifier))
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok { // its text may repeat the secret
		return Identity{}, fmt.Errorf("the provider refused the code with status %d %.40q; if that happens again, "+
			"check --oidc-client-id and the client secret", refusal.Response.StatusCode, refusal.ErrorCode)
	}
	if err != nil {
		return Identity{}, fmt.Errorf("redeem the code: %w", err)
	}

	found, err := p.verify(remote, tokens, a)
	if err != nil {
		return Identity{}, fmt.Errorf("the ID token is invalid: %w", err)
	}

	hasGroups := len(found.groups(p.opt.GroupsClaim)) > 0
	if remote.UserInfoEndpoint() != "" && (!hasGroups || found.text("email") == "") {
		if err := p.addUserInfo(remote, tokens, found); err != nil && !hasGroups {
			return Identity{}, fmt.Errorf("the ID token has no groups, and userinfo failed: %w", err)
		}
	}
	return found.identity(p.opt.GroupsClaim), nil
}

// verify returns the claims of the ID token. The library checks the signature, issuer, audience and expiry.
func (p *Provider) verify(remote *oidc.Provider, tokens *oauth2.Token, a Attempt) (claims, error) {
	text, _ := tokens.Extra("id_token").(string)
	token, err := remote.Verifier(&oidc.Config{ClientID: p.opt.ClientID}).Verify(p.context(), text)
	if err != nil {
		return nil, err
	}

	var found claims
	if err := token.Claims(&found); err != nil {
		return nil, err
	}

	switch party := found.text("azp"); {
	case token.Nonce != a.Nonce:
		return nil, errors.New("its nonce belongs to another sign-in")
	case party != "" && party != p.opt.ClientID:
		return nil, errors.New("it was issued to another client")
	case found.text("sub") == "":
		return nil, errors.New("it has no subject")
	}
	return found, nil
}

func (p *Provider) addUserInfo(remote *oidc.Provider, tokens *oauth2.Token, found claims) error {
	info, err := remote.UserInfo(p.context(), oauth2.StaticTokenSource(tokens))
	if err != nil {
		return errors.New(strings.ReplaceAll(err.Error(), tokens.AccessToken, "***"))
	}
	if info.Subject != found.text("sub") {
		return errors.New("it describes another subject")
	}

	var more claims
	if err := info.Claims(&more); err != nil {
		return err
	}
	if len(found.groups(p.opt.GroupsClaim)) > 0 {
		delete(more, p.opt.GroupsClaim)
	}
	found.add(more)
	return nil
}

func (p *Provider) discover() (*oidc.Provider, error) {
	remote, err, _ := p.discovery.Do("", func() (any, error) {
		remote, err := oidc.NewProvider(p.context(), p.opt.Issuer)
		if other, ok := errors.AsType[*oidc.IssuerMismatchError](err); ok && p.isIssuer(other.Discovered) {
			return oidc.NewProvider(p.context(), other.Discovered)
		}
		return remote, err
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return remote.(*oidc.Provider), nil
}

// isIssuer ignores a slash at the end, which some providers have and others don't.
func (p *Provider) isIssuer(url string) bool {
	return strings.TrimSuffix(url, "/") == strings.TrimSuffix(p.opt.Issuer, "/")
}

func (p *Provider) context() context.Context {
	return oidc.ClientContext(context.Background(), p.client)
}

func (p *Provider) config(remote *oidc.Provider, a Attempt) *oauth2.Config {
	endpoint := remote.Endpoint()
	if p.opt.ClientSecret == "" {
		endpoint.AuthStyle = oauth2.AuthStyleInParams
	}

	return &oauth2.Config{
		ClientID: p.opt.ClientID, ClientSecret: p.opt.ClientSecret, RedirectURL: p.opt.RedirectURL,
		Endpoint: endpoint, Scopes: p.scopes(remote, a),
	}
}

func (p *Provider) scopes(remote *oidc.Provider, a Attempt) []string {
	if slices.Contains(p.opt.Scopes, oidc.ScopeOpenID) {
		return p.opt.Scopes
	}
	if len(p.opt.Scopes) > 0 {
		return append([]string{oidc.ScopeOpenID}, p.opt.Scopes...)
	}

	// Some providers send groups only with this scope, and others refuse a scope that they don't know.
	var offered struct {
		Scopes []string `json:"scopes_supported"`
	}
	scopes := []string{oidc.ScopeOpenID, "profile", "email"}
	if !a.ScopeRefused && remote.Claims(&offered) == nil && slices.Contains(offered.Scopes, "groups") {
		scopes = append(scopes, "groups")
	}
	return scopes
}
