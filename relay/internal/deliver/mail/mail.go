package mail

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/mail"
	"net/textproto"
	"strings"
	"time"
	"unicode"

	gomail "github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// Mail is one mail.
type Mail struct {
	*destination.Mailto
	ID   string // of the delivery; the same for each attempt, so that a mailbox can recognize a repeated mail
	Text []byte // its first line is the subject, unless Mailto has one
	// Timeout applies until the mail is transmitted. From then on the server may deliver it, so giving up would cause a
	// duplicate, and the reply may take ten minutes.
	Timeout time.Duration
	Test    bool       // it is not retried and somebody waits, so Timeout also applies to that reply
	Lease   wire.Lease // may be nil
}

// setupError is a failure before the first recipient is named. It concerns the node's settings or the server, and not
// the mail.
type setupError struct{ error }

func (e setupError) Unwrap() error { return e.error }

// Send sends a mail. Like wire.Client.Do, it records the server's reply in resp. Its status is that of SMTP, such as
// 250 or 550. The class is that of the reply, if there is one. setupFailed means that the failure concerns the
// node's settings or the server, and not the mail.
func (s *Server) Send(m *Mail, resp *wire.Response) (class relay.Class, setupFailed bool, _ *relay.AttemptError) {
	*resp = wire.Response{} // without the server's address, which webhook owners should not learn
	began := time.Now()
	taken, reply, err := s.send(m)
	resp.Duration = time.Since(began)
	if err == nil {
		resp.Status, resp.Body = 250, []byte(reply)
		return relay.ClassAccepted, false, nil
	}
	failure := describe(err, resp)
	class = relay.SMTPClass(resp.Status)
	switch {
	case taken:
		class |= relay.ClassUp
	case errors.As(err, new(setupError)), resp.Status == 530: // some servers ask for a login or TLS only at RCPT
		class &^= relay.ClassRejected | relay.ClassFinal // the mail waits for the operator
		setupFailed = true
	}
	return class, setupFailed, failure
}

// Connect opens a session, logs in, names the sender and ends the session. It returns wire.ErrBusy if other sessions
// have left it too little time.
func (s *Server) Connect(timeout time.Duration) *relay.AttemptError {
	deadline := time.Now().Add(timeout)
	ctx, cancel := context.WithDeadline(s.closed, deadline)
	defer cancel()

	mustWait := len(s.inUse) == cap(s.inUse)
	if !s.takeSlot(ctx) {
		return wire.ErrBusy
	}
	defer s.freeSlot()

	c, err := s.open(ctx)
	if err == nil {
		defer c.end()
		err = c.nameSender(s.from.Address, nil)
	}

	switch {
	case err == nil:
		return nil
	case mustWait && time.Now().After(deadline):
		return wire.ErrBusy
	}
	return describe(err, new(wire.Response))
}

var (
	errNoSlot  = errors.New("all connections are in use")
	errNoLease = errors.New("the lease has ended")
)

