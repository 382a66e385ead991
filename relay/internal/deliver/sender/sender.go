// Package sender sends the message of one attempt, by HTTP, by mail or to a broker, and classifies the result. It needs
// no locks: a Sender never changes, and each worker has Buffers of its own.
package sender

import (
	"bytes"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/relay/internal/deliver/token"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// Sender sends messages to the receiver of one webhook. httpSender, mailSender and brokerSender implement it, and
// Preparer.Prepare chooses between them.
type Sender interface {
	// Send makes one attempt, and leaves the response in b. Several workers may call it at the same time.
	Send(m Message, b *Buffers) Result
	// Longest returns how long Send may take. Only for a mail is that more than the webhook's timeout.
	Longest() time.Duration
	// Connect opens and closes the connections that an attempt needs. It sends no message. wire.ErrBusy says
	// nothing about the receiver.
	Connect(timeout time.Duration) *relay.AttemptError
}

// Message is what one attempt sends.
type Message struct {
	render.Request
	EventID     string
	EventType   string
	OrderingKey string
	Attempt     int       // starts at 1
	Time        time.Time // start of the attempt
	Test        bool
	BatchSize   int                 // number of events in the body; 0: it is not an array
	Trace       *relay.TraceContext // nil: the event belongs to no trace
	Lease       wire.Lease          `json:"-"` // nil: none is needed
}

// Buffers is the memory that the attempts of one worker reuse. The zero value is ready for use.
type Buffers struct {
	request  wire.Request
	response wire.Response
	signer   *signer       // of the last attempt; nil: it was a mail
	secrets  []string      // of this request only: access tokens, and headers that plugins have set
	token    string        // the access token of the last attempt, if this node has sent one
	tokens   *token.Source // from which token is
}

// begin starts an attempt with signed headers.
func (b *Buffers) begin(s *signer, m *Message) {
	b.signer = s
	b.secrets = b.secrets[:0]
	for _, header := range m.Headers {
		if !render.IsContentType(header) {
			b.secrets = append(b.secrets, header[1])
		}
	}
}

// useToken notes the access token of the attempt.
func (b *Buffers) useToken(source *token.Source, value string) {
	b.tokens = source
	b.token = value
	b.secrets = append(b.secrets, value)
}

// ReviewToken lets the access token of the last attempt be renewed if it may be the reason for a failure. It must be
// called after each attempt, with the result that the rules have left.
func (b *Buffers) ReviewToken(r Result) {
	if b.token != "" && r.Answered() && !r.Class.Has(relay.ClassAccepted) && !r.Error.BackedOff() {
		b.tokens.Suspect(b.token, r.StatusCode)
	}
	b.token = ""
}

// ShortenResponse keeps only as much of the last response's body as the log does.
func (b *Buffers) ShortenResponse() {
	if r := &b.response; len(r.Body) > wire.MaxBody {
		r.Body = bytes.Clone(r.Body[:wire.MaxBody])
		r.Truncated = true
	}
}

// DropResponseBody keeps the body of the last response out of the log.
func (b *Buffers) DropResponseBody() {
	b.response.Body = b.response.Body[:0]
	b.response.Truncated = false
}

// DetailsSize estimates the size of Details, in bytes.
func (b *Buffers) DetailsSize() int {
	size := 96 + len(b.response.Body)
	b.response.VisitHeader(func(k, v []byte) { size += len(k) + len(v) + 6 })
	return size
}

// Details returns the captured details of the last attempt. Secrets that the response repeats are masked.
func (b *Buffers) Details(m destination.Masker) *relay.AttemptDetails {
	r := &b.response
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
	b.mask(m, d)
	return d
}

// mask masks the secrets of m and those of the last request in its response.
func (b *Buffers) mask(m destination.Masker, d *relay.AttemptDetails) {
	if b.signer != nil {
		m = m.With(b.signer.requestSecrets(d, b)...)
	}
	m.Response(d)
}
