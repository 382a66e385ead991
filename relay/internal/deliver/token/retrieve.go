package token

import (
	"encoding/base64"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"

	"github.com/omnisales/edgerelay/relay/destination"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

// newRequest returns the token request of a client (RFC 6749, 4.4.2).
func newRequest(endpoint *destination.Target, c settings, parameters url.Values) wire.Request {
	form := url.Values{"grant_type": {"client_credentials"}}
	maps.Copy(form, parameters)
	if c.scopes != "" {
		form.Set("scope", c.scopes)
	}
	header := "Host: " + endpoint.HostHeader + "\r\nUser-Agent: " + c.userAgent +
		"\r\nAccept: application/json\r\nContent-Type: application/x-www-form-urlencoded\r\n"
	if c.inBody {
		form.Set("client_id", c.id)
		form.Set("client_secret", c.secret)
	} else {
		header += "Authorization: Basic " + c.basic() + "\r\n"
	}
	return wire.Request{
		Target:      endpoint,
		HeaderLines: []byte(header),
		Body:        []byte(form.Encode()),
		Timeout:     requestTimeout,
		WaitForBody: true,
	}
}

// basic returns the client's credentials for Basic authentication (RFC 6749, 2.3.1).
func (c settings) basic() string {
	return base64.StdEncoding.EncodeToString([]byte(url.QueryEscape(c.id) + ":" + url.QueryEscape(c.secret)))
}

// checkURL ends the errors for answers that don't look like those of a token endpoint.
const checkURL = ": check that auth.token_url is the provider's token endpoint"

// retrieve requests a token. If there is none, reason says why, without secrets, and retryAfter has the header with
// which the provider has asked to wait. relay.ErrorClass reads the start of the reason.
func (s *Source) retrieve() (a answer, reason, retryAfter string) {
	var resp wire.Response
	if err := s.cache.send(&s.request, &resp); err != nil && err.Code == wire.CodeTimeout {
		return a, tooSlow, ""
	} else if err != nil {
		return a, "failed: " + err.String(), ""
	}
	if resp.Status == http.StatusTooManyRequests || resp.Status == http.StatusServiceUnavailable {
		retryAfter = resp.RetryAfter
	}
	a = parseAnswer(resp.Body)
	answered := fmt.Sprintf("answered %d", resp.Status)
	switch {
	case resp.Status >= 300 && resp.Status < 400:
		reason = answered + ": redirects are not followed, set auth.token_url to where it should go"
	case resp.Status >= 400 && a.html:
		reason = answered + " with an HTML page"
	case resp.Status >= 400, a.code != "": // the message of a success may have a token under another name
		reason = answered + s.quote(a)
	case resp.Truncated && !a.html:
		reason = fmt.Sprintf("failed: protocol: the answer is incomplete or longer than %d bytes", wire.MaxBody)
	default:
		reason = a.defect
	}
	return a, reason, retryAfter
}

// quote returns the provider's error code and description. It leaves out each of them if it repeats a secret.
func (s *Source) quote(a answer) (text string) {
	c := s.settings
	shown := func(part string) bool {
		for _, secret := range []string{c.secret, url.QueryEscape(c.secret), c.basic(), a.token} {
			if secret != "" && strings.Contains(part, secret) {
				return false
			}
		}
		return part != ""
	}
	if shown(a.code) {
		text = " " + a.code
	}
	if shown(a.description) {
		text += ": " + a.description
	}
	return destination.Masker{}.With(append(destination.MaskedParts(c.url), c.secret)...).Text(text)
}

// maxShownURL limits the token URL in an error, in bytes.
const maxShownURL = 100

// tooSlow is the reason of a timeout.
const tooSlow = "did not answer in time"

// newError returns an error that names the token URL.
func (s *Source) newError(reason string) *wire.Error {
	shown := destination.MaskURL(s.settings.url)
	if len(shown) > maxShownURL {
		shown = shown[:maxShownURL] + "..."
	}
	return &wire.Error{Code: wire.CodeToken, Detail: shown + " " + wire.NewError(wire.CodeToken, reason).Detail}
}
