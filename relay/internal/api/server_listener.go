package api

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/api/localproxy"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// Limits for reading the rest of a rejected request. If the connection were closed while the client still writes, the
// client would get a reset instead of the response.
const (
	drainBytes    = 64 << 20
	drainTime     = 2 * time.Second  // of a connection above the limit
	drainBodyTime = 10 * time.Second // of a rejected body, which may be large and arrive slowly
)

// drainListener accepts connections that can be drained, up to a limit. Clients above the limit get 429 with
// Retry-After.
type drainListener struct {
	net.Listener
	maxConns int64
	log      *slog.Logger
	room     *web.WaitingRoom // closes old connections before maxConns is reached; nil: they stay
	proxies  localproxy.Detector
	open     atomic.Int64
	refusing atomic.Int64 // connections above the limit that are being drained
}

// maxRefusing limits the connections above the limit that are drained at the same time. Others are closed immediately.
const maxRefusing = 16

// Delays between failed accepts. The machine may be short of file descriptors or memory for some time.
const (
	minAcceptPause = 5 * time.Millisecond
	maxAcceptPause = time.Second
)

const full = `{"success":false,"error":{"code":"overloaded","message":"too many open connections; close some, then retry in 1 s"}}`

// Accept returns an error only when the listener is closed. It retries after all other errors.
func (l *drainListener) Accept() (net.Conn, error) {
	pause := minAcceptPause
	for {
		c, err := l.Listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return nil, err
		}
		if err != nil {
			if pause == minAcceptPause {
				l.log.Warn("failed to accept a connection to the API, trying again", "error", err)
			}
			time.Sleep(pause)
			pause = min(2*pause, maxAcceptPause)
			continue
		}
		if l.open.Add(1) <= l.maxConns {
			return l.admit(c), nil
		}
		l.open.Add(-1)
		l.refuse(c)
	}
}

func (l *drainListener) admit(c net.Conn) *drainConn {
	admitted := &drainConn{Conn: c, listener: l}
	admitted.proxy = sync.OnceValue(func() string { return l.proxies.Find(c) })
	if l.room != nil {
		admitted.seat.Evict = admitted.evict
		l.room.Use(&admitted.seat, 1)
	}
	return admitted
}

// refuse responds with 429 and closes the connection.
func (l *drainListener) refuse(c net.Conn) {
	if tcp, ok := c.(*net.TCPConn); ok && tcp.SetWriteDeadline(time.Now().Add(time.Second)) == nil {
		// This never blocks, because the socket's buffer is empty.
		fmt.Fprintf(tcp, "HTTP/1.1 429 Too Many Requests\r\nContent-Type: application/json\r\nRetry-After: 1\r\n"+
			"Connection: close\r\nContent-Length: %d\r\n\r\n%s", len(full), full)
	}
	if l.refusing.Add(1) > maxRefusing {
		l.refusing.Add(-1)
		c.Close()
		return
	}
	go func() {
		drainRest(c, drainTime)
		c.Close()
		l.refusing.Add(-1)
	}()
}

// drainRest ends the response and reads the rest of the request, for a limited time.
func drainRest(c net.Conn, limit time.Duration) {
	if half, ok := c.(interface{ CloseWrite() error }); ok && half.CloseWrite() == nil && c.SetReadDeadline(time.Now().Add(limit)) == nil {
		_, _ = io.CopyN(io.Discard, c, drainBytes) // the connection is closed in any case
	}
}

// drainConn continues to read for a short time when it is closed, if DrainOnClose was called.
type drainConn struct {
	net.Conn
	listener *drainListener
	closed   atomic.Bool
	// proxy describes the program on this machine that forwards the connection, or returns "".
	proxy    func() string
	drain    atomic.Bool
	seat     web.Seat // in the listener's room
	evicted  atomic.Bool
	senders  atomic.Pointer[atomic.Int64] // the count that includes this connection, or nil
	received bool                         // data has arrived; used by the reading goroutine only
}

// Unwrap returns the connection itself, for web.RawConn.
func (c *drainConn) Unwrap() net.Conn { return c.Conn }

func (c *drainConn) Read(p []byte) (int, error) {
	if c.evicted.Load() {
		return 0, os.ErrDeadlineExceeded
	}

	n, err := c.Conn.Read(p)
	c.received = c.received || n > 0
	return n, err
}

// DrainOnClose is for web.Drain.
func (c *drainConn) DrainOnClose() { c.drain.Store(true) }

// countAsSender adds a connection with a verified request to a count until it is closed, and renews its seat.
func (c *drainConn) countAsSender(senders *atomic.Int64) {
	if c.senders.Swap(senders) == nil {
		senders.Add(1)
	}
	if room := c.listener.room; room != nil {
		room.Renew(&c.seat)
	}
}

// evict ends all waiting for the client. A request that has arrived still gets its response, because the server sets a
// new deadline for that.
func (c *drainConn) evict() {
	c.evicted.Store(true)
	_ = c.SetDeadline(time.Now()) // fails if the connection is closed already
}

func (c *drainConn) Close() error {
	if c.drain.Swap(false) && !c.evicted.Load() {
		drainRest(c.Conn, drainBodyTime)
	}
	if !c.closed.Swap(true) {
		c.listener.open.Add(-1)
	}
	if senders := c.senders.Swap(nil); senders != nil {
		senders.Add(-1)
	}
	if room := c.listener.room; room != nil {
		room.Leave(&c.seat)
	}
	return c.Conn.Close()
}
