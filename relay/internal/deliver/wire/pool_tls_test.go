package wire_test

import (
	"bufio"
	"crypto/tls"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

// serveTLS is serve over TLS. It returns a request to the server, and lets the options trust it.
func serveTLS(t *testing.T, o *wire.Options, script func(p *peer)) *wire.Request {
	certified, roots := secureServer(t, noChange)
	config := &tls.Config{Certificates: certified.TLS.Certificates}
	s := serve(t, func(p *peer) {
		secured := tls.Server(p.Conn, config)
		script(&peer{Conn: secured, r: bufio.NewReader(secured), n: p.n})
	})
	o.RootCAs = roots
	return post(t, "https://"+s.addr+"/")
}

func TestTLSConnectionIsKeptLongerUnlessTheReceiverObjects(t *testing.T) {
	for header, lifetime := range map[string]time.Duration{
		"Server: x":                       30 * time.Second,
		"Keep-Alive: timeout=5, max=100":  4 * time.Second,
		"Keep-Alive: max=100, timeout=5":  4 * time.Second,
		"keep-alive: timeout=15":          14 * time.Second,
		"Keep-Alive: timeout=600":         30 * time.Second,
		"Keep-Alive: timeout=99999999999": 30 * time.Second,
	} {
		var k clock
		o := local()
		o.Now, o.IdleTimeout = k.now, 0
		req := serveTLS(t, &o, answers("HTTP/1.1 204 No Content\r\n"+header+"\r\n\r\n"))
		c := newClient(t, o)
		mustRespond(t, c, req)
		for _, idle := range []time.Duration{lifetime - 1, lifetime} {
			if k.advance(idle); mustRespond(t, c, req).Reused != (idle < lifetime) {
				t.Errorf("%s: wrong after %v", header, idle)
			}
		}
	}
}

func TestReceiverThatClosesAnIdleTLSConnectionGetsTheRequestOnce(t *testing.T) {
	for name, end := range map[string]func(p *peer, idle func()){
		"before the request": func(p *peer, idle func()) { p.Close(); idle() },
		"with the request on its way": func(p *peer, idle func()) {
			idle()
			_, _ = p.Conn.(*tls.Conn).NetConn().Read(make([]byte, 1))
			p.Close()
		},
	} {
		var k clock
		var handled atomic.Int32
		idle := make(chan struct{})
		o := local()
		o.Now, o.IdleTimeout = k.now, 0
		req := serveTLS(t, &o, func(p *peer) {
			p.request()
			first := handled.Add(1) == 1
			if p.say(ok200); first {
				end(p, func() { close(idle) })
			}
		})
		c := newClient(t, o)
		mustRespond(t, c, req)
		wait(t, idle)
		k.advance(5 * time.Second)
		if mustRespond(t, c, req); handled.Load() != 2 {
			t.Errorf("%s: the receiver handled %d requests", name, handled.Load())
		}
	}
}

func TestFullPoolKeepsNoTLSConnectionLonger(t *testing.T) {
	var k clock
	closed := make(chan struct{})
	o := local()
	o.Now, o.IdleTimeout, o.MaxIdle = k.now, 20*time.Millisecond, 1
	req := serveTLS(t, &o, func(p *peer) {
		answers(ok200)(p)
		close(closed)
	})
	mustRespond(t, newClient(t, o), req)
	k.advance(time.Second)
	wait(t, closed)
}

func TestNewConnectionResumesTheTLSSession(t *testing.T) {
	var k clock
	var resumed atomic.Bool
	o := local()
	o.Now, o.IdleTimeout = k.now, 0
	req := serveTLS(t, &o, func(p *peer) {
		p.request()
		resumed.Store(p.Conn.(*tls.Conn).ConnectionState().DidResume)
		p.say(ok200)
		p.hold()
	})
	c := newClient(t, o)
	for _, want := range []bool{false, true} {
		if mustRespond(t, c, req); resumed.Load() != want {
			t.Errorf("resumed=%v, want %v", resumed.Load(), want)
		}
		k.advance(time.Hour)
	}
}
