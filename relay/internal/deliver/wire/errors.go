package wire

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
)

// Codes of an Error.
const (
	CodeTimeout            = "timeout"
	CodeConnectionRefused  = "connection_refused"
	CodeConnectionReset    = "connection_reset"
	CodeConnectionFailed   = "connection_failed"
	CodeDNS                = "dns"
	CodeTLS                = "tls"
	CodeDestinationRefused = "destination_refused"
	CodeProtocol           = "protocol"
	CodeProxy              = "proxy"
	CodeToken              = "token" // there is no access token for the receiver
)

// maxDetail limits Error.Detail, in bytes, because the receiver can choose parts of it, such as the names in a
// certificate.
const maxDetail = 200

// Error describes why an attempt got no status code. Code is stable; Detail is a short line of printable ASCII for
// people.
type Error struct{ Code, Detail string }

func (e *Error) String() string { return e.Code + ": " + e.Detail }

// ErrBusy means that the node has not tried the receiver, because it may open no further connection.
var ErrBusy = NewError(CodeTimeout, "the time ran out while waiting for a free connection")

// ByPolicy reports whether the node's rules for destinations, or its egress proxy, have forbidden the connection.
func (e *Error) ByPolicy() bool {
	if e.Code == CodeProxy {
		return strings.HasPrefix(e.Detail, proxyRefusal(http.StatusForbidden, "").Detail) ||
			strings.HasPrefix(e.Detail, proxyRefusal(http.StatusProxyAuthRequired, "").Detail)
	}
	return e.Code == CodeDestinationRefused
}

// NewError returns an Error whose detail is cut to 200 printable characters.
func NewError(code, detail string) *Error {
	clean := strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '?'
		}
		return r
	}, detail)
	if len(clean) > maxDetail {
		clean = clean[:maxDetail]
	}
	return &Error{Code: code, Detail: clean}
}

// ioError converts an error of the connection. phase describes what the attempt was doing.
func ioError(err error, phase string) *Error {
	var op *net.OpError
	switch {
	case isTimeout(err):
		return NewError(CodeTimeout, "the time ran out while "+phase)
	case errors.Is(err, syscall.ECONNREFUSED):
		return NewError(CodeConnectionRefused, "nothing listens at the address")
	case isEnd(err):
		return NewError(CodeConnectionReset, "the peer ended the connection while "+phase)
	case errors.As(err, &op) && (op.Op == "remote error" || op.Op == "local error"):
		// crypto/tls: an alert, such as one for a missing client certificate.
		return tlsError(err)
	}
	return NewError(CodeConnectionFailed, reason(err)+" while "+phase)
}

// ErrorOf converts an error of another client's connection. phase describes what the client was doing.
func ErrorOf(err error, phase string) *Error {
	var d *net.DNSError
	if errors.As(err, &d) {
		return dnsError(err)
	}
	return ioError(err, phase)
}

// dnsError returns only the kind of the failure. The text of err names the resolver, which webhook owners should not
// see.
func dnsError(err error) *Error {
	var d *net.DNSError
	switch {
	case errors.As(err, &d) && d.IsNotFound:
		return NewError(CodeDNS, "no such host")
	case isTimeout(err):
		return NewError(CodeDNS, "the resolver did not answer")
	}
	return NewError(CodeDNS, "the lookup failed")
}

// reason returns the operating system's message for err, without addresses.
func reason(err error) string {
	var no syscall.Errno
	if errors.As(err, &no) {
		return no.Error()
	}
	return "the connection failed"
}

func isTimeout(err error) bool {
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return true
	}
	var t interface{ Timeout() bool }
	return errors.As(err, &t) && t.Timeout()
}

// isEnd reports whether err means that the receiver ended the connection.
func isEnd(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) ||
		errors.Is(err, syscall.ECONNABORTED)
}
