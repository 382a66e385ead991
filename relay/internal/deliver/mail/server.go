// Package mail sends the events of webhooks that have an e-mail address instead of an http URL, through the operator's
// SMTP server.
package mail

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/mail"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"time"
)

// Options describe the SMTP server.
type Options struct {
	// URL is an address such as smtp://user@mail.example.com:587. The connection is encrypted with STARTTLS, or from its
	// start with smtps://. Without encryption, it must have ?tls=off. It may have the password.
	URL         string
	Password    string
	From        string         // sender of all mails; "": the user
	Hello       string         // name in EHLO; "": see Server.helloName
	CAs         *x509.CertPool // nil: the system's
	Connections int            // at the same time; at least 1
}

// FinalWait limits the wait for the reply to the end of a mail (RFC 5321, 4.5.3.2.6).
const FinalWait = 10 * time.Minute

// Server is the SMTP server that takes the mails. It is safe for concurrent use.
type Server struct {
	address        string      // host:port
	tls            *tls.Config // nil: no encryption
	implicitTLS    bool        // the connection is encrypted from its start
	user, password string
	from           *mail.Address
	hello          string
	finalWait      time.Duration // for the reply to the end of a mail

	mechanism atomic.Value  // name of the one that the last login succeeded with
	inUse     chan struct{} // has an element for each connection
	closed    context.Context
	close     context.CancelFunc
}

// NewServer checks the options. Its errors are about the URL, and have no subject.
func NewServer(opt Options) (*Server, error) {
	u, err := url.Parse(opt.URL)
	if err != nil || u.Hostname() == "" || u.Scheme != "smtp" && u.Scheme != "smtps" || strings.Trim(u.Path, "/") != "" {
		return nil, errors.New("must be smtp://[user@]host:port, or smtps:// for port 465")
	}
	s := &Server{
		tls:       &tls.Config{ServerName: u.Hostname(), RootCAs: opt.CAs},
		user:      u.User.Username(),
		password:  opt.Password,
		hello:     cmp.Or(opt.Hello, qualifiedHostname()),
		finalWait: FinalWait,
		inUse:     make(chan struct{}, max(opt.Connections, 1)),
	}
	port := "587"
	switch tls := u.Query().Get("tls"); {
	case u.Scheme == "smtps" && tls == "":
		port, s.implicitTLS = "465", true
	case tls == "off" && u.Scheme == "smtp":
		port, s.tls = "25", nil
	case tls != "":
		return nil, errors.New("may have only ?tls=off, and only with smtp://")
	}
	port = cmp.Or(u.Port(), port)
	if number, err := net.LookupPort("tcp", port); err != nil || number == 0 {
		return nil, errors.New("has an invalid port")
	}
	s.address = net.JoinHostPort(u.Hostname(), port)
	if given, ok := u.User.Password(); ok {
		s.password = given
	}
	if s.user != "" && s.password == "" {
		return nil, errors.New("has a user, but no password: set --smtp-password-file")
	}
	if s.from, err = mail.ParseAddress(cmp.Or(opt.From, s.user)); err != nil {
		return nil, errors.New("needs a sender: set --smtp-from to an address")
	}
	s.closed, s.close = context.WithCancel(context.Background())
	return s, nil
}

// Connections returns how many mails the server takes at the same time.
func (s *Server) Connections() int { return cap(s.inUse) }

// Close aborts the mails in progress. Later ones fail.
func (s *Server) Close() { s.close() }

// qualifiedHostname returns the machine's name if it has a domain, or "".
func qualifiedHostname() string {
	name, _ := os.Hostname()
	if !ValidDomain(name) || strings.HasSuffix(name, ".localdomain") || strings.HasSuffix(name, ".local") {
		return ""
	}
	return name
}

// ValidDomain reports whether a name has several parts and can be sent in EHLO (RFC 5321, 4.1.2).
func ValidDomain(name string) bool {
	labels := strings.Split(strings.ToLower(name), ".")
	for _, l := range labels {
		if l == "" || l != strings.Trim(l, "-") || strings.Trim(l, "abcdefghijklmnopqrstuvwxyz0123456789-") != "" {
			return false
		}
	}
	return len(labels) > 1 && net.ParseIP(name) == nil
}

// helloName returns the name for EHLO. Without a domain name, it is the connection's address (RFC 5321, 4.1.4).
func (s *Server) helloName(local *net.TCPAddr) string {
	switch {
	case s.hello != "":
		return s.hello
	case local.IP.To4() != nil:
		return "[" + local.IP.String() + "]"
	}
	return "[IPv6:" + local.IP.String() + "]"
}
