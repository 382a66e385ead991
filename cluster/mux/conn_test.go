package mux

import (
	"bufio"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// noDeadlineConn is a connection without read deadlines. A process that was suspended sees the same: it reads old data
// before it notices that the deadline has passed.
type noDeadlineConn struct{ net.Conn }

func (noDeadlineConn) SetReadDeadline(time.Time) error { return nil }

// Frames that arrived during a long suspension are dropped, because their senders no longer rely on them.
func TestFramesFromBeforeASuspensionAreDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		here, there := net.Pipe()
		c := newConn(noDeadlineConn{here}, bufio.NewReader(here), Peer{}, false, time.Second, false)
		taken := make(chan struct{}, 2)
		go c.run(func(*conn, byte, uint64, []byte) { taken <- struct{}{} })
		defer c.close(errClosed)
		for n, after := range []time.Duration{2 * time.Second, 4 * time.Second} {
			time.Sleep(after)
			f := frame("x")
			seal(f, kindEcho, uint64(n))
			if _, err := there.Write(f); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		if len(taken) != 1 {
			t.Errorf("%d frames were handled, want 1", len(taken))
		}
	})
}
