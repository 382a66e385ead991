package web

import (
	"io"
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// clientWatcher detects that the client of a request has closed its connection. A client that has only closed its
// sending side still waits for the response, and the kernel reports both cases alike until something is sent. Therefore
// it sends an interim response 100 Continue, which HTTP/1.1 allows at any time. A client that is gone answers it with a
// reset.
type clientWatcher struct {
	conn     net.Conn
	protocol string // HTTP/1.0 has no interim responses
	asked    bool
}

const goOn = "HTTP/1.1 100 Continue\r\n\r\n"

func (c *clientWatcher) left() bool {
	events, err := pollEvents(c.conn)
	switch {
	case err != nil || events&(unix.POLLHUP|unix.POLLERR) != 0:
		return true
	case events&unix.POLLRDHUP == 0 || c.asked || c.protocol != "HTTP/1.1":
		return false
	}
	c.asked = true
	// A client that takes nothing for so long would not get the response, either.
	if c.conn.SetWriteDeadline(time.Now().Add(WriteTime)) != nil {
		return true
	}
	_, err = io.WriteString(c.conn, goOn)
	return err != nil || c.conn.SetWriteDeadline(time.Time{}) != nil
}

// pollEvents returns the poll events of a connection, or 0 if there are none.
func pollEvents(c net.Conn) (events int16, err error) {
	if secure, ok := c.(interface{ NetConn() net.Conn }); ok {
		c = secure.NetConn()
	}
	sys, ok := c.(syscall.Conn)
	if !ok {
		return 0, nil
	}
	raw, err := sys.SyscallConn()
	if err != nil {
		return 0, err
	}
	err = raw.Control(func(fd uintptr) {
		poll := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}
		if n, err := unix.Poll(poll, 0); err == nil && n > 0 {
			events = poll[0].Revents
		}
	})
	return events, err
}
