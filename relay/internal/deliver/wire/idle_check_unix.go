//go:build unix

package wire

import (
	"net"
	"syscall"
)

// idleChecker checks the receive queue of an idle connection. Its function and buffer are created once, so that a check
// allocates no memory.
type idleChecker struct {
	raw   syscall.RawConn
	check func(fd uintptr) (done bool)
	buf   [1]byte
	x     *exchange // until the check has run
	idle  bool
}

func newIdleChecker(c net.Conn) *idleChecker {
	sys, ok := c.(syscall.Conn)
	if !ok {
		return nil
	}
	raw, err := sys.SyscallConn()
	if err != nil {
		return nil
	}
	p := &idleChecker{raw: raw}
	p.check = func(fd uintptr) bool {
		x := p.x
		if x == nil {
			return true // the response has begun to arrive
		}
		p.x = nil
		_, _, err := syscall.Recvfrom(int(fd), p.buf[:], syscall.MSG_PEEK)
		p.idle = err == syscall.EAGAIN || err == syscall.EINTR
		if !p.idle || len(x.req.Body) > longBody { // while a long body is sent, another goroutine reads
			return true
		}
		x.send()
		return x.sendErr != nil
	}
	return p
}

// sendIfIdle reports whether an idle connection is still open and has received nothing. Anything that arrives while no
// request is in progress (the end of the connection, a 408, a TLS alert) is not the response to the next request.
//
// If the connection is idle, sendIfIdle also sends a short request and waits until something arrives. That saves a
// system call: a read would first find the receive queue empty once more.
func (c *conn) sendIfIdle(x *exchange) bool {
	p := c.checker
	if p == nil {
		return true
	}
	p.x, p.idle = x, true
	_ = p.raw.Read(p.check) // the next write or read returns the same error
	p.x = nil
	return p.idle
}
