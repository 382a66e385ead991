package token

import (
	"encoding/base64"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// newRequest returns a token request (RFC 6749, 4.4.2 and 6; RFC 7523, 2). assertion and refreshToken are "" if the
// settings don't need them.
func (s *Source) newRequest(assertion, refreshToken string, encoding basicEncoding) *wire.Request {
	c := &s.settings
	form := maps.Clone(s.parameters)
	if c.scopes != "" {
		form.Set("scope", c.scopes)
	}

	switch c.grant {
	case relay.GrantJWTBearer:
		form.Set("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer")
		form.Set("assertion", assertion)
	case relay.GrantRefreshToken:
		form.Set("grant_type", "refresh_token")
		form.Set("refresh_token", refreshToken)
	default:
		form.Set("grant_type", "client_credentials")
	}

	header := "Accept: application/json\r\n"
	switch {
	case c.Client != "" && c.inBody:
		form.Set("client_id", c.id)
		form.Set("client_secret", c.Client)
	case c.Client != "":
		header += "Authorization: Basic " + c.basic(encoding) + "\r\n"
	case c.id != "" && (c.grant != relay.GrantJWTBearer || c.inBody):
		form.Set("client_id", c.id)
	}
	if assertion != "" && c.grant != relay.GrantJWTBearer {
		form.Set("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer")
		form.Set("client_assertion", assertion)
	}
	return s.formRequest(form, header)
}

// formRequest returns a request that posts a form to the provider, with further header lines.
func (s *Source) formRequest(form url.Values, lines string) *wire.Request {
	header := "Host: " + s.endpoint.HostHeader + "\r\nUser-Agent: " + s.settings.userAgent +
		"\r\nContent-Type: application/x-www-form-urlencoded\r\n" + lines

	return &wire.Request{
		Target:      s.endpoint,
		Scope:       s.settings.scope,
		Credentials: s.tls,
		HeaderLines: []byte(header),
		Body:        []byte(form.Encode()),
		Timeout:     requestTimeout,
		WaitForBody: true,
		BodyLimit:   wire.MaxText,
	}
}

// basicEncoding says how the client's id and secret are written for Basic authentication.
type basicEncoding int

const (
	percentEncoded basicEncoding = iota // as RFC 6749, 2.3.1 demands
	verbatim                            // for the many providers that don't decode them
)

func (e basicEncoding) other() basicEncoding {
	if e == verbatim {
		return percentEncoded
	}
	return verbatim
}

// basic returns the client's credentials for Basic authentication.
func (c settings) basic(encoding basicEncoding) string {
	both := c.id + ":" + c.Client
	if encoding == percentEncoded {
		both = url.QueryEscape(c.id) + ":" + url.QueryEscape(c.Client)
	}
	return base64.StdEncoding.EncodeToString([]byte(both))
}

// mayRefuseEncoding reports whether the basicEncoding may have caused a refusal.
func (c settings) mayRefuseEncoding(status int, a answer) bool {
	refused := status == http.StatusUnauthorized || a.code == "invalid_client" || a.code == "unauthorized_client"
	inHeader := c.Client != "" && !c.inBody

	// A provider that has judged the grant has accepted the client, and must not get a refresh token twice.
	return refused && inHeader && !a.refusesGrant() && a.token == "" && c.basic(verbatim) != c.basic(percentEncoded)
}

// checkURL ends the errors for answers that don't look like those of a token endpoint.
const checkURL = ": check that auth.token_url is the provider's token endpoint"

// accessToken is a token with its times. They are zero if it doesn't expire.
type accessToken struct {
	value            string // "": none
	renewAt, expires time.Time
}

func (t accessToken) validAt(now time.Time) bool {
	return t.value != "" && (t.expires.IsZero() || now.Before(t.expires))
}

// dueAt reports whether a new token should be requested.
func (t accessToken) dueAt(now time.Time) bool {
	return !t.validAt(now) || !t.expires.IsZero() && !now.Before(t.renewAt)
}

// result is how a token request has ended.
type result struct {
	token accessToken
	// failure says why there is no token, without secrets. Source.newError completes it.
	failure       *relay.AttemptError
	retryAfter    string // the header with which the provider has asked to wait
	refreshToken  string // a new one; it can come without a usable access token
	grantRefused  bool
	otherEncoding bool // the request may succeed with the other basicEncoding
}

// notAsked returns the result of a request that could not be made for a reason.
func notAsked(reason string) result {
	return result{failure: &relay.AttemptError{Detail: "was not asked, because " + reason}}
}

// ask sends a request to the provider. The result has a failure only if there is no response.
func (s *Source) ask(req *wire.Request) (resp *wire.Response, r result) {
	resp = new(wire.Response)
	err := s.cache.send(req, resp)

	switch {
	case err != nil && err.Code == relay.AttemptTimeout:
		r.failure = tooSlow
	case err != nil:
		r.failure = requestFailed(*err)
	case resp.Status == http.StatusTooManyRequests, resp.Status == http.StatusServiceUnavailable:
		r.retryAfter = resp.RetryAfter
	}
	return resp, r
}

// retrieve requests a token from the provider. refreshToken is "" for other grants. If the provider refuses the client,
// it tries the other basicEncoding, and keeps that if it works. Both requests together have the requestTimeout.
func (s *Source) retrieve(refreshToken string) result {
	s.mu.Lock()
	encoding := s.encoding
	s.mu.Unlock()

	deadline := time.Now().Add(requestTimeout)
	r := s.retrieveWith(refreshToken, encoding, deadline)
	if !r.otherEncoding {
		return r
	}

	r = s.retrieveWith(refreshToken, encoding.other(), deadline)
	if r.failure == nil {
		s.mu.Lock()
		s.encoding = encoding.other()
		s.mu.Unlock()
	}
	return r
}

// retrieveWith makes one token request.
func (s *Source) retrieveWith(refreshToken string, encoding basicEncoding, deadline time.Time) result {
	began := time.Now()
	assertion, err := s.settings.assertion(began)
	if err != nil {
		return notAsked("auth.jwt can't be signed: " + err.Error())
	}

	req := s.newRequest(assertion, refreshToken, encoding)
	req.Timeout = time.Until(deadline)
	resp, r := s.ask(req)
	if r.failure != nil {
		return r
	}

	body, unreadable := resp.Text()
	a := parseAnswer([]byte(body))
	answered := func(detail string) *relay.AttemptError {
		return &relay.AttemptError{Reason: relay.TokenAnswered, Status: resp.Status, Detail: detail}
	}

	hint := ""
	r.otherEncoding = s.settings.mayRefuseEncoding(resp.Status, a)
	if r.otherEncoding {
		hint = " (if id and secret are right, set auth.credentials_in to body)"
	}

	switch {
	case resp.Status >= 300 && resp.Status < 400:
		r.failure = answered(": redirects are not followed, set auth.token_url to where it should go")
	case resp.Status >= 400 && a.html:
		r.failure = answered(" with an HTML page" + hint)
	case resp.Status >= 400, a.code != "": // the message of a success may have a token under another name
		r.failure = answered(s.quote(a, hint, assertion, refreshToken))
		r.grantRefused = !relay.HTTPFault(resp.Status) && a.refusesGrant()
	case unreadable != nil:
		r.failure = requestFailed(relay.AttemptError{Code: relay.AttemptProtocol, Detail: unreadable.Error()})
	default:
		if a.defect != "" {
			r.failure = &relay.AttemptError{Detail: a.defect}
		}
		r.refreshToken = a.refreshToken
	}
	if r.failure != nil {
		return r
	}

	r.token.value = a.token
	if lifetime := s.lifetime(a); lifetime > 0 {
		r.token.renewAt = began.Add(lifetime / 10 * 9)
		r.token.expires = time.Now().Add(lifetime)
	}
	return r
}

// lifetime returns how long the token of an answer is used, or 0 if there is no limit.
//
// With expires_in 0, some providers mean the token's last second, and others that it never expires. So such a token is
// used for as long as the provider has been giving that answer, which soon makes requests to the latter rare.
func (s *Source) lifetime(a answer) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()

	if !a.noTimeLeft {
		s.noTimeLeftSince = time.Time{}
		return a.lifetime
	}
	if s.noTimeLeftSince.IsZero() {
		s.noTimeLeftSince = time.Now()
	}
	return min(max(time.Since(s.noTimeLeftSince), time.Second), time.Hour)
}

