package wire

import (
	"io"
	"net"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// patientConn has deadlines that are a minute later, because the machine may be busy between the header and the body.
type patientConn struct{ net.Conn }

func (c patientConn) SetDeadline(at time.Time) error { return c.Conn.SetDeadline(at.Add(time.Minute)) }

// Some receivers do not send the body before its header was acknowledged.
func TestHeaderIsAcknowledgedImmediately(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	raw, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer raw.Close()
	peer, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer peer.Close()
	c := &conn{raw: patientConn{raw}, rw: raw, checker: newIdleChecker(raw)}
	option := func(do func(fd int) error) {
		if e := c.checker.raw.Control(func(fd uintptr) { err = do(int(fd)) }); e != nil || err != nil {
			t.Fatal(e, err)
		}
	}
	// The state after a few requests.
	option(func(fd int) error { return syscall.SetsockoptInt(fd, syscall.IPPROTO_TCP, syscall.TCP_QUICKACK, 0) })

	target, err := destination.ParseURL("http://"+l.Addr().String(), false)
	if err != nil {
		t.Fatal(err)
	}
	x := newExchange()
	x.req, x.resp, x.deadline = &Request{Target: target}, new(Response), time.Now().Add(10*time.Second)
	done := make(chan struct{})
	go func() {
		defer close(done)
		x.run(c)
	}()
	io.WriteString(peer, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n")
	for quick := 0; quick == 0; runtime.Gosched() {
		select {
		case <-done:
			t.Fatal("the header was left to the kernel to acknowledge")
		default:
		}
		option(func(fd int) (err error) {
			quick, err = syscall.GetsockoptInt(fd, syscall.IPPROTO_TCP, syscall.TCP_QUICKACK)
			return err
		})
	}
	io.WriteString(peer, "ok")
	if <-done; string(x.resp.Body) != "ok" {
		t.Errorf("%q", x.resp.Body)
	}
}
