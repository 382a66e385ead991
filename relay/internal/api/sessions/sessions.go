// Package sessions signs people in to the admin UI, and out of it.
package sessions

import (
	"cmp"
	"context"
	"log/slog"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/openid"
	"github.com/omnisales/edgerelay/relay/internal/api/portal"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/ratelimit"
)

// Service has what the handlers need besides the request.
type Service struct {
	Authenticator *access.Authenticator
	Provider      *openid.Provider // nil: people sign in with keys only
	Meta          Writer
	Logger        *slog.Logger
	BasePath      string // of the public URL, such as /hooks, or ""

	signIns ratelimit.ByOwner
	// Strangers have their own limit, so that they can't hide the refusals of people whom the provider knows.
	anonymousRefusals, knownRefusals refusalLimit
}

// Writer ends sessions. metadata.Changes implements it.
type Writer interface {
	EndSession(ctx context.Context, id, expiredBelow string) error
}

// Handler serves the sessions of the admin UI and the portal.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

// sessionJSON tells a page of the admin UI its permissions, and the token that changes need.
type sessionJSON struct {
	Open     bool         `json:"open"` // requests need no key
	Role     relay.Role   `json:"role"`
	Tenant   string       `json:"store"`
	Customer string       `json:"customer,omitempty"`
	Portal   *portal.JSON `json:"portal,omitempty"` // for customers
	// HeaderPrefix is for customers, who can't read the settings.
	HeaderPrefix string `json:"header_prefix,omitempty"`
	Token        string `json:"token"` // for X-CSRF-Token

	Name string `json:"name,omitempty"` // of the person or key
	// Roles and Tenants are for people. Tenants has the names for the tenant switch.
	Roles   access.TenantRoles `json:"roles,omitempty"`
	Tenants []string           `json:"tenants,omitempty"`
}

// maxOfferedTenants limits the tenant switch of a person who has a role in every tenant.
const maxOfferedTenants = 1000

// Get serves GET /webhooks/session.
func (h Handler) Get() error {
	s := sessionJSON{Open: h.Authenticator.IsOpen(), Role: h.Principal.Role, Tenant: h.Principal.Tenant.Name}
	s.Customer = h.Principal.Customer
	if s.Customer != "" {
		settings := h.Node.KeyStore.SettingsOf(h.Tenant)
		s.Portal, s.HeaderPrefix = portal.NewJSON(settings), cmp.Or(settings.HeaderPrefix, relay.DefaultHeaderPrefix)
	} else {
		s.Name = h.Principal.Name
		s.Roles = h.Principal.Roles
		s.Tenants = h.Node.KeyStore.TenantsWith(s.Roles, maxOfferedTenants)
	}

	if !s.Open {
		s.Token = access.SessionToken(string(h.Header().Cookie(web.SessionCookie)))
	}
	return h.Succeed(200, s)
}

// SignIn serves POST /webhooks/session.
func (h Handler) SignIn() error {
	key := ""
	if err := h.ReadFields(decode.OnlyText("key", &key, 1024)); err != nil {
		return err
	}
	if h.Authenticator.IsOpen() {
		return relay.Invalid("", "no API key is needed yet, because none has been created")
	}

	session, principal, err := h.Authenticator.SignIn(h.Node.Random, key, h.Node.Now().Unix())
	h.Principal = principal
	if err == nil {
		err = h.begin(session, h.origin(), detail("role", string(principal.Role)))
	}
	if err != nil {
		h.recordRefusal(err)
		return err
	}
	return h.Succeed(200, map[string]string{"token": access.SessionToken(session)})
}

// signInRate limits the sign-ins of each key or person on a node, because each is a write to the metadata group.
var signInRate = relay.RateLimit{PerSecond: 1, Burst: 100}

// begin records the sign-in of the request's principal, and gives the browser its session.
func (h Handler) begin(session, origin string, details ...relay.Change) error {
	wait := h.signIns.Take(relay.Owner{Customer: h.Principal.Actor}, signInRate, h.Node.Now())
	if wait > 0 {
		return relay.Overloaded(1, "you have signed in too often")
	}

	h.record("session.sign_in", details...)
	h.Response.Header.SetCookie(newCookie(web.SessionCookie, session, h.BasePath+"/", access.SessionSeconds, origin))
	return nil
}

// clockMargin is how long an ended session is remembered after its expiry, for nodes whose clocks are behind.
const clockMargin = 24 * time.Hour

// SignOut serves DELETE /webhooks/session.
func (h Handler) SignOut() error {
	if h.Principal.Session != "" {
		expiredBelow := access.FirstTicketID(h.Node.Now().Add(-clockMargin).Unix())
		err := h.Meta.EndSession(h.audited("session.sign_out"), h.Principal.Session, expiredBelow)
		if err != nil {
			return err
		}
	}

	h.Response.Header.SetCookie(newCookie(web.SessionCookie, "", h.BasePath+"/", 0, h.origin()))
	if h.BasePath != "" { // the session may be older than the base path
		h.Response.Header.Add("Set-Cookie", web.SessionCookie+"=; Max-Age=0; Path=/")
	}
	return h.Succeed(200, struct{}{})
}

func (h Handler) origin() string { return string(h.Header().Peek("Origin")) }

// newCookie returns a cookie that scripts cannot read. With 0 seconds, it deletes the cookie. origin reveals whether
// the browser uses HTTPS, also behind a proxy that terminates TLS.
func newCookie(name, value, path string, seconds int, origin string) *fasthttp.Cookie {
	c := &fasthttp.Cookie{}
	c.SetKey(name)
	c.SetValue(value)
	c.SetPath(path)
	c.SetHTTPOnly(true)
	c.SetSameSite(fasthttp.CookieSameSiteStrictMode)
	c.SetSecure(strings.HasPrefix(strings.ToLower(origin), "https:"))

	if seconds > 0 {
		c.SetMaxAge(seconds)
	} else {
		c.SetExpire(fasthttp.CookieExpireDelete)
	}
	return c
}
