package wire_test

import (
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// clock is a clock that tests control.
type clock struct{ ns atomic.Int64 }

func (c *clock) now() time.Time          { return time.Unix(1e9, c.ns.Load()) }
func (c *clock) advance(d time.Duration) { c.ns.Add(int64(d)) }

func TestIdleConnectionExpires(t *testing.T) {
	var k clock
	o := local()
	o.Now, o.IdleTimeout = k.now, 0 // the default, 4 s
	c := newClient(t, o)
	s := serve(t, answers(ok200))
	for _, step := range []struct {
		wait   time.Duration
		reused bool
	}{{0, false}, {0, true}, {4*time.Second - 1, true}, {4 * time.Second, false}, {0, true}} {
		k.advance(step.wait)
		if resp := mustRespond(t, c, s.post(t)); resp.Reused != step.reused {
			t.Errorf("after %v: reused=%v", step.wait, resp.Reused)
		}
	}
}

func TestExpiredConnectionIsClosed(t *testing.T) {
	closed := make(chan struct{})
	s := serve(t, func(p *peer) {
		p.request()
		p.say(ok200)
		p.hold()
		close(closed)
	})
	o := local()
	o.IdleTimeout = 20 * time.Millisecond
	mustRespond(t, newClient(t, o), s.post(t))
	wait(t, closed)
}

func TestIdleConnectionsPerHostAreLimited(t *testing.T) {
	arrived, closed := make(chan struct{}, 2), make(chan int, 2)
	release := make(chan struct{})
	s := serve(t, func(p *peer) {
		p.request()
		arrived <- struct{}{}
		<-release
		p.say(ok200)
		p.hold()
		closed <- p.n
	})
	o := local()
	o.MaxIdlePerHost, o.Now = 1, new(clock).now
	c := newClient(t, o)
	done := make(chan *relay.AttemptError, 2)
	for range 2 {
		req := s.post(t)
		go func() { done <- c.Do(req, new(wire.Response)) }()
	}
	<-arrived
	<-arrived
	close(release)
	for range 2 {
		if err := <-done; err != nil {
			t.Error(err)
		}
	}
	wait(t, closed)
	select {
	case n := <-closed:
		t.Errorf("connection %d closed too", n)
	default:
	}
}

func TestCloseEndsIdleConnections(t *testing.T) {
	closed := make(chan struct{}, 2)
	s := serve(t, func(p *peer) {
		answers(ok200)(p)
		closed <- struct{}{}
	})
	c := wire.New(local())
	mustRespond(t, c, s.post(t))
	c.Close()
	c.Close()
	wait(t, closed)
	if c.Do(s.post(t), new(wire.Response)) == nil {
		t.Error("a closed client has sent a request")
	}
}

// redialScript responds to the first request of the first connection. It reads the second request completely and then
// misbehaves, so that the client notices only by the missing response. Later connections run later.
func redialScript(misbehave, later func(p *peer)) func(*peer) {
	return func(p *peer) {
		if p.n > 1 {
			later(p)
			return
		}
		p.request()
		p.say(ok200)
		p.request()
		misbehave(p)
	}
}

func TestReusedConnectionThatEndsIsRedialled(t *testing.T) {
	for name, end := range map[string]func(p *peer){
		"closed": func(*peer) {},
		"reset":  func(p *peer) { _ = p.Conn.(interface{ SetLinger(int) error }).SetLinger(0) },
	} {
		t.Run(name, func(t *testing.T) {
			s := serve(t, redialScript(end, answers(ok200)))
			c := newClient(t, local())
			mustRespond(t, c, s.post(t))
			resp := mustRespond(t, c, s.post(t))
			if resp.Reused || resp.Connect <= 0 || s.conns.Load() != 2 {
				t.Errorf("reused=%v connect=%v connections=%d", resp.Reused, resp.Connect, s.conns.Load())
			}
		})
	}
}

func TestRedialIsDoneOnce(t *testing.T) {
	s := serve(t, redialScript(func(*peer) {}, func(p *peer) { p.request() }))
	c := newClient(t, local())
	mustRespond(t, c, s.post(t))
	mustFail(t, c, s.post(t), relay.AttemptConnectionReset)
	if n := s.conns.Load(); n != 2 {
		t.Errorf("%d connections, want 2", n)
	}
}

// After a request was lost on one idle connection, it is not tried on the others.
func TestRequestIsLostOnOneIdleConnectionAtMost(t *testing.T) {
	const idle = 3
	var connected sync.WaitGroup
	connected.Add(idle)
	var lost atomic.Int32
	s := serve(t, func(p *peer) {
		if p.n > idle {
			answers(ok200)(p)
			return
		}
		p.request()
		connected.Done()
		connected.Wait()
		p.say(ok200)
		if _, _, ok := p.request(); ok {
			lost.Add(1)
		}
	})
	c := newClient(t, local())
	var first sync.WaitGroup
	for range idle {
		first.Go(func() { mustRespond(t, c, s.post(t)) })
	}
	first.Wait()
	mustRespond(t, c, s.post(t))
	if n := lost.Load(); n != 1 {
		t.Errorf("the request was sent on %d idle connections", n)
	}
}

// A receiver may respond without reading a long body, also on a connection that was used before.
func TestEarlyResponseOnAReusedConnection(t *testing.T) {
	done := make(chan struct{})
	defer close(done)
	s := serve(t, func(p *peer) {
		p.request()
		p.say(ok200)
		if _, err := p.r.Peek(1); err == nil {
			p.say("HTTP/1.1 413 Too Large\r\nContent-Length: 0\r\n\r\n")
		}
		<-done
	})
	c := newClient(t, local())
	mustRespond(t, c, s.post(t))
	req := s.post(t)
	req.Body, req.Timeout = make([]byte, 64<<20), time.Minute // more than the buffers of the sockets hold
	if resp := mustRespond(t, c, req); resp.Status != 413 || !resp.Reused {
		t.Errorf("status %d, reused: %v", resp.Status, resp.Reused)
	}
}

func TestNoRedialAfterAByteOfTheResponse(t *testing.T) {
	s := serve(t, redialScript(func(p *peer) { p.say("H") }, answers(ok200)))
	c := newClient(t, local())
	mustRespond(t, c, s.post(t))
	mustFail(t, c, s.post(t), relay.AttemptConnectionReset)
	if n := s.conns.Load(); n != 1 {
		t.Errorf("%d connections, want 1", n)
	}
}

func TestNoRedialAfterANewConnectionEnds(t *testing.T) {
	s := serve(t, func(p *peer) { p.request() })
	mustFail(t, newClient(t, local()), s.post(t), relay.AttemptConnectionReset)
	if n := s.conns.Load(); n != 1 {
		t.Errorf("%d connections, want 1", n)
	}
}

// A slow connection may still respond, so the request must not be sent again.
func TestNoRedialAfterTimeout(t *testing.T) {
	s := serve(t, redialScript((*peer).hold, answers(ok200)))
	c := newClient(t, local())
	mustRespond(t, c, s.post(t))
	req := s.post(t)
	req.Timeout = 50 * time.Millisecond
	mustFail(t, c, req, relay.AttemptTimeout)
	if n := s.conns.Load(); n != 1 {
		t.Errorf("%d connections, want 1", n)
	}
}

// Data that arrives on an idle connection is not the response to the next request.
func TestStrayResponseIsIgnored(t *testing.T) {
	answered, strayed := make(chan struct{}), make(chan struct{})
	s := serve(t, func(p *peer) {
		if p.n > 1 {
			answers(ok200)(p)
			return
		}
		p.request()
		p.say(ok200)
		<-answered
		p.say("HTTP/1.1 408 Request Timeout\r\nContent-Length: 0\r\n\r\n")
		close(strayed)
		p.hold()
	})
	c := newClient(t, local())
	mustRespond(t, c, s.post(t))
	close(answered)
	wait(t, strayed)
	if resp := mustRespond(t, c, s.post(t)); resp.Status != 200 || resp.Reused {
		t.Errorf("status %d reused=%v", resp.Status, resp.Reused)
	}
}

func TestWhitelistAppliesToIdleConnections(t *testing.T) {
	s := serve(t, answers(ok200))
	o := local()
	o.Resolver = fakeResolver{"shop.test": {"127.0.0.1"}}
	c := newClient(t, o)
	url := "http://shop.test:" + s.port + "/"
	mustRespond(t, c, post(t, url))

	narrow := post(t, url)
	narrow.Whitelist = []netip.Prefix{netip.MustParsePrefix("127.0.0.2/32")}
	mustFail(t, c, narrow, relay.AttemptDestinationRefused)

	wide := post(t, url)
	wide.Whitelist = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}
	if resp := mustRespond(t, c, wide); !resp.Reused {
		t.Error("an allowed kept connection was not used")
	}
}

