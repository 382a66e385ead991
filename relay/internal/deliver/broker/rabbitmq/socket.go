package rabbitmq

import (
	"bufio"
	"encoding/binary"
	"errors"
	"net"
	"sync/atomic"
)

// socket protects the node from two habits of the client library.
//
// After missed heartbeats, the library would wait for a write that a frozen broker blocks. So a failed read closes the
// connection. And it collects a returned message of any size that the server declares. So a message that is larger
// than any that was sent makes the read fail.
type socket struct {
	net.Conn
	largestBody atomic.Uint64 // of the messages that were sent

	// Only the library's reader uses these.
	in        *bufio.Reader
	frameLeft uint64 // unread bytes of the current frame
}

func newSocket(conn net.Conn) *socket { return &socket{Conn: conn, in: bufio.NewReader(conn)} }

// expect allows the broker to return a body.
func (s *socket) expect(body []byte) {
	size := uint64(len(body))
	for largest := s.largestBody.Load(); largest < size; largest = s.largestBody.Load() {
		s.largestBody.CompareAndSwap(largest, size)
	}
}

// Read implements net.Conn.
func (s *socket) Read(p []byte) (n int, err error) {
	if s.frameLeft == 0 {
		err = s.beginFrame()
	}
	if err == nil {
		n, err = s.in.Read(p[:min(uint64(len(p)), s.frameLeft)])
		s.frameLeft -= uint64(n)
	}

	if err != nil {
		s.Close()
	}
	return n, err
}

// A frame has a type, a channel and a length, then its payload and an end byte (AMQP 0-9-1, 4.2.3). The payload of a
// content header has a class and a weight, and then the size of the body.
const (
	frameHead         = 1 + 2 + 4
	contentHeaderType = 2
	bodySizeAt        = frameHead + 2 + 2
)

var errNeverSent = errors.New("the server returns a message that was never sent")

func (s *socket) beginFrame() error {
	head, err := s.in.Peek(frameHead)
	if err != nil {
		return err
	}

	s.frameLeft = frameHead + uint64(binary.BigEndian.Uint32(head[3:])) + 1
	if head[0] != contentHeaderType {
		return nil
	}

	head, err = s.in.Peek(bodySizeAt + 8)
	if err == nil && binary.BigEndian.Uint64(head[bodySizeAt:]) > s.largestBody.Load() {
		return errNeverSent
	}
	return err
}
