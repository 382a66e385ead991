package mail

import (
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/textproto"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/wneessen/go-mail/smtp"
)

// session is a connection to the server.
type session struct {
	*smtp.Client
	conn    net.Conn    // below TLS
	unwatch func() bool // ends the wait for Server.Close
}

// quitWait limits the wait for the reply to QUIT. The server may count the connection until then.
const quitWait = time.Second

// end closes the connection. A failure of QUIT says nothing about the mail.
func (c *session) end() {
	if c.Client != nil && c.conn.SetDeadline(time.Now().Add(quitWait)) == nil {
		_ = c.Quit()
	}
	c.conn.Close()
	c.unwatch()
}

// errNoGreeting is the error for a server that accepts the connection, but says nothing.
var errNoGreeting = errors.New("the mail server sent no greeting; if its port expects TLS at once, use smtps://")

// connect opens a session, sends EHLO and sets up TLS if the URL requires it. ctx has the session's deadline.
func (s *Server) connect(ctx context.Context) (*session, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", s.address)
	if err != nil {
		return nil, err
	}
	c := &session{conn: conn, unwatch: context.AfterFunc(s.closed, func() { conn.Close() })}
	deadline, _ := ctx.Deadline()
	if err = conn.SetDeadline(deadline); err == nil {
		err = s.greet(c)
	}
	if err != nil {
		c.end()
		return nil, err
	}
	return c, nil
}

func (s *Server) greet(c *session) (err error) {
	conn := c.conn
	if s.implicitTLS {
		conn = tls.Client(conn, s.tls)
	}
	if c.Client, err = smtp.NewClient(conn, ""); err != nil {
		if !s.implicitTLS && errors.Is(err, os.ErrDeadlineExceeded) {
			return errNoGreeting
		}
		return err
	}
	if err := c.Hello(s.helloName(conn.LocalAddr().(*net.TCPAddr))); err != nil || s.implicitTLS || s.tls == nil {
		return err
	}
	if ok, _ := c.Extension("STARTTLS"); !ok {
		return errors.New("the mail server does not offer STARTTLS; to send without encryption, add ?tls=off to --smtp-url")
	}
	return c.StartTLS(s.tls)
}

// open returns a session that is ready for a mail. Servers offer login mechanisms that they can't check, so it tries
// one after the other. Each needs a new connection, because the client ends it after a refusal.
func (s *Server) open(ctx context.Context) (*session, error) {
	c, err := s.connect(ctx)
	if err != nil || s.user == "" {
		return c, err
	}
	_, offered := c.Extension("AUTH")
	names := s.mechanisms(offered)
	if len(names) == 0 {
		c.end()
		if offered == "" {
			return nil, errors.New("the mail server offers no login; remove the user from --smtp-url, or remove ?tls=off")
		}
		return nil, fmt.Errorf("the mail server offers no login with a password, only %s", offered)
	}
	var failure error
	for i, name := range names {
		if i > 0 {
			if c, err = s.connect(ctx); err != nil {
				return nil, err
			}
		}
		if err = c.Auth(s.auth(name)); err == nil {
			s.mechanism.Store(name)
			return c, nil
		}
		c.end()
		if reply, ok := errors.AsType[*textproto.Error](err); ok {
			reply.Msg = s.withoutPassword(reply.Msg)
			// Some servers answer 454 if they have no secret for a mechanism. Other 4xx replies ask for a pause.
			if reply.Code < 500 && reply.Code != 454 {
				return nil, err
			}
		}
		if failure == nil || name == "PLAIN" { // its refusal is the most likely to be about the password
			failure = err
		}
	}
	return nil, failure
}

// mechanisms returns the offered login mechanisms in the order in which to try them. Nearly every server can check PLAIN
// and LOGIN, but they reveal the password, so they come last without encryption.
func (s *Server) mechanisms(offered string) (names []string) {
	first, then := []string{"PLAIN", "LOGIN"}, []string{"SCRAM-SHA-256", "SCRAM-SHA-1", "CRAM-MD5", "NTLM"}
	if s.tls == nil {
		first, then = then, first
	}
	last, _ := s.mechanism.Load().(string)
	for _, name := range slices.Concat([]string{last}, first, then) {
		if slices.Contains(strings.Fields(strings.ToUpper(offered)), name) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

func (s *Server) auth(mechanism string) smtp.Auth {
	switch mechanism {
	case "PLAIN":
		return smtp.PlainAuth("", s.user, s.password, "", true)
	case "LOGIN":
		return smtp.LoginAuth(s.user, s.password, "", true)
	case "SCRAM-SHA-256":
		return smtp.ScramSHA256Auth(s.user, s.password)
	case "SCRAM-SHA-1":
		return smtp.ScramSHA1Auth(s.user, s.password)
	case "CRAM-MD5":
		return smtp.CRAMMD5Auth(s.user, s.password)
	}
	return smtp.NTLMAuth(s.user, s.password, "")
}

// withoutPassword masks the password in a reply that repeats the command. Webhook owners can read replies.
func (s *Server) withoutPassword(reply string) string {
	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	plain, login := encode("\x00"+s.user+"\x00"+s.password), encode(s.password)
	return strings.NewReplacer(plain, "***", login, "***", s.password, "***").Replace(reply)
}
