package sender

import (
	"fmt"
	"net/http"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/mail"
	"github.com/omnisales/edgerelay/relay/internal/deliver/token"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

// Client makes requests. *wire.Client implements it for the network.
type Client interface {
	Do(req *wire.Request, resp *wire.Response) *wire.Error
}

// Message is what one attempt sends.
type Message struct {
	EventID     string
	EventType   string
	OrderingKey string
	Attempt     int // starts at 1
	Test        bool
	Body        []byte
	Headers     [][2]string         // set by plugins; they replace those of the webhook
	Trace       *relay.TraceContext // nil: the event belongs to no trace
}

// Sender makes requests, one after the other, and reuses its memory.
type Sender struct {
	client   Client
	request  wire.Request
	response wire.Response
}

// NewSender returns a Sender.
func NewSender(client Client) *Sender { return &Sender{client: client} }

// Send makes a request and records its result in the outcome.
func (s *Sender) Send(w *Webhook, m *Message, now time.Time, o *relay.Outcome) {
	if w.mailTo != "" {
		s.sendMail(w, m, now, o)
		return
	}
	s.request = wire.Request{
		Target:      w.target,
		Whitelist:   w.whitelist,
		Credentials: w.credentials,
		Body:        m.Body,
		Timeout:     w.Timeout(),
		HeaderLines: w.appendHeader(s.request.HeaderLines[:0], m, now),
	}
	var err *wire.Error
	if w.tokens == nil || hasHeader(m.Headers, "Authorization") {
		err = s.client.Do(&s.request, &s.response)
	} else {
		err = s.sendWithToken(w.tokens)
	}
	s.request.Body = nil
	o.Attempt, o.StartedAt = m.Attempt, now.UnixMilli()
	o.DurationUS = min(s.response.Duration.Microseconds(), 1<<31-1)
	if err != nil {
		o.Error = err.Code + ": " + err.Detail
		return
	}
	o.StatusCode, o.ResponseBytes = s.response.Status, len(s.response.Body)
	o.Error = StatusError(o.StatusCode)
}

// sendWithToken makes the request with an access token. If the receiver refuses a token that was in use before, the
// request is sent a second time if there is a new one. The webhook's timeout covers everything, and so does the
// duration.
func (s *Sender) sendWithToken(tokens *token.Source) *wire.Error {
	began, timeout, header := time.Now(), s.request.Timeout, s.request.HeaderLines
	value, fresh, err := tokens.Token(began.Add(timeout))
	for second := false; ; second = true {
		waited := time.Since(began)
		if err != nil {
			s.response = wire.Response{Duration: waited}
			return err
		}
		s.request.HeaderLines = headerLine(header, "Authorization", "Bearer "+value)
		s.request.Timeout = timeout - waited
		err = s.client.Do(&s.request, &s.response)
		s.response.Duration += waited
		if err != nil || s.response.Status != http.StatusUnauthorized || fresh || second {
			return err
		}
		refused := value
		if value, err = tokens.Replace(refused, began.Add(timeout)); value == refused {
			return nil
		}
	}
}

// sendMail sends the message as an e-mail.
func (s *Sender) sendMail(w *Webhook, m *Message, now time.Time, o *relay.Outcome) {
	err := wire.NewError("mail", "this node has no mail server: start it with --smtp-url")
	s.response = wire.Response{}
	if w.mail != nil {
		id := relay.DeliveryID(w.Store, m.OrderingKey, m.EventID, w.Ordinal)
		err = w.mail.Send(&mail.Mail{To: w.mailTo, ID: id, Text: m.Body, Timeout: w.Timeout()}, &s.response)
	}
	o.Attempt, o.StartedAt = m.Attempt, now.UnixMilli()
	o.DurationUS = min(s.response.Duration.Microseconds(), 1<<31-1)
	o.StatusCode, o.ResponseBytes = s.response.Status, len(s.response.Body)
	if err != nil {
		o.Error = err.String()
	}
}

// StatusError returns the error for a response status, or "" for success.
func StatusError(code int) string {
	switch {
	case code >= 200 && code < 300:
		return ""
	case code >= 300 && code < 400:
		return fmt.Sprintf("status_%d: redirects are not followed, set the webhook's url to where it should go", code)
	case code == http.StatusRequestEntityTooLarge:
		return "status_413: the receiver refuses a body of this size, raise its limit or lower --max-event-bytes"
	}
	return fmt.Sprintf("status_%d", code)
}

// RetryAfter returns the Retry-After header of the last response, or "".
func (s *Sender) RetryAfter() string { return s.response.RetryAfter }

// DetailsSize estimates the size of Details, in bytes.
func (s *Sender) DetailsSize() int {
	size := 96 + len(s.response.Body)
	s.response.VisitHeader(func(k, v []byte) { size += len(k) + len(v) + 6 })
	return size
}

// Details returns the captured details of the last request and its response.
func (s *Sender) Details() *relay.AttemptDetails {
	r := &s.response
	d := &relay.AttemptDetails{
		Remote:       r.Remote,
		Truncated:    r.Truncated,
		DNSUS:        r.DNS.Microseconds(),
		ConnectUS:    r.Connect.Microseconds(),
		TLSUS:        r.TLS.Microseconds(),
		FirstByteUS:  r.FirstByte.Microseconds(),
		ResponseBody: append([]byte(nil), r.Body...),
	}
	r.VisitHeader(func(k, v []byte) { d.ResponseHeaders = append(d.ResponseHeaders, [2]string{string(k), string(v)}) })
	return d
}
