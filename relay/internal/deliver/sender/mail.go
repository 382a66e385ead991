package sender

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/mail"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// mailSender is the Sender for mailto URLs. It sends a message as a mail, through the operator's SMTP server.
type mailSender struct {
	webhook *relay.Webhook
	server  *mail.Server // nil: there is none
	to      *destination.Mailto
}

func newMailSender(w *relay.Webhook, server *mail.Server) *mailSender {
	address := destination.AfterScheme(w.URL)
	to, err := destination.ParseMailto(address)
	if err != nil { // an earlier release has stored it, for which it was a plain address
		to = &destination.Mailto{To: []string{address}}
	}
	return &mailSender{webhook: w, server: server, to: to}
}

var errNoMailServer = wire.NewError(relay.AttemptMail, "this node has no mail server: start it with --smtp-url")

// Connect implements Sender.
func (s *mailSender) Connect(timeout time.Duration) *relay.AttemptError {
	if s.server == nil {
		return errNoMailServer
	}
	return s.server.Connect(timeout)
}

// Send implements Sender.
func (s *mailSender) Send(m Message, b *Buffers) Result {
	w, resp := s.webhook, &b.response
	b.signer = nil
	if s.server == nil {
		*resp = wire.Response{}
		return noResponse(errNoMailServer, 0)
	}
	id := relay.DeliveryID(w.Tenant, m.OrderingKey, m.EventID, w.Ordinal)
	message := &mail.Mail{Mailto: s.to, ID: id, Text: m.Body, Timeout: w.Timeout(), Test: m.Test, Lease: m.Lease}
	class, setupFailed, err := s.server.Send(message, resp)

	r := Result{Class: class, StatusCode: resp.Status, Duration: resp.Duration, ResponseBytes: len(resp.Body)}
	if resp.Status == 0 {
		r = noResponse(err, resp.Duration)
	} else if err != nil {
		r.Error = *err
	}
	r.SetupFailed = setupFailed
	return r
}

// Longest implements Sender.
func (s *mailSender) Longest() time.Duration { return s.webhook.Timeout() + mail.FinalWait }
