package wire_test

import (
	"fmt"
	"net"
	"net/netip"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// needLoopbackRange skips the test unless all of 127.0.0.0/8 is local. macOS has only 127.0.0.1, and connections to the
// other addresses time out.
func needLoopbackRange(t *testing.T) {
	t.Helper()

	l, err := net.Listen("tcp", "127.1.2.3:0")
	if err != nil && runtime.GOOS != "linux" {
		t.Skip("needs more loopback addresses than 127.0.0.1:", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	l.Close()
}

// serveTwo starts servers on the same port of 127.0.0.1 and 127.0.0.2.
func serveTwo(t *testing.T, first, second func(*peer)) (a, b *server) {
	t.Helper()
	needLoopbackRange(t)

	for range 20 { // the port may be taken at the other address
		a = serve(t, first)
		l, err := net.Listen("tcp", "127.0.0.2:"+a.port)
		if err == nil {
			return a, serveAt(t, l, second)
		}
	}
	t.Fatal("no port is free at two addresses")
	return nil, nil
}

func TestNextAddressIsTriedAfterAFailedHandshake(t *testing.T) {
	needLoopbackRange(t)

	good, pool := secureServer(t, noChange)
	port := port(t, good.Listener.Addr().String())
	for name, script := range map[string]func(*peer){
		"hangs": (*peer).hold, "hangs up": func(p *peer) { _, _ = p.r.ReadByte() }, "speaks plainly": func(p *peer) { p.say(ok200) },
	} {
		t.Run(name, func(t *testing.T) {
			l, err := net.Listen("tcp", "127.0.0.2:"+port)
			if err != nil {
				t.Fatal(err)
			}
			bad := serveAt(t, l, script)
			o := local()
			// An address gets an even part of the time, but at least 2 s, and the last one gets the rest. Nothing listens
			// at those in the middle.
			o.RootCAs, o.Resolver = pool, fakeResolver{"example.com": {
				"127.0.0.2", "127.0.0.3", "127.0.0.4", "127.0.0.5", "127.0.0.6", "127.0.0.7", "127.0.0.8", "127.0.0.1",
			}}
			req := post(t, "https://example.com:"+port+"/")
			req.Timeout = 20 * time.Second
			resp := mustRespond(t, newClient(t, o), req)
			if resp.Remote != good.Listener.Addr().String() || bad.conns.Load() != 1 {
				t.Errorf("answered by %s, %d connections to the bad address", resp.Remote, bad.conns.Load())
			}
		})
	}
}

// After the first byte of the request was sent, no other address is tried, because the receiver may have the request.
func TestNoOtherAddressAfterTheRequest(t *testing.T) {
	// A slow connection to the first address may start one to the second.
	first, _ := serveTwo(t, func(p *peer) { p.request() }, func(p *peer) {
		if _, _, ok := p.request(); ok {
			t.Error("the second address received the request too")
		}
	})
	o := local()
	o.Resolver = fakeResolver{"shop.test": {"127.0.0.1", "127.0.0.2"}}
	mustFail(t, newClient(t, o), post(t, "http://shop.test:"+first.port+"/"), relay.AttemptConnectionReset)
}

// connectProxy starts a proxy that accepts CONNECT. It responds with what say returns for an address, or not at all if
// that is empty. Then it runs a script in the tunnel.
func connectProxy(t *testing.T, say func(to, head string) string, script func(*peer)) *server {
	return serve(t, func(p *peer) {
		head, _, ok := p.request()
		to, isConnect := strings.CutPrefix(strings.SplitN(head, " HTTP/1.1\r\n", 2)[0], "CONNECT ")
		if !ok || !isConnect || !strings.Contains(head, "\r\nHost: "+to+"\r\n") {
			t.Errorf("no CONNECT: %q", head)
			return
		}
		if response := say(to, head); response != "" {
			p.say(response)
			script(p)
		} else {
			p.hold()
		}
	})
}

const established = "HTTP/1.1 200 Connection established\r\n\r\n"

func through(t *testing.T, proxy *server, credentials string) wire.Options {
	t.Helper()
	p, err := wire.ParseProxy("http://" + credentials + proxy.addr)
	if err != nil {
		t.Fatal(err)
	}
	return wire.Options{Proxy: p, IdleTimeout: idleTimeout}
}

// With a proxy, the client still resolves and checks addresses itself. CONNECT contains the address, not the host name,
// and connections are reused as usual.
func TestProxyReceivesCheckedAddresses(t *testing.T) {
	asked := make(chan string, 4)
	proxy := connectProxy(t, func(to, head string) string {
		asked <- fmt.Sprint(to, strings.Contains(head, "\r\nProxy-Authorization: Basic dXNlcjpwQHNz\r\n"))
		return established
	}, answers(ok200))
	o := through(t, proxy, "user:p%40ss@")
	o.Resolver = fakeResolver{"shop.test": {"8.8.8.8"}, "inner.test": {"10.0.0.1"}}
	c := newClient(t, o)
	for i := range 2 {
		if resp := mustRespond(t, c, post(t, "http://shop.test/hook")); resp.Remote != "8.8.8.8:80" || resp.Reused != (i == 1) {
			t.Errorf("%d: %s reused=%v", i, resp.Remote, resp.Reused)
		}
	}
	if got := <-asked; got != "8.8.8.8:80true" || proxy.conns.Load() != 1 {
		t.Errorf("asked for %s, %d connections", got, proxy.conns.Load())
	}
	mustFail(t, c, post(t, "http://inner.test/"), relay.AttemptDestinationRefused)
	mustFail(t, c, post(t, "http://127.0.0.1/"), relay.AttemptDestinationRefused)
	if n := proxy.conns.Load(); n != 1 {
		t.Errorf("%d connections: the proxy received a refused request", n)
	}
}

// If the proxy cannot reach an address, or that address hangs, the next one is tried.
func TestNextAddressIsTriedThroughTheProxy(t *testing.T) {
	for name, response := range map[string]string{"refuses": "HTTP/1.1 502 Bad Gateway\r\nContent-Length: 0\r\n\r\n", "hangs": ""} {
		t.Run(name, func(t *testing.T) {
			proxy := connectProxy(t, func(to, _ string) string {
				if to == "[2001:4860:4860::8844]:80" {
					return established
				}
				return response
			}, answers(ok200))
			o := through(t, proxy, "")
			o.Resolver = fakeResolver{"shop.test": {"8.8.8.8", "8.8.4.4", "2001:4860:4860::8888", "2001:4860:4860::8844"}}
			if resp := mustRespond(t, newClient(t, o), post(t, "http://shop.test/")); resp.Remote != "[2001:4860:4860::8844]:80" {
				t.Errorf("answered by %s", resp.Remote)
			}
		})
	}
}

func TestProxyFailuresAreExplainedWithoutThePassword(t *testing.T) {
	gone := serve(t, answers(ok200))
	for name, c := range map[string]struct {
		response string
		code     relay.AttemptCode
		detail   string
	}{
		"credentials":  {"HTTP/1.1 407 Proxy Authentication Required\r\nContent-Length: 0\r\n\r\n", relay.AttemptProxy, "407"},
		"forbidden":    {"HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n", relay.AttemptProxy, "--egress-proxy-resolves"},
		"no proxy":     {"SSH-2.0-OpenSSH_9\r\n\r\n", relay.AttemptProxy, "not an HTTP proxy"},
		"more":         {established + ok200, relay.AttemptProxy, "more than its answer"},
		"endless head": {"HTTP/1.1 200 OK\r\nX: " + repeat(64<<10), relay.AttemptProxy, "not an HTTP proxy"},
		"silence":      {"", relay.AttemptTimeout, "egress proxy"},
	} {
		t.Run(name, func(t *testing.T) {
			proxy := connectProxy(t, func(string, string) string { return c.response }, (*peer).hold)
			req := post(t, "http://8.8.8.8/")
			if c.code == relay.AttemptTimeout {
				req.Timeout = 500 * time.Millisecond
			}
			err, _ := mustFail(t, newClient(t, through(t, proxy, "user:secret@")), req, c.code)
			if !strings.Contains(err.Explanation(), c.detail) || strings.Contains(err.Explanation(), "secret") {
				t.Errorf("%s, want it to tell %q", err, c.detail)
			}
		})
	}
	for _, raw := range []string{"", "proxy:3128", "https://user:secret@proxy:3128", "http://user:secret@proxy", "http://user:sec ret@proxy:1", "http://user:secret@proxy:3128/path", "http://user:%zz@proxy:3128"} {
		if _, err := wire.ParseProxy(raw); err == nil || strings.Contains(err.Error(), "sec") {
			t.Errorf("%q: %v", raw, err)
		}
	}
	o := through(t, gone, "")
	_ = gone.listener.Close()
	o.Policy = destination.Policy{Allow: func() []netip.Prefix { return []netip.Prefix{netip.MustParsePrefix("0.0.0.0/0")} }}
	mustFail(t, newClient(t, o), post(t, "http://8.8.8.8/"), relay.AttemptProxy)
}
