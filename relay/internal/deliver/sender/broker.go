package sender

import (
	"bytes"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/broker"
	"github.com/omnisales/edgerelay/relay/internal/deliver/token"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// Dialer opens connections to brokers. *wire.Client implements it.
type Dialer interface {
	Dial(req *wire.Request) (net.Conn, *relay.AttemptError)
}

// brokerSender is the Sender for all kinds of message broker. A message has the body and the headers of a request.
type brokerSender struct {
	*signer
	pool   *broker.Pool
	broker broker.Settings
	tokens *token.Source // nil: the webhook does not use OAuth 2.0
}

// The limits of broker.Settings.HostTimeout.
const (
	minHostTimeout = 2 * time.Second
	maxHostTimeout = 5 * time.Second
)

func (p *Preparer) newBrokerSender(signer *signer) (*brokerSender, error) {
	w := signer.webhook
	address, err := destination.Parse(w.URL, false)
	if err != nil {
		return nil, err
	}
	whitelist, err := destination.ParseWhitelist(w.IPWhitelist)
	if err != nil {
		return nil, err
	}
	credentials, err := p.openCredentials(w)
	if err != nil {
		return nil, err
	}

	s := &brokerSender{signer: signer, pool: p.Brokers, broker: broker.Settings{Webhook: w, Address: address}}
	timeout := min(max(w.Timeout()/time.Duration(len(address.Hosts)+1), minHostTimeout), maxHostTimeout)
	s.broker.HostTimeout = timeout
	s.broker.Delivered = p.Delivered
	s.broker.Dial = func(host *destination.Target) (net.Conn, *relay.AttemptError) {
		return p.Dialer.Dial(&wire.Request{
			Target:      host,
			Scope:       destination.ScopeOf(w),
			Whitelist:   whitelist,
			Credentials: credentials,
			Timeout:     timeout,
		})
	}
	if w.Auth == nil {
		return s, nil
	}

	secrets, err := p.openAuthSecrets(w)
	if err != nil || w.Auth.Type != relay.AuthOAuth2 {
		s.broker.Password = secrets.Client
		return s, err
	}

	s.tokens, err = p.Tokens.Source(w, secrets, signer.userAgent(), credentials)
	s.broker.Token = func(deadline time.Time) (string, *relay.AttemptError) {
		value, _, err := s.tokens.Token(deadline)
		return value, err
	}
	return s, err
}

// Send implements Sender. The response has the broker's receipt, or its explanation of an error.
func (s *brokerSender) Send(m Message, b *Buffers) Result {
	began := time.Now()
	deadline := began.Add(s.webhook.Timeout())
	b.request = wire.Request{HeaderLines: s.appendHeader(b.request.HeaderLines[:0], &m)}
	b.response = wire.Response{Body: b.response.Body[:0]}
	b.begin(s.signer, &m)

	if s.tokens != nil { // the client takes the same token if it has to log in
		value, err := s.broker.Token(deadline)
		if err != nil {
			r := noResponse(err, time.Since(began))
			r.RetryAfter = s.tokens.RetryAfter()
			return r
		}
		b.useToken(s.tokens, value)
	}

	receipt, err := s.pool.Publish(&s.broker, newBrokerMessage(&m, b.request.HeaderLines), deadline)
	r := Result{Class: relay.ClassAccepted, StatusCode: http.StatusOK, Duration: time.Since(began)}
	text := receipt.JSON
	switch {
	case receipt.Repeated: // unlike the response, the status is recorded for every attempt
		r.StatusCode = http.StatusAlreadyReported
	case err == nil:
	case err == broker.ErrNoLease:
		return noResponse(wire.ErrNoLease, r.Duration)
	case err.Answer() != 0:
		r.Class = relay.HTTPClass(err.Status)
		r.StatusCode = err.Status
		r.Error = err.AttemptError
		text = err.Text
	default:
		r = noResponse(&err.AttemptError, r.Duration)
		r.notAboutEvent = true // a broker answers if it dislikes a message
		return r
	}

	if s.tokens != nil && r.StatusCode == http.StatusUnauthorized {
		_, _ = s.tokens.Replace(b.token, deadline) // for the next attempt, which also reports an error
	}

	b.response.Status = r.StatusCode
	b.response.Duration = r.Duration
	b.response.FirstByte = r.Duration // the clients don't tell the phases apart
	b.response.Body = append(b.response.Body, text[:min(len(text), wire.MaxBody)]...)
	r.ResponseBytes = len(b.response.Body)
	return r
}

// newBrokerMessage returns a message that shares no memory with the worker, because a client may outlast the attempt.
func newBrokerMessage(m *Message, headerLines []byte) *broker.Message {
	headers := make([][2]string, 0, bytes.Count(headerLines, []byte("\n"))+1)
	for line := range strings.Lines(string(headerLines)) {
		name, value, _ := strings.Cut(strings.TrimSuffix(line, "\r\n"), ": ")
		headers = append(headers, [2]string{name, value})
	}
	if m.OrderingKey != "" {
		headers = append(headers, [2]string{destination.OrderingKeyHeader, m.OrderingKey})
	}

	var body []byte
	if m.Method != http.MethodDelete {
		body = append([]byte{}, m.Body...) // not nil, even if it is empty
	}

	return &broker.Message{
		EventID:     m.EventID,
		EventType:   m.EventType,
		OrderingKey: m.OrderingKey,
		Headers:     headers,
		Body:        body,
		Time:        m.Time,
		Test:        m.Test,
		Lease:       m.Lease,
	}
}

// Longest implements Sender.
func (s *brokerSender) Longest() time.Duration { return s.webhook.Timeout() }

// Connect implements Sender. A broker that refuses the login or the destination has been reached.
func (s *brokerSender) Connect(timeout time.Duration) *relay.AttemptError {
	if err := s.pool.Connect(&s.broker, timeout); err != nil && err.Answer() == 0 {
		return &err.AttemptError
	}
	return nil
}
