package api

import (
	"cmp"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
)

const sessionCookie = "edgerelay_session"

// sessionRoutes are used by the admin UI only. Programs send their key instead.
var sessionRoutes = []route{
	{method: "GET", path: "/webhooks/session", handler: (*request).showSession, role: everyone, customer: true, allowStale: true}, // allowStale, because the cluster page must work without a metadata lease
	{method: "POST", path: "/webhooks/session", handler: (*request).signIn, public: true, body: smallBody, types: asJSON, keyIsEventID: true},
	{method: "DELETE", path: "/webhooks/session", handler: (*request).signOut, role: everyone},
}

// sessionJSON tells a page of the admin UI its permissions, and the token that changes need.
type sessionJSON struct {
	Open     bool        `json:"open"` // requests need no key
	Role     relay.Role  `json:"role"`
	Store    string      `json:"store"`
	Customer string      `json:"customer,omitempty"`
	Portal   *portalJSON `json:"portal,omitempty"` // for customers
	// HeaderPrefix is for customers, who can't read the settings.
	HeaderPrefix string `json:"header_prefix,omitempty"`
	Token        string `json:"token"` // for X-CSRF-Token
}

func (r *request) showSession() error {
	s := sessionJSON{Open: r.opt.Authenticator.IsOpen(), Role: r.principal.Role, Store: r.principal.Store.Name}
	if s.Customer = r.principal.Customer; s.Customer != "" {
		settings := r.opt.Directory.SettingsOf(r.store)
		s.Portal, s.HeaderPrefix = newPortalJSON(settings), cmp.Or(settings.HeaderPrefix, relay.DefaultHeaderPrefix)
	}
	if !s.Open {
		s.Token = access.SessionToken(string(r.Request.Header.Cookie(sessionCookie)))
	}
	return r.succeed(200, s)
}

func (r *request) signIn() error {
	key := ""
	if err := r.readFields(onlyText("key", &key, 1024)); err != nil {
		return err
	}
	if r.opt.Authenticator.IsOpen() {
		return relay.Invalid("", "no API key is needed yet, because none has been created")
	}
	session, err := r.opt.Authenticator.SignIn(r.opt.Random, key, r.opt.Now().Unix())
	if err != nil {
		return err
	}
	r.setSession(session, access.SessionSeconds)
	return r.succeed(200, map[string]string{"token": access.SessionToken(session)})
}

func (r *request) signOut() error {
	r.setSession("", -1)
	return r.succeed(200, struct{}{})
}

// setSession sets the session cookie, which scripts cannot read. The Origin header reveals whether the browser uses
// HTTPS, also behind a proxy that terminates TLS.
func (r *request) setSession(session string, seconds int) {
	var c fasthttp.Cookie
	c.SetKey(sessionCookie)
	c.SetValue(session)
	c.SetPath("/")
	c.SetHTTPOnly(true)
	c.SetSameSite(fasthttp.CookieSameSiteStrictMode)
	c.SetSecure(strings.HasPrefix(string(r.Request.Header.Peek("Origin")), "https:"))
	if seconds > 0 {
		c.SetMaxAge(seconds)
	} else {
		c.SetExpire(fasthttp.CookieExpireDelete)
	}
	r.Response.Header.SetCookie(&c)
}
