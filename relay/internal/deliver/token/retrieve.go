package token

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"
	"golang.org/x/oauth2"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/destination"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

// maxShownURL limits the token URL in an error, in bytes.
const maxShownURL = 100

// newError returns an error that names the token URL.
func (s *Source) newError(reason string) *wire.Error {
	shown := destination.MaskURL(s.config.TokenURL)
	if len(shown) > maxShownURL {
		shown = shown[:maxShownURL] + "..."
	}
	return &wire.Error{Code: wire.CodeToken, Detail: shown + " " + wire.NewError(wire.CodeToken, reason).Detail}
}

// retrieve requests a token. The error never contains a secret.
func (s *Source) retrieve(deadline time.Time) (*oauth2.Token, *wire.Error) {
	t := &transport{source: s, deadline: deadline}
	client := &http.Client{Transport: t, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	fresh, err := s.config.Token(context.WithValue(context.Background(), oauth2.HTTPClient, client))
	var refused *oauth2.RetrieveError
	switch {
	case t.err != nil && t.err.Code == wire.CodeTimeout:
		return nil, s.newError("did not answer in time")
	case t.err != nil:
		return nil, s.newError("failed: " + t.err.String())
	case errors.As(err, &refused):
		return nil, s.newError(s.refusal(refused))
	case err != nil:
		return nil, s.newError("sent no access_token: check that auth.token_url is the provider's token endpoint")
	case !httpguts.ValidHeaderFieldValue(fresh.AccessToken):
		return nil, s.newError("sent an access_token with a control character")
	}
	return fresh, nil
}

// refusal describes an error response. It leaves out the provider's text if that repeats the secret.
func (s *Source) refusal(e *oauth2.RetrieveError) string {
	status := e.Response.StatusCode
	text := fmt.Sprintf("answered %d", status)
	if status >= 300 && status < 400 {
		return text + ": redirects are not followed, set auth.token_url to where it should go"
	}
	why := e.ErrorCode
	if e.ErrorDescription != "" {
		why += ": " + e.ErrorDescription
	}
	if why == "" || s.containsSecret(why) {
		return text
	}
	return text + " " + destination.Masker{}.With(destination.MaskedParts(s.config.TokenURL)...).Text(why)
}

func (s *Source) containsSecret(text string) bool {
	secret := s.config.ClientSecret
	encoded := url.QueryEscape(secret)
	basic := base64.StdEncoding.EncodeToString([]byte(url.QueryEscape(s.config.ClientID) + ":" + encoded))
	for _, form := range []string{secret, encoded, basic} {
		if strings.Contains(text, form) {
			return true
		}
	}
	return false
}

// transport sends a token request like a delivery: to allowed addresses only, and through the egress proxy.
type transport struct {
	source   *Source
	deadline time.Time
	err      *wire.Error // why there was no response
}

var errNoResponse = errors.New("no response")

// RoundTrip implements http.RoundTripper.
func (t *transport) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	header := r.Header.Clone()
	header.Set("Accept", "application/json")
	header.Set("User-Agent", relay.DefaultUserAgent)
	lines := bytes.NewBufferString("Host: " + t.source.endpoint.HostHeader + "\r\n")
	if err := header.Write(lines); err != nil {
		return nil, err
	}
	var resp wire.Response
	t.err = t.source.send(&wire.Request{
		Target:      t.source.endpoint,
		HeaderLines: lines.Bytes(),
		Body:        body,
		Timeout:     time.Until(t.deadline),
		Credentials: t.source.tls,
	}, &resp)
	if t.err == nil && resp.Truncated {
		detail := fmt.Sprintf("the answer is incomplete or longer than %d bytes", wire.MaxBody)
		t.err = wire.NewError(wire.CodeProtocol, detail)
	}
	if t.err != nil {
		return nil, errNoResponse
	}
	response := &http.Response{
		StatusCode: resp.Status,
		Header:     http.Header{},
		Body:       io.NopCloser(bytes.NewReader(resp.Body)),
		Request:    r,
	}
	resp.VisitHeader(func(name, value []byte) { response.Header.Add(string(name), string(value)) })
	return response, nil
}
