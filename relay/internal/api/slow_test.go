package api

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// pipes is a listener for connections in memory.
type pipes chan net.Conn

func (p pipes) Accept() (net.Conn, error) {
	if c, ok := <-p; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}
func (p pipes) Close() error   { close(p); return nil }
func (p pipes) Addr() net.Addr { return &net.TCPAddr{} }

func (p pipes) dial() net.Conn {
	near, far := net.Pipe()
	p <- far
	return near
}

// noPages is an admin UI without files.
type noPages struct{}

func (noPages) File(string) (text []byte, mediaType, tag string, immutable bool) { return }

// A slow client is disconnected after its time limit, with an error response if possible. The synctest bubble ends only
// if all goroutines have ended.
func TestSlowClientsAreDisconnected(t *testing.T) {
	warm(t)
	const post = "POST /api/events HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n"
	for _, c := range []struct {
		name, at, drip string
		reads          bool
		within         time.Duration
		status         int
	}{
		{"says nothing", "", "", true, headTime, 0},
		{"drips headers", "GET /healthz HTTP/1.1\r\nHost: localhost\r\n", "X-A: b\r\n", true, headTime, 408},
		{"drips a small body", fmt.Sprintf(post, 2000), "x", true, headTime, 408},
		{"drips a large body", fmt.Sprintf(post, 200_000), "x", true, web.BodyTime, 408},
		{"drips a batch", strings.Replace(fmt.Sprintf(post, 200_000), "events", "events/batch", 1), "x", true, web.BodyTime, 408},
		{"drips chunks", strings.Replace(fmt.Sprintf(post, 0), "Content-Length: 0", "Transfer-Encoding: chunked", 1), "1\r\nx\r\n", true, web.BodyTime, 408},
		{"never reads its answer", "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n", "", false, web.WriteTime, 0},
		{"idles between requests", "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n", "", true, idleTime, 200},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				opt := bareOptions()
				opt.Lease = starting{}
				s, l := New(opt), make(pipes)

				served := make(chan error)
				go func() { served <- s.Serve(l) }()
				began := time.Now()
				conn := l.dial()
				go drip(conn, c.at, c.drip)
				status := 0
				if c.reads {
					r := bufio.NewReader(conn)
					if resp, err := http.ReadResponse(r, nil); err == nil {
						status = resp.StatusCode
					}
					_, _ = io.Copy(io.Discard, r) // until the server closes the connection
				} else {
					time.Sleep(c.within + 3*time.Second)
					if _, err := io.ReadAll(conn); err != nil {
						t.Error(err)
					}
				}
				conn.Close()
				if took := time.Since(began); status != c.status || took < c.within || took > c.within+5*time.Second {
					t.Errorf("answered %d and closed after %v, want %d after %v", status, took, c.status, c.within)
				}
				if err := s.Shutdown(t.Context()); err != nil {
					t.Error(err)
				}
				<-served
				time.Sleep(time.Minute) // idle workers end after some time
			})
		})
	}
}

func drip(conn net.Conn, at, drop string) {
	_, err := io.WriteString(conn, at)
	for err == nil && drop != "" {
		time.Sleep(time.Second)
		_, err = io.WriteString(conn, drop)
	}
}

// warm starts the clock of the HTTP server, which never ends, outside of the bubble.
func warm(t *testing.T) {
	s, l := New(bareOptions()), make(pipes)
	served := make(chan error)
	go func() { served <- s.Serve(l) }()
	conn := l.dial()
	go drip(conn, "GET /healthz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n", "")
	if _, err := io.ReadAll(conn); err != nil {
		t.Fatal(err)
	}
	if err := s.Shutdown(t.Context()); err != nil {
		t.Fatal(err)
	}
	<-served
}

func TestTakesGzip(t *testing.T) {
	for header, want := range map[string]bool{
		"": false, "gzip": true, "GZIP": true, "x-gzip": true, "br": false, "br, gzip": true, "deflate, gzip;q=0.5": true, "gzip;q=0": false, "gzip; q=0.000, br": false, "*": true, "*;q=0": false,
		"gzip;q=0, *": false, "identity;q=1, gzip;q=0.5": false, "identity;q=0.2, gzip;q=0.5": true, "gzip;q=x": false, "gzip;q=2": false, "identity": false,
	} {
		if got := takesGzip([][]byte{[]byte(header)}); got != want {
			t.Errorf("%q: %v", header, got)
		}
	}
}

func TestRequestID(t *testing.T) {
	for given, kept := range map[string]bool{"a-1_2.3:4+5/6=7@8": true, strings.Repeat("x", 128): true, "": false, strings.Repeat("x", 129): false, "a b": false, "a\"b": false, "ä": false, "a,b": false} {
		if got := requestID([]byte(given)); (got == given) != kept || got == "" {
			t.Errorf("%q became %q", given, got)
		}
	}
	if a, b := requestID(nil), requestID(nil); a == b || len(a) != 36 {
		t.Errorf("made %s and %s", a, b)
	}
}
