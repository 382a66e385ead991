package sender

import (
	"net/http"
	"net/netip"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/token"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// Client makes requests. *wire.Client implements it for the network.
type Client interface {
	Do(req *wire.Request, resp *wire.Response) *relay.AttemptError
}

// httpSender is the Sender for http and https URLs. It sends a message as a signed request.
type httpSender struct {
	*signer
	client      Client
	target      *destination.Target
	whitelist   []netip.Prefix
	credentials *destination.TLSConfig // nil: the defaults
	tokens      *token.Source          // nil: the webhook uses neither OAuth 2.0 nor a role
	tokenPrefix string
	aws         *awsSigner // nil: requests are not signed for AWS
	rules       *Rules     // nil: none
}

// Send implements Sender.
func (h *httpSender) Send(m Message, b *Buffers) Result {
	req, resp := &b.request, &b.response
	*req = wire.Request{
		Target:      h.target,
		Method:      m.Method,
		Path:        m.Path,
		Scope:       destination.ScopeOf(h.webhook),
		Whitelist:   h.whitelist,
		Credentials: h.credentials,
		Lease:       m.Lease,
		Body:        m.Body,
		Timeout:     h.webhook.Timeout(),
		HeaderLines: h.appendHeader(req.HeaderLines[:0], &m),
	}
	if h.rules.NeedWholeResponse() || h.webhook.ResponseEvent != "" {
		req.WaitForBody = true
		req.BodyLimit = wire.MaxText
	}

	b.begin(h.signer, &m)
	err := h.sendAuthenticated(b, m.Headers)
	req.Body = nil
	if err != nil {
		r := noResponse(err, resp.Duration)
		r.notAboutEvent = resp.DialFailed
		if err.Code == relay.AttemptToken {
			r.RetryAfter = h.tokens.RetryAfter()
		}
		return r
	}
	r := Result{
		Class:         relay.HTTPClass(resp.Status),
		StatusCode:    resp.Status,
		Error:         statusError(resp.Status),
		Duration:      resp.Duration,
		ResponseBytes: len(resp.Body),
	}
	if resp.Status == http.StatusTooManyRequests || resp.Status == http.StatusServiceUnavailable {
		r.RetryAfter = resp.RetryAfter
	}
	return r
}

// Longest implements Sender.
func (h *httpSender) Longest() time.Duration { return h.webhook.Timeout() }

// Connect implements Sender.
func (h *httpSender) Connect(timeout time.Duration) *relay.AttemptError {
	deadline := time.Now().Add(timeout)
	if h.tokens != nil {
		if err := h.tokens.Connect(timeout); err != nil {
			return err
		}
	}

	return h.client.Do(&wire.Request{
		Target:      h.target,
		Scope:       destination.ScopeOf(h.webhook),
		Whitelist:   h.whitelist,
		Credentials: h.credentials,
		Timeout:     time.Until(deadline),
		ConnectOnly: true,
	}, new(wire.Response))
}

// sendWithToken makes the request with an access token. If the receiver refuses a token that was in use before, the
// request is sent a second time if there is a new one. The webhook's timeout covers everything, and so does the
// duration.
func (h *httpSender) sendWithToken(b *Buffers) *relay.AttemptError {
	req, resp := &b.request, &b.response
	began, timeout, header := time.Now(), req.Timeout, req.HeaderLines
	value, fresh, err := h.tokens.Token(began.Add(timeout))
	for second := false; ; second = true {
		waited := time.Since(began)
		if err != nil {
			*resp = wire.Response{Duration: waited}
			return err
		}
		b.useToken(h.tokens, value)
		req.Timeout = timeout - waited
		err = h.sendOnce(b, header, value)
		resp.Duration += waited
		if err != nil || !h.tokens.MayBeRefused(resp.Status) || fresh || second {
			return err
		}
		refused := value
		value, err = h.tokens.Replace(refused, began.Add(timeout))
		mayHaveOtherCause := resp.Status != http.StatusUnauthorized
		if value == refused || err != nil && mayHaveOtherCause {
			return nil
		}
	}
}

// statusError returns the error for a response status, or the zero value for success.
func statusError(status int) relay.AttemptError {
	e := relay.AttemptError{Code: relay.AttemptStatus, Status: status}
	switch {
	case status >= 200 && status < 300:
		return relay.AttemptError{}
	case status >= 300 && status < 400:
		e.Detail = "redirects are not followed, set the webhook's url to where it should go"
	case status == http.StatusRequestEntityTooLarge:
		e.Detail = "the receiver refuses a body of this size, raise its limit or lower --max-event-bytes"
	}
	return e
}
