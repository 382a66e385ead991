//go:build linux

package web

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/valyala/fasthttp"
)

// watched returns a client's connection, and a channel that is closed when the server notices that the client is gone.
func watched(t *testing.T) (client *net.TCPConn, here <-chan struct{}) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	dialled, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	conn, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := dialled.Write([]byte("GET")); err != nil { // the start of the next request
		t.Fatal(err)
	}
	var c fasthttp.RequestCtx
	c.Init2(wrapped{conn}, nil, false)
	ctx, stop := (&Request{RequestCtx: &c}).ClientContext()
	t.Cleanup(func() {
		stop()
		dialled.Close()
		conn.Close()
	})
	return dialled.(*net.TCPConn), ctx.Done()
}

// A closed connection is noticed even if the client had sent more data.
func TestClosedConnectionIsNoticed(t *testing.T) {
	client, left := watched(t)
	client.Close()
	select {
	case <-left:
	case <-time.After(time.Minute):
		t.Error("it is still waited for")
	}
}

// A client that has closed only its sending side still waits for the response.
func TestHalfClosedConnectionCounts(t *testing.T) {
	client, left := watched(t)
	if err := client.CloseWrite(); err != nil {
		t.Fatal(err)
	}
	said := make([]byte, len(goOn))
	if _, err := io.ReadFull(client, said); err != nil || string(said) != goOn {
		t.Fatalf("it was told %q: %v", said, err)
	}
	select {
	case <-left:
		t.Error("it is taken for gone")
	case <-time.After(3 * clientCheckInterval):
	}
}

// wrapped is a connection as the listener of package api returns it.
type wrapped struct{ net.Conn }

func (w wrapped) Unwrap() net.Conn { return w.Conn }