// The operator's rules may change while a connection is open.
func TestPolicyAppliesToIdleConnections(t *testing.T) {
	s := serve(t, answers(ok200))
	o := local()
	allowed := true
	o.Policy = destination.Policy{AllowLoopback: func() bool { return allowed }}
	c := newClient(t, o)
	mustRespond(t, c, s.post(t))
	allowed = false
	mustFail(t, c, s.post(t), relay.AttemptDestinationRefused)
	allowed = true
	if resp := mustRespond(t, c, s.post(t)); !resp.Reused {
		t.Error("an allowed kept connection was not used")
	}
}

// A connection is only reused for the host that it was opened for, even if two names share an address.
func TestNoReuseAcrossHosts(t *testing.T) {
	s := serve(t, answers(ok200))
	o := local()
	o.Resolver = fakeResolver{"a.test": {"127.0.0.1"}, "b.test": {"127.0.0.1"}}
	c := newClient(t, o)
	mustRespond(t, c, post(t, "http://a.test:"+s.port+"/"))
	if resp := mustRespond(t, c, post(t, "http://b.test:"+s.port+"/")); resp.Reused {
		t.Error("reused another host's connection")
	}
}

func TestIdleConnectionsOfAllHostsAreLimited(t *testing.T) {
	o := local()
	o.MaxIdle, o.Now = 2, new(clock).now
	c := newClient(t, o)
	servers := []*server{serve(t, answers(ok200)), serve(t, answers(ok200)), serve(t, answers(ok200))}
	for round := range 2 {
		for i, s := range servers {
			if resp := mustRespond(t, c, s.post(t)); resp.Reused != (round == 1 && i < 2) {
				t.Errorf("round %d, host %d: reused=%v", round, i, resp.Reused)
			}
		}
	}
}

