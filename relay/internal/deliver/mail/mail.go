// Package mail sends the events of webhooks that have an e-mail address instead of an http URL, through the operator's
// SMTP server.
package mail

import (
	"context"
	"errors"
	"net"
	"net/textproto"
	"net/url"
	"strconv"
	"strings"
	"time"

	gomail "github.com/wneessen/go-mail"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

// Server is the SMTP server that takes the mails. Its fields don't change.
type Server struct {
	host    string
	from    string
	options []gomail.Option
	tls     bool // the connection is encrypted from its start
}

// codeMail is the code of errors that have no SMTP status.
const codeMail = "mail"

// NewServer returns the server with an address such as smtp://user@mail.example.com:587. The connection is encrypted
// with STARTTLS, or from its start with smtps://. Without encryption, ?tls=off must be in the address. A password may be
// in the address too. from is the sender of all mails.
func NewServer(address, password, from string) (*Server, error) {
	u, err := url.Parse(address)
	if err != nil || u.Hostname() == "" || u.Scheme != "smtp" && u.Scheme != "smtps" || strings.Trim(u.Path, "/") != "" {
		return nil, errors.New("must be smtp://[user@]host:port, or smtps:// for port 465")
	}
	s := &Server{host: u.Hostname(), from: from}
	port, policy := "587", gomail.TLSMandatory
	switch tls := u.Query().Get("tls"); {
	case u.Scheme == "smtps" && tls == "":
		port, s.tls = "465", true
		s.options = append(s.options, gomail.WithSSL())
	case tls == "off" && u.Scheme == "smtp":
		port, policy = "25", gomail.NoTLS
	case tls != "":
		return nil, errors.New("may have only ?tls=off, and only with smtp://")
	}
	if u.Port() != "" {
		port = u.Port()
	}
	number, err := net.LookupPort("tcp", port)
	if err != nil {
		return nil, errors.New("has an invalid port")
	}
	s.options = append(s.options, gomail.WithPort(number), gomail.WithTLSPolicy(policy))
	if name := u.User.Username(); name != "" {
		if given, ok := u.User.Password(); ok {
			password = given
		}
		if password == "" {
			return nil, errors.New("has a user, but no password: set --smtp-password-file")
		}
		s.options = append(s.options, gomail.WithSMTPAuth(gomail.SMTPAuthAutoDiscover), gomail.WithUsername(name), gomail.WithPassword(password))
	}
	if s.from == "" && strings.Contains(u.User.Username(), "@") {
		s.from = u.User.Username()
	}
	if err := gomail.NewMsg().From(s.from); err != nil {
		return nil, errors.New("needs a sender: set --smtp-from to an address")
	}
	_, err = gomail.NewClient(s.host, s.options...)
	return s, err
}

// Mail is one mail.
type Mail struct {
	To      string
	ID      string // of the delivery; the same for each attempt, so that a mailbox can recognize a repeated mail
	Text    []byte // the subject on the first line, then the body
	Timeout time.Duration
}

// Send sends a mail. Like wire.Client.Do, it records the server's reply in resp. Its status is that of SMTP, such as
// 250 or 550.
func (s *Server) Send(m *Mail, resp *wire.Response) *wire.Error {
	*resp = wire.Response{} // without the server's address, which webhook owners should not learn
	began := time.Now()
	reply, err := s.send(m)
	resp.Duration = time.Since(began)
	if err == nil {
		resp.Status, resp.Body = 250, []byte(reply)
		return nil
	}
	return describe(err, resp)
}

func (s *Server) send(m *Mail) (reply string, err error) {
	msg := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	if err := errors.Join(msg.From(s.from), msg.To(m.To)); err != nil {
		return "", err
	}
	subject, body, _ := strings.Cut(string(m.Text), "\n")
	_, domain, _ := strings.Cut(s.from, "@")
	msg.Subject(subject)
	msg.SetMessageIDWithValue(m.ID + "@" + strings.Trim(domain, "> "))
	msg.SetDate()
	msg.SetGenHeader("Auto-Submitted", "auto-generated")
	msg.SetBodyString(gomail.TypeTextPlain, body)
	// The client applies its timeout to each phase: connecting, signing in, sending.
	options := append(s.options[:len(s.options):len(s.options)], gomail.WithTimeout(max(m.Timeout/3, time.Second)))
	var connection net.Conn
	if !s.tls {
		// The client doesn't close the connection if it can't be encrypted.
		options = append(options, gomail.WithDialContextFunc(func(ctx context.Context, network, address string) (net.Conn, error) {
			c, err := new(net.Dialer).DialContext(ctx, network, address)
			connection = c
			return c, err
		}))
	}
	client, err := gomail.NewClient(s.host, options...)
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(context.Background(), m.Timeout)
	defer cancel()
	defer func() {
		if connection != nil {
			connection.Close()
		}
	}()
	if err = client.DialAndSendWithContext(ctx, msg); msg.IsDelivered() {
		err = nil // only the end of the connection has failed
	}
	return msg.ServerResponse(), err
}

// describe returns why a mail was not sent. If the server has replied, the reply is in resp.
func describe(err error, resp *wire.Response) *wire.Error {
	code, text := 0, err.Error()
	var refused *gomail.SendError
	var reply *textproto.Error
	switch {
	case errors.As(err, &refused):
		code, text = refused.ErrorCode(), refused.Error()
		text, _, _ = strings.Cut(text, ", affected ")
	case errors.As(err, &reply):
		code, text = reply.Code, reply.Error()
	}
	if code != 0 {
		resp.Status, resp.Body = code, []byte(text)
		return wire.NewError(relay.SMTPError+strconv.Itoa(code), text)
	}
	var connection net.Error
	if errors.As(err, &connection) || errors.Is(err, context.DeadlineExceeded) {
		return wire.ErrorOf(err, "talking to the mail server")
	}
	return wire.NewError(codeMail, text)
}