// takeSlot waits until a further connection is allowed. It returns false if ctx ends first. The engine starts no more
// deliveries than there are slots, but test events, test connections and detours don't pass its queues.
func (s *Server) takeSlot(ctx context.Context) bool {
	select {
	case s.inUse <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

func (s *Server) freeSlot() { <-s.inUse }

// send reports in taken whether the server has the mail. With an error, the server has refused some recipients.
func (s *Server) send(m *Mail) (taken bool, reply string, err error) {
	msg, err := s.compose(m)
	if err != nil {
		return false, "", err
	}
	ctx, cancel := context.WithTimeout(s.closed, m.Timeout)
	defer cancel()

	if !s.takeSlot(ctx) {
		return false, "", errNoSlot
	}
	defer s.freeSlot()

	c, err := s.open(ctx)
	if err != nil {
		return false, "", setupError{err}
	}
	defer c.end()
	refused, err := c.envelope(s.from.Address, m.Recipients())
	if err != nil {
		return false, "", err
	}
	data, err := c.Data()
	if err == nil {
		_, err = msg.WriteTo(data)
	}
	if err == nil && !m.Test {
		err = c.conn.SetDeadline(time.Now().Add(s.finalWait))
	}
	if err == nil && wire.Ended(m.Lease) { // the server drops a mail without the end that Close writes
		err = errNoLease
	}
	if err == nil {
		err = data.Close()
	}
	if err != nil {
		if _, replied := errors.AsType[*textproto.Error](err); !replied {
			c.Client = nil // QUIT could end a mail that is incomplete
		}
		return false, "", err
	}
	if refused != nil {
		refused.Msg = "the mail was sent, but not to " + refused.Msg
		return true, "", refused
	}
	return true, data.(*smtp.DataCloser).ServerResponse(), nil
}

func (s *Server) compose(m *Mail) (*gomail.Msg, error) {
	msg := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	subject, body := m.Subject, string(m.Text)
	if subject == "" {
		subject, body, _ = strings.Cut(body, "\n")
	}
	msg.Subject(subject)
	msg.SetMessageIDWithValue(m.ID + s.from.Address[strings.LastIndexByte(s.from.Address, '@'):])
	msg.SetDate()
	msg.SetGenHeader("Auto-Submitted", "auto-generated")
	msg.SetBodyString(gomail.TypeTextPlain, body)
	return msg, errors.Join(msg.From(s.from.String()), msg.To(m.To...), msg.Cc(m.Cc...))
}

// nameSender starts a mail to the recipients.
func (c *session) nameSender(from string, recipients []string) error {
	// Many servers take non-ASCII addresses without offering SMTPUTF8, so the server decides.
	all := from + strings.Join(recipients, "")
	c.SkipSMTPUTF8(!strings.ContainsFunc(all, func(r rune) bool { return r > unicode.MaxASCII }))
	return c.Mail((&mail.Address{Address: from}).String())
}

// envelope names the sender and the recipients. If some of them are refused permanently, it returns these in refused,
// and the others can get the mail. If one is refused temporarily, it fails, because the retry goes to all of them.
func (c *session) envelope(from string, recipients []string) (refused *textproto.Error, err error) {
	if err := c.nameSender(from, recipients); err != nil {
		return nil, setupError{err}
	}
	var later *textproto.Error
	accepted := 0
	for _, to := range recipients { // all of them, so that their greylisting ends at the same time
		err := c.Rcpt("<" + to + ">")
		switch reply, ok := errors.AsType[*textproto.Error](err); {
		case err == nil:
			accepted++
		case !ok || reply.Code == 421: // the connection has ended
			return nil, err
		case reply.Code < 500:
			later = cmp.Or(later, &textproto.Error{Code: reply.Code, Msg: to + ": " + reply.Msg})
		case refused == nil:
			refused = &textproto.Error{Code: reply.Code, Msg: to + ": " + reply.Msg}
		default:
			refused.Msg += "; " + to + ": " + reply.Msg
		}
	}
	if later != nil || accepted == 0 {
		return nil, cmp.Or(later, refused)
	}
	return refused, nil
}

// describe returns why a mail was not sent. If the server has replied, the reply is in resp.
func describe(err error, resp *wire.Response) *relay.AttemptError {
	var (
		reply       *textproto.Error
		certificate *tls.CertificateVerificationError
		connection  net.Error
	)
	switch {
	case errors.As(err, &reply):
		resp.Status, resp.Body = reply.Code, fmt.Appendf(nil, "%d %s", reply.Code, reply.Msg)
		return wire.Shorten(relay.AttemptError{Code: relay.AttemptSMTP, Status: reply.Code, Quote: &reply.Msg})
	case errors.Is(err, errNoSlot):
		return wire.ErrBusy
	case errors.Is(err, errNoLease):
		return wire.ErrNoLease
	case errors.Is(err, errNoGreeting):
		return wire.NewError(relay.AttemptTimeout, err.Error())
	case errors.As(err, &certificate):
		return wire.NewError(relay.AttemptTLS,
			"the mail server's certificate is not trusted (see --smtp-ca): "+certificate.Err.Error())
	case errors.As(err, new(tls.RecordHeaderError)):
		return wire.NewError(relay.AttemptTLS, "the mail server did not answer with TLS; if its port expects STARTTLS, use smtp://")
	case errors.As(err, &connection) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
		return wire.ErrorOf(err, "talking to the mail server")
	}
	return wire.NewError(relay.AttemptMail, err.Error())
}
