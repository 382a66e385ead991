package sessions

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/openid"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// A sign-in at the provider begins at StartPath, and the provider sends the browser back to CallbackPath.
const (
	StartPath    = "/webhooks/session/oidc"
	CallbackPath = StartPath + "/callback"
)

// pendingSignIn is the content of the parameter state. It is a ticket, so any node can finish the sign-in. The ticket
// opens only with the random value in browserCookie, which all tabs of a browser share.
type pendingSignIn struct {
	openid.Attempt
	Page string `json:"page"`
}

const (
	browserCookie  = "edgerelay_sign_in"
	pendingPurpose = "edgerelay sign-in\x00"
	pendingSeconds = 15 * 60
	homePage       = "/webhooks/overview"
	invalidScope   = "invalid_scope" // an error code of RFC 6749
)

var (
	browserPattern = regexp.MustCompile(`^[0-9a-f]{32}$`)
	// pagePattern limits the length, because providers limit that of the state.
	pagePattern = regexp.MustCompile(`^/webhooks([/?#][!-~]{0,1000})?$`)

	errNoProvider = relay.NotFound("single sign-on is not set up; start the nodes with --oidc-issuer")
	errState      = errors.New("the state is wrong or has expired, or the sign-in began in another browser")
	errDenied     = errors.New("the provider refused the sign-in")
)

type methodsJSON struct {
	OIDC bool `json:"oidc"`
	// OIDCURL begins with the public URL, because the cookie must be set for the host of the callback.
	OIDCURL string `json:"oidc_url,omitempty"`
}

// Methods serves GET /webhooks/session/methods.
func (h Handler) Methods() error {
	if h.Provider == nil {
		return h.Succeed(200, methodsJSON{})
	}
	return h.Succeed(200, methodsJSON{OIDC: true, OIDCURL: h.BaseURL() + StartPath})
}

// Start serves GET /webhooks/session/oidc. It sends the browser to the provider.
func (h Handler) Start() error {
	if h.Provider == nil {
		return errNoProvider
	}

	pending := pendingSignIn{Attempt: openid.NewAttempt(), Page: ownPage(h.parameter("page"))}
	pending.OtherAccount = h.parameter("prompt") == "login"
	return h.sendToProvider(pending)
}

func (h Handler) sendToProvider(pending pendingSignIn) error {
	browser := string(h.Header().Cookie(browserCookie))
	if !browserPattern.MatchString(browser) {
		browser = hex.EncodeToString(web.RandomBytes(h.Node.Random, 16))
	}

	content, err := web.AppendJSON(nil, pending)
	if err != nil {
		return err
	}
	expiresAt := h.Node.Now().Unix() + pendingSeconds
	state, err := h.Node.Keyring.SealTicket(h.Node.Random, pendingPurpose+browser, content, expiresAt)
	if err != nil {
		return err
	}

	address, err := h.Provider.SignInURL(pending.Attempt, state)
	if err != nil {
		return h.showRefusal(pending.Page, err)
	}

	c := newCookie(browserCookie, browser, h.BasePath+StartPath, pendingSeconds, h.Node.PublicURL)
	c.SetSameSite(fasthttp.CookieSameSiteLaxMode) // the browser comes back from another site
	h.Response.Header.SetCookie(c)
	return h.redirect(address)
}

// Callback serves GET /webhooks/session/oidc/callback. It starts the session, and opens the page that was asked for.
func (h Handler) Callback() error {
	if h.Provider == nil {
		return errNoProvider
	}

	var pending pendingSignIn
	purpose := pendingPurpose + string(h.Header().Cookie(browserCookie))
	ticket, ok := h.Node.Keyring.OpenTicket(h.parameter("state"), purpose, h.Node.Now().Unix())
	if !ok || json.Unmarshal(ticket.Content, &pending) != nil {
		return h.showRefusal(homePage, errState)
	}

	// Keycloak offers the scopes of all its clients, but refuses those that are not assigned to this one.
	if h.parameter("error") == invalidScope && !pending.ScopeRefused {
		pending.ScopeRefused = true
		return h.sendToProvider(pending)
	}

	if err := h.signInPerson(pending.Attempt); err != nil {
		return h.showRefusal(pending.Page, err)
	}
	return h.redirect(h.BaseURL() + pending.Page)
}

func (h Handler) signInPerson(attempt openid.Attempt) error {
	if code := h.parameter("error"); code != "" {
		err := fmt.Errorf("%w: %.40q %.200q", errDenied, code, h.parameter("error_description"))
		if code == invalidScope {
			return fmt.Errorf("%w; set --oidc-scopes to scopes that the provider allows for this client", err)
		}
		return err
	}

	who, err := h.Provider.Identify(attempt, h.parameter("code"), h.parameter("iss"))
	if err != nil {
		return err
	}

	session, principal, err := h.Authenticator.SignInPerson(h.Node.Random, who.Person, h.Node.Now().Unix())
	h.Principal = principal
	if err != nil {
		return fmt.Errorf("%w; %s", err, who.GroupsNote)
	}

	roles, err := json.Marshal(principal.Roles)
	if err != nil {
		return err
	}
	return h.begin(session, h.Node.PublicURL, detail("subject", who.Subject), detail("roles", string(roles)))
}

// showRefusal records a refused sign-in, and opens the sign-in form. The form gets only the kind of the reason, so that
// strangers learn nothing about the provider, and a link can't put text on the page.
func (h Handler) showRefusal(page string, reason error) error {
	h.recordRefusal(reason)

	kind := "failed"
	switch {
	case errors.Is(reason, errState):
		kind = "expired"
	case errors.Is(reason, errDenied):
		kind = "denied"
	case errors.Is(reason, openid.ErrUnavailable):
		kind = "unavailable"
	case errors.Is(reason, access.ErrNoRole):
		kind = "no_role"
	}

	page, _, _ = strings.Cut(page, "#")
	return h.redirect(h.BaseURL() + page + "#sign-in=" + kind)
}

// ownPage returns the address of a page of the admin UI unchanged, and homePage for anything else.
func ownPage(address string) string {
	u, err := url.Parse(address)
	if err != nil || !pagePattern.MatchString(address) {
		return homePage
	}

	path := u.Path + "/"
	mayLeaveUI := strings.Contains(path, "/../") || strings.Contains(path, "/./") || strings.Contains(path, "//") ||
		strings.Contains(path, `\`) || strings.HasPrefix(path, "/webhooks/session/")
	if mayLeaveUI {
		return homePage
	}
	return address
}

func (h Handler) parameter(name string) string { return string(h.QueryArgs().Peek(name)) }

func (h Handler) redirect(address string) error {
	h.Response.Header.Set("Location", address)
	h.SetStatusCode(fasthttp.StatusFound)
	return nil
}
