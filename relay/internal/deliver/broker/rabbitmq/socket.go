package rabbitmq

import (
	"bufio"
	"encoding/binary"
	"errors"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
)

// socket protects the node from two habits of the client library.
//
// After missed heartbeats, the library would wait for a write that a frozen broker blocks. So a failed read closes the
// connection. And it collects a returned message of any size that the server declares. So a message that is larger
// than any that was sent makes the read fail.
//
// It also sends many messages with one system call, for each of which the library would make one or two.
type socket struct {
	net.Conn
	largestBody atomic.Uint64 // of the messages that were sent

	// Only the library's reader uses these.
	in        *bufio.Reader
	frameLeft uint64 // unread bytes of the current frame

	room    sync.Cond // signals that unsent was emptied; its lock guards the fields below
	unsent  []byte
	spare   []byte // only send uses it, also without the lock
	sending bool   // send is running
}

// maxUnsent is the number of unsent bytes from which Write blocks.
const maxUnsent = 64 << 10

func newSocket(conn net.Conn) *socket {
	return &socket{Conn: conn, in: bufio.NewReader(conn), room: sync.Cond{L: new(sync.Mutex)}}
}

// Write implements net.Conn. If the bytes can't be sent, the connection is closed, so the next Read fails.
func (s *socket) Write(p []byte) (int, error) {
	s.room.L.Lock()
	defer s.room.L.Unlock()
	for len(s.unsent) >= maxUnsent {
		s.room.Wait()
	}

	s.unsent = append(s.unsent, p...)
	if !s.sending {
		s.sending = true
		go s.send()
	}
	return len(p), nil
}

// send writes to the connection until nothing is unsent.
func (s *socket) send() {
	runtime.Gosched() // attempts that are ready to run add their messages first

	s.room.L.Lock()
	defer s.room.L.Unlock()
	for len(s.unsent) > 0 {
		s.unsent, s.spare = s.spare[:0], s.unsent
		s.room.Broadcast()

		s.room.L.Unlock()
		if _, err := s.Conn.Write(s.spare); err != nil {
			s.Close()
		}
		s.room.L.Lock()
	}
	s.sending = false
}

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