// quote returns the provider's error code and description. It leaves out each of them if it repeats a secret. sent has
// the secrets of the request that are not in the settings. The hint comes before the description, which may be cut.
func (s *Source) quote(a answer, hint string, sent ...string) (text string) {
	c := s.settings
	secrets := append(sent, a.token, a.refreshToken)
	if c.Client != "" {
		secrets = append(secrets, c.Client, url.QueryEscape(c.Client), c.basic(percentEncoded), c.basic(verbatim))
	}

	shown := func(part string) bool {
		repeated := func(secret string) bool { return secret != "" && strings.Contains(part, secret) }
		return part != "" && !slices.ContainsFunc(secrets, repeated)
	}
	if shown(a.code) {
		text = " " + a.code
	}
	text += hint
	if shown(a.description) {
		text += ": " + a.description
	}
	return destination.Masker{}.With(append(destination.MaskedParts(c.url), secrets...)...).Text(text)
}

// maxShownURL limits the token URL in an error, in bytes.
const maxShownURL = 100

var tooSlow = &relay.AttemptError{Reason: relay.TokenTimedOut}

// requestFailed returns the failure of a token request that got no usable response.
func requestFailed(cause relay.AttemptError) *relay.AttemptError {
	advice := cause.Advice
	cause.Advice = ""
	return &relay.AttemptError{Reason: relay.TokenRequestFailed, Cause: &cause, Advice: advice}
}

// newError returns an error that names the token URL.
func (s *Source) newError(failure *relay.AttemptError) *relay.AttemptError {
	shown := destination.MaskURL(s.settings.url)
	if len(shown) > maxShownURL {
		shown = shown[:maxShownURL] + "..."
	}

	e := wire.Shorten(*failure)
	e.Code = relay.AttemptToken
	e.TokenURL = shown
	return e
}
