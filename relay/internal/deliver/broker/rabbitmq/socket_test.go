package rabbitmq

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"testing"
	"testing/iotest"
)

// fakeConn has what a server sends.
type fakeConn struct {
	net.Conn
	from   io.Reader
	closed bool
}

func (c *fakeConn) Read(p []byte) (int, error) { return c.from.Read(p) }

func (c *fakeConn) Close() error {
	c.closed = true
	return nil
}

func frame(kind byte, payload []byte) []byte {
	b := binary.BigEndian.AppendUint32([]byte{kind, 0, 1}, uint32(len(payload)))
	return append(append(b, payload...), 0xce)
}

func contentHeader(bodySize uint64) []byte {
	return frame(contentHeaderType, binary.BigEndian.AppendUint64([]byte{0, 60, 0, 0}, bodySize))
}

func TestFramesPassUntilOneDeclaresMoreThanWasSent(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		var good []byte
		for range random.IntN(10) {
			// The bodies look like frames themselves.
			good = append(good, contentHeader(random.Uint64N(101))...)
			good = append(good, frame(3, bytes.Repeat(contentHeader(1<<40), random.IntN(300)))...)
		}

		conn := &fakeConn{from: iotest.HalfReader(bytes.NewReader(append(good, contentHeader(101)...)))}
		s := newSocket(conn)
		s.expect(make([]byte, 100))
		s.expect(nil)

		got, err := io.ReadAll(s)
		if !bytes.Equal(got, good) || !errors.Is(err, errNeverSent) || !conn.closed {
			t.Fatalf("%d of %d bytes were read, with %v; closed: %v", len(got), len(good), err, conn.closed)
		}
	}
}

func FuzzSocketChangesNothing(f *testing.F) {
	f.Add(append(contentHeader(0), frame(8, nil)...))
	f.Add([]byte("HTTP/1.1 400 Bad Request\r\n"))

	f.Fuzz(func(t *testing.T, sent []byte) {
		conn := &fakeConn{from: bytes.NewReader(sent)}
		if got, _ := io.ReadAll(newSocket(conn)); !bytes.HasPrefix(sent, got) || !conn.closed {
			t.Errorf("read %q; closed: %v", got, conn.closed)
		}
	})
}
