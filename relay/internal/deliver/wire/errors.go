package wire

import (
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"syscall"

	"github.com/omnisales/edgerelay/relay"
)

// maxExplanation limits the text of an error, in bytes, because the receiver can choose parts of it, such as the names
// in a certificate.
const maxExplanation = 200

// ErrBusy means that the node has not tried the receiver, because it may open no further connection.
var ErrBusy = NewError(relay.AttemptTimeout, "the time ran out while waiting for a free connection")

// NewError returns an error whose detail is a short line of printable ASCII.
func NewError(code relay.AttemptCode, detail string) *relay.AttemptError {
	return Shorten(relay.AttemptError{Code: code, Detail: detail})
}

// Shorten makes the explanation of an error a short line of printable ASCII.
func Shorten(e relay.AttemptError) *relay.AttemptError {
	texts := []*string{&e.Advice, &e.Detail} // the last one first
	if e.Quote != nil {
		e.Quote = new(*e.Quote)
		texts = append(texts, e.Quote)
	}
	if e.Cause != nil {
		e.Cause = new(*e.Cause)
		texts = append(texts, &e.Cause.Detail)
	}

	for _, text := range texts {
		*text = strings.Map(printable, *text)
	}
	for _, text := range texts {
		excess := max(len(e.Explanation())-maxExplanation, 0)
		*text = (*text)[:max(len(*text)-excess, 0)]
	}
	return &e
}

func printable(r rune) rune {
	if r < ' ' || r > '~' {
		return '?'
	}
	return r
}

// withDetail returns an error with more text at its end.
func withDetail(err *relay.AttemptError, more string) *relay.AttemptError {
	e := *err
	e.Detail += more
	return Shorten(e)
}

// ioError converts an error of the connection. phase describes what the attempt was doing.
func ioError(err error, phase string) *relay.AttemptError {
	var op *net.OpError
	switch {
	case isTimeout(err):
		return NewError(relay.AttemptTimeout, "the time ran out while "+phase)
	case errors.Is(err, syscall.ECONNREFUSED):
		return NewError(relay.AttemptConnectionRefused, "nothing listens at the address")
	case isEnd(err):
		return NewError(relay.AttemptConnectionReset, "the peer ended the connection while "+phase)
	case errors.As(err, &op) && (op.Op == "remote error" || op.Op == "local error"):
		// crypto/tls: an alert, such as one for a missing client certificate.
		return tlsError(err)
	}
	return NewError(relay.AttemptConnectionFailed, reason(err)+" while "+phase)
}

// ErrorOf converts an error of another client's connection. phase describes what the client was doing.
func ErrorOf(err error, phase string) *relay.AttemptError {
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return dnsError(err)
	}
	return ioError(err, phase)
}

// dnsError returns only the kind of the failure. The text of err names the resolver, which webhook owners should not
// see.
func dnsError(err error) *relay.AttemptError {
	var d *net.DNSError
	switch {
	case errors.As(err, &d) && d.IsNotFound:
		return NewError(relay.AttemptDNS, "no such host")
	case isTimeout(err):
		return NewError(relay.AttemptDNS, "the resolver did not answer")
	}
	return NewError(relay.AttemptDNS, "the lookup failed")
}

// reason returns the operating system's message for err, without addresses.
func reason(err error) string {
	if no, ok := errors.AsType[syscall.Errno](err); ok {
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
