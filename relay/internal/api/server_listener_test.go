package api

import (
	"bufio"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// failing is a listener whose first accepts fail.
type failing struct {
	pipes
	errs []error
}

func (f *failing) Accept() (net.Conn, error) {
	if len(f.errs) > 0 {
		err := f.errs[0]
		f.errs = f.errs[1:]
		return nil, &net.OpError{Op: "accept", Net: "tcp", Err: err}
	}
	return f.pipes.Accept()
}

func TestAcceptRetriesAfterErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		l := &drainListener{maxConns: 1, log: slog.New(slog.NewTextHandler(&log, nil)), Listener: &failing{
			pipes: make(pipes), errs: []error{syscall.EMFILE, syscall.ENFILE, syscall.ECONNABORTED, syscall.ENOBUFS, syscall.ENOMEM, syscall.EPERM},
		}}
		go l.Listener.(*failing).dial()
		began := time.Now()
		c, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		c.Close()
		if took := time.Since(began); took < 100*time.Millisecond || took > time.Second {
			t.Errorf("it went on after %v", took)
		}
		if strings.Count(log.String(), "\n") != 1 || !strings.Contains(log.String(), "too many open files") {
			t.Errorf("logged %q", &log)
		}
		l.Listener.Close()
		if _, err := l.Accept(); !errors.Is(err, net.ErrClosed) {
			t.Errorf("after its end: %v", err)
		}
	})
}

// Clients above the limit get 429, and open connections keep working.
func TestConnectionsAreLimited(t *testing.T) {
	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	opt := bareOptions()
	opt.MaxConns = 4
	s := New(opt)

	served := make(chan error, 1)
	go func() { served <- s.Serve(tcp) }()
	dial := func() net.Conn {
		c, err := net.Dial("tcp", tcp.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	ask := func(c net.Conn) (status int, closes bool) {
		t.Helper()
		if _, err := io.WriteString(c, "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n"); err != nil {
			t.Fatal(err)
		}
		resp, err := http.ReadResponse(bufio.NewReader(c), nil)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		_, _ = io.Copy(io.Discard, resp.Body)
		return resp.StatusCode, resp.Close
	}
	var clients []net.Conn
	for i := range 4 {
		clients = append(clients, dial())
		if status, closes := ask(clients[i]); status != 200 || closes {
			t.Errorf("client %d: %d, closes %v", i, status, closes)
		}
	}
	dialled := time.Now()
	c := dial()
	defer c.Close()
	response, err := bufio.NewReader(c).ReadString('\n')
	if err != nil || !strings.HasPrefix(response, "HTTP/1.1 429 ") {
		t.Errorf("one client too many gets %q, %v", response, err)
	}
	for range 2 { // the second write would fail if the connection had been closed
		if _, err := io.WriteString(c, "POST /api/events HTTP/1.1\r\n"); err != nil && time.Since(dialled) < drainTime {
			t.Errorf("a client that sends its request after the response: %v", err)
		}
	}
	for i, c := range clients {
		if status, closes := ask(c); status != 200 || closes {
			t.Errorf("client %d, again: %d, closes %v", i, status, closes)
		}
		c.Close()
	}
	if err := s.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
	if err := <-served; err != nil {
		t.Error(err)
	}
}
