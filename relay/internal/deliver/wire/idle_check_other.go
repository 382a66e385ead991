//go:build !unix

package wire

import "net"

// idleChecker only works on systems where a socket can be checked without blocking.
type idleChecker struct{}

func newIdleChecker(net.Conn) *idleChecker { return nil }

// sendIfIdle sends nothing and always returns true here. If the peer has closed the connection, the request is sent on
// a new one.
func (c *conn) sendIfIdle(*exchange) bool { return true }
