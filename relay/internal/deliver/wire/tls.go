package wire

import (
	"crypto/tls"
	"errors"
	"net"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// minHandshake is the minimum time for a TLS handshake while there are other addresses to try, unless the deadline is
// earlier.
const minHandshake = 2 * time.Second

// secure performs the TLS handshake and verifies the certificate for the target's host. others is the number of
// addresses that have not been tried yet.
func (c *Client) secure(x *exchange, fresh *conn, others int) *relay.AttemptError {
	began := time.Now()
	cfg := c.tls.Clone()
	cfg.ServerName = x.req.Target.Host
	if x.stream {
		cfg.NextProtos = nil
	}
	if own := x.req.Credentials; own != nil {
		own.Apply(cfg)
	}
	certificateMissing := false
	if cfg.GetClientCertificate == nil {
		cfg.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			certificateMissing = true
			return &tls.Certificate{}, nil
		}
	}
	deadline := x.deadline
	if others > 0 {
		left := time.Until(deadline)
		deadline = began.Add(min(left, max(left/time.Duration(others+1), minHandshake)))
	}
	secured := tls.Client(fresh.raw, cfg)
	err := fresh.raw.SetDeadline(deadline)
	if err == nil {
		err = secured.Handshake()
	}
	x.resp.TLS += time.Since(began)
	switch {
	case err == nil:
		fresh.rw = secured
		return nil
	case certificateMissing && !isTimeout(err):
		return withDetail(handshakeError(err), needsCertificate)
	case secured.ConnectionState().Version == 0: // the receiver did not accept any version
		return helloError(err)
	}
	return tlsError(err)
}

// suitesWithRSAKeyExchange returns the secure cipher suites, and those that lack only forward secrecy.
func suitesWithRSAKeyExchange() []uint16 {
	ids := []uint16{
		tls.TLS_RSA_WITH_AES_128_GCM_SHA256, tls.TLS_RSA_WITH_AES_256_GCM_SHA384,
		tls.TLS_RSA_WITH_AES_128_CBC_SHA, tls.TLS_RSA_WITH_AES_256_CBC_SHA,
	}
	for _, suite := range tls.CipherSuites() {
		ids = append(ids, suite.ID)
	}
	return ids
}

const needsCertificate = ": the receiver asks for a client certificate, set tls.certificate and tls.key"

// helloError returns the error for a receiver that ended the handshake before it chose a TLS version and a cipher
// suite.
func helloError(err error) *relay.AttemptError {
	switch reason := tlsReason(err); {
	case isTimeout(err):
	case reason == "handshake failure" || reason == "insufficient security level":
		return NewError(relay.AttemptTLS, reason+": probably no shared cipher suite. The receiver needs TLS 1.3, "+
			"or ECDHE in TLS 1.2, unless the nodes have --allow-rsa-key-exchange")
	case reason == "protocol version not supported" || strings.HasPrefix(reason, "server selected unsupported protocol version"):
		return NewError(relay.AttemptTLS, "the receiver only speaks TLS 1.1 or older: its owner must enable TLS 1.2 or 1.3")
	case isEnd(err):
		return withDetail(handshakeError(err), ": it may share no cipher suite or TLS version "+
			"(needed: TLS 1.3, or 1.2 with ECDHE)")
	}
	return tlsError(err)
}

func tlsError(err error) *relay.AttemptError {
	if isTimeout(err) {
		return NewError(relay.AttemptTimeout, "the time ran out while shaking hands (tls)")
	}
	if tlsReason(err) == "certificate required" { // in TLS 1.3 this error comes after the handshake
		return withDetail(handshakeError(err), needsCertificate)
	}
	return handshakeError(err)
}

func handshakeError(err error) *relay.AttemptError {
	if isEnd(err) {
		return &relay.AttemptError{Code: relay.AttemptTLS, Reason: relay.HandshakeEnded, Detail: " during the handshake"}
	}
	return NewError(relay.AttemptTLS, tlsReason(err))
}

// tlsReason returns the message of crypto/tls without addresses.
func tlsReason(err error) string {
	text := err.Error()
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Err != nil {
		text = op.Err.Error()
	}
	return strings.TrimPrefix(text, "tls: ")
}

// drained reports whether crypto/tls holds no data that the receiver sent after the response. It reads with a deadline
// in the past, so that only data is decrypted that was already read from the socket.
func (c *conn) drained() bool {
	secured, ok := c.rw.(*tls.Conn)
	if !ok {
		return true
	}
	if err := c.raw.SetReadDeadline(time.Unix(1, 0)); err != nil {
		return false
	}
	var b [1]byte
	_, err := secured.Read(b[:])
	// If the receiver has asked to renegotiate, the read times out too, but the connection is unusable. Handshake then
	// returns an error.
	return isTimeout(err) && secured.Handshake() == nil
}
