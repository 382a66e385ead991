package api

import (
	"cmp"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
)

// sessionHandler serves the sessions of the admin UI and the portal.
type sessionHandler struct{ *request }

const sessionCookie = "edgerelay_session"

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

func (h sessionHandler) get() error {
	s := sessionJSON{Open: h.opt.Authenticator.IsOpen(), Role: h.principal.Role, Store: h.principal.Tenant.Name}
	if s.Customer = h.principal.Customer; s.Customer != "" {
		settings := h.opt.KeyStore.SettingsOf(h.tenant)
		s.Portal, s.HeaderPrefix = newPortalJSON(settings), cmp.Or(settings.HeaderPrefix, relay.DefaultHeaderPrefix)
	}
	if !s.Open {
		s.Token = access.SessionToken(string(h.Request.Header.Cookie(sessionCookie)))
	}
	return h.succeed(200, s)
}

func (h sessionHandler) signIn() error {
	key := ""
	if err := h.readFields(onlyText("key", &key, 1024)); err != nil {
		return err
	}
	if h.opt.Authenticator.IsOpen() {
		return relay.Invalid("", "no API key is needed yet, because none has been created")
	}
	session, err := h.opt.Authenticator.SignIn(h.opt.Random, key, h.opt.Now().Unix())
	if err != nil {
		return err
	}
	h.setCookie(session, access.SessionSeconds)
	return h.succeed(200, map[string]string{"token": access.SessionToken(session)})
}

func (h sessionHandler) signOut() error {
	h.setCookie("", -1)
	if h.basePath != "" { // the session may be older than the base path
		h.Response.Header.Add("Set-Cookie", sessionCookie+"=; Max-Age=0; Path=/")
	}
	return h.succeed(200, struct{}{})
}

// setCookie sets the session cookie, which scripts cannot read. The Origin header reveals whether the browser uses
// HTTPS, also behind a proxy that terminates TLS.
func (h sessionHandler) setCookie(session string, seconds int) {
	var c fasthttp.Cookie
	c.SetKey(sessionCookie)
	c.SetValue(session)
	c.SetPath(h.basePath + "/")
	c.SetHTTPOnly(true)
	c.SetSameSite(fasthttp.CookieSameSiteStrictMode)
	c.SetSecure(strings.HasPrefix(string(h.Request.Header.Peek("Origin")), "https:"))
	if seconds > 0 {
		c.SetMaxAge(seconds)
	} else {
		c.SetExpire(fasthttp.CookieExpireDelete)
	}
	h.Response.Header.SetCookie(&c)
}
