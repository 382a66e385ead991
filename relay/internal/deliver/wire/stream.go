package wire

import (
	"net"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// Dial opens a connection for a protocol other than HTTP, with the same lookup, checks, proxy and TLS as for a request.
// It uses the request's Target, Scope, Whitelist, Credentials and Timeout. Client.Close ends the connection too.
func (c *Client) Dial(req *Request) (net.Conn, *relay.AttemptError) {
	x := &exchange{req: req, resp: new(Response), deadline: time.Now().Add(req.Timeout), stream: true}
	fresh, err := c.dial(x)
	if err != nil {
		return nil, err
	}

	_ = fresh.raw.SetDeadline(time.Time{}) // if the connection has ended, the caller's first write fails

	// Otherwise the kernel would keep sending after Close, and a message could arrive minutes after its successors.
	if tcp, ok := fresh.raw.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	return stream{Conn: fresh.rw, conn: fresh}, nil
}

// stream is a connection that Dial has opened.
type stream struct {
	net.Conn
	conn *conn
}

// Close implements net.Conn. It never blocks.
func (s stream) Close() error {
	s.conn.close()
	return nil
}
