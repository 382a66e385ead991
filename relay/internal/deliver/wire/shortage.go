package wire

import (
	"context"
	"errors"
	"net"
	"syscall"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
)

// dialFunc is the type of net.Dialer.DialContext.
type dialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// dial connects to a receiver, the egress proxy or a name server. It has no
// keep-alive probes, because deadlines and the idle timeout find dead peers.
var dial = retryShortage((&net.Dialer{
	KeepAlive: -1,
	Resolver:  &net.Resolver{Dial: retryShortage(new(net.Dialer).DialContext)}, // for the egress proxy's name
}).DialContext)

// shortagePause is the time between two attempts to connect during a shortage.
const shortagePause = 50 * time.Millisecond

// retryShortage wraps a dialFunc so that it tries again, until ctx ends, while this node lacks a port, a file
// descriptor or memory for the connection. The receiver is not to blame for such a shortage.
func retryShortage(dial dialFunc) dialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		for {
			c, err := dial(ctx, network, address)
			if err == nil || !isShortage(err) && !noPort(ctx, dial, err) {
				return c, err
			}
			if !sleep.For(ctx, shortagePause) {
				return nil, err
			}
		}
	}
}

func isShortage(err error) bool {
	var no syscall.Errno
	errors.As(err, &no)
	return no == syscall.EMFILE || no == syscall.ENFILE || no == syscall.ENOBUFS || no == syscall.ENOMEM
}

// noPort reports whether err means that earlier connections to the same address use all ports. Linux returns the same
// error if the node has no IPv6 address of its own. Connecting a UDP socket distinguishes the two cases: it needs such
// an address, but no TCP port, and sends nothing.
func noPort(ctx context.Context, dial dialFunc, err error) bool {
	var op *net.OpError
	if !errors.Is(err, syscall.EADDRNOTAVAIL) || !errors.As(err, &op) || op.Addr == nil {
		return false
	}
	c, err := dial(ctx, "udp", op.Addr.String())
	if err == nil {
		_ = c.Close()
	}
	return !errors.Is(err, syscall.EADDRNOTAVAIL)
}