// If a receiver does not keep the connection, it gets time to close it first. Then its port is in TIME_WAIT, not this
// node's.
func TestReceiverClosesFirst(t *testing.T) {
	var k clock
	ended := make(chan int64, 2) // the time when the client closed
	s := serve(t, func(p *peer) {
		p.request()
		p.say("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n")
		_ = p.Conn.(*net.TCPConn).CloseWrite()
		_, _ = p.r.ReadByte()
		ended <- k.ns.Load()
	})
	o := local()
	o.Now, o.IdleTimeout = k.now, 20*time.Millisecond // the client checks for expired connections all the time
	c := newClient(t, o)
	for range 2 {
		if resp := mustRespond(t, c, s.post(t)); resp.Reused {
			t.Error("a connection that ends was used again")
		}
	}
	k.advance(time.Second)
	for range 2 {
		if at := <-ended; at == 0 {
			t.Error("the client closed the connection immediately")
		}
	}
}

// Connections that the receivers are about to close make room for reusable ones.
func TestReusableConnectionReplacesAClosingOne(t *testing.T) {
	closed := make(chan int, 2)
	leaving := serve(t, func(p *peer) {
		p.request()
		p.say("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n")
		p.hold()
		closed <- p.n
	})
	o := local()
	o.MaxIdle, o.Now = 2, new(clock).now
	c := newClient(t, o)
	for range 2 {
		mustRespond(t, c, leaving.post(t))
	}
	good := serve(t, answers(ok200))
	for _, reused := range []bool{false, true} {
		if resp := mustRespond(t, c, good.post(t)); resp.Reused != reused {
			t.Fatalf("reused=%v, want %v", resp.Reused, reused)
		}
	}
	if n := <-closed; n != 1 {
		t.Errorf("connection %d was closed, want the oldest", n)
	}
	select {
	case n := <-closed:
		t.Errorf("connection %d closed too", n)
	default:
	}
}

func TestNewConnectionReplacesAnIdleOneIfNoFileIsLeft(t *testing.T) {
	closed := make(chan struct{})
	first := serve(t, func(p *peer) {
		answers(ok200)(p)
		close(closed)
	})
	o := local()
	o.MaxOpen, o.Now = 1, new(clock).now
	c, second := newClient(t, o), serve(t, answers(ok200))
	mustRespond(t, c, first.post(t))
	mustRespond(t, c, second.post(t))
	wait(t, closed)
	if !mustRespond(t, c, second.post(t)).Reused {
		t.Error("the new connection was not kept")
	}
}
