package wire_test

import (
	"io"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// clientOfNameProxy returns a client whose proxy resolves host names. Lookups by the client itself fail.
func clientOfNameProxy(t *testing.T, proxy *server, credentials string) *wire.Client {
	t.Helper()
	o := through(t, proxy, credentials)
	o.Policy.ProxyResolves, o.Resolver = true, fakeResolver{}
	return newClient(t, o)
}

func TestHTTPRequestIsForwardedByName(t *testing.T) {
	heads := make(chan string, 4)
	proxy := serve(t, func(p *peer) {
		for {
			head, body, ok := p.request()
			if !ok {
				return
			}
			heads <- head + string(body[:min(len(body), 20)])
			p.say(ok200)
		}
	})
	c := clientOfNameProxy(t, proxy, "user:secret@")
	req := post(t, "http://shop.test:8080/hook?a=1")
	req.HeaderLines = append(req.HeaderLines, "PROXY-authorization: Basic AAAA\r\nWebhook-Signature: v1,abc\r\n"...)
	for i, body := range []string{`{"id":"evt_1"}`, repeat(64 << 10)} {
		req.Body = []byte(body)
		if resp := mustRespond(t, c, req); resp.Status != 200 || resp.Reused != (i == 1) || resp.Remote != "shop.test:8080" {
			t.Errorf("%d: status %d of %s, reused=%v", i, resp.Status, resp.Remote, resp.Reused)
		}
		want := "POST http://shop.test:8080/hook?a=1 HTTP/1.1\r\nProxy-Authorization: Basic dXNlcjpzZWNyZXQ=\r\n" +
			"Host: shop.test:8080\r\nContent-Type: application/json\r\nWebhook-Signature: v1,abc\r\nContent-Length: "
		if got := <-heads; !strings.HasPrefix(got, want) || !strings.HasSuffix(got, "\r\n\r\n"+body[:min(len(body), 20)]) {
			t.Errorf("%d: sent %q", i, got)
		}
	}
}

func TestForwardedRequestHasItsMethodAndPath(t *testing.T) {
	heads := make(chan string, 1)
	proxy := serve(t, func(p *peer) {
		head, _, _ := p.request()
		heads <- head
		p.say(ok200)
	})
	req := post(t, "http://shop.test/hook?a=1")
	req.Method, req.Path = "DELETE", "/orders/7?v=2"
	mustRespond(t, clientOfNameProxy(t, proxy, ""), req)
	if got := <-heads; !strings.HasPrefix(got, "DELETE http://shop.test/hook/orders/7?a=1&v=2 HTTP/1.1\r\n") {
		t.Errorf("sent %q", got)
	}
}

// For https, the proxy receives the name in CONNECT and sees nothing of the request.
func TestHTTPSRequestIsTunneledByName(t *testing.T) {
	asked := make(chan string, 1)
	proxy := connectProxy(t, func(to, _ string) string {
		asked <- to
		return established
	}, func(p *peer) { _, _ = p.r.ReadByte() })
	mustFail(t, clientOfNameProxy(t, proxy, ""), post(t, "https://shop.test/"), relay.AttemptTLS)
	if got := <-asked; got != "shop.test:443" {
		t.Errorf("CONNECT %s", got)
	}
}

func TestConnectionToABrokerIsTunneled(t *testing.T) {
	proxy := connectProxy(t, func(to, _ string) string {
		if to != "broker.test:9092" {
			t.Errorf("CONNECT %s", to)
		}
		return established
	}, func(p *peer) { _, _ = io.CopyN(p, p.r, 1) })

	host, _ := destination.ParseHost("broker.test", "9092", false)
	conn, failure := clientOfNameProxy(t, proxy, "").Dial(&wire.Request{Target: host, Timeout: time.Minute})
	if failure != nil {
		t.Fatal(failure)
	}
	defer conn.Close()

	echo := make([]byte, 1)
	_, _ = conn.Write([]byte("x"))
	if _, err := conn.Read(echo); err != nil || string(echo) != "x" {
		t.Errorf("read %q, %v", echo, err)
	}
}

// The proxy never sees requests that can be refused without a lookup.
func TestRefusedRequestsDoNotReachTheProxy(t *testing.T) {
	proxy := serve(t, answers(ok200))
	c := clientOfNameProxy(t, proxy, "")
	for _, url := range []string{"http://127.0.0.1/", "https://10.0.0.1/", "http://[::ffff:169.254.169.254]/", "http://localhost/", "http://api.localhost/"} {
		mustFail(t, c, post(t, url), relay.AttemptDestinationRefused)
	}
	narrow := post(t, "http://shop.test/")
	mustRespond(t, c, narrow) // leaves an idle connection, which must not be reused
	narrow.Whitelist = []netip.Prefix{netip.MustParsePrefix("8.8.8.8/32")}
	if err, _ := mustFail(t, c, narrow, relay.AttemptDestinationRefused); !strings.Contains(err.Explanation(), "ip_whitelist") {
		t.Errorf("%s", err)
	}
	literal := post(t, "http://8.8.8.8/")
	literal.Whitelist = narrow.Whitelist
	mustRespond(t, c, literal)
	if n := proxy.conns.Load(); n != 2 {
		t.Errorf("%d connections, want 2", n)
	}
}

// If the proxy itself responds, the attempt fails with the code proxy. Only the proxy's headers distinguish its
// responses from the receiver's.
func TestResponsesOfTheProxyItselfAreErrors(t *testing.T) {
	for name, c := range map[string]struct {
		head   string
		detail string // empty if the response is the receiver's
	}{
		"credentials":           {"407 Proxy Authentication Required\r\n", "407"},
		"Squid":                 {"503 Service Unavailable\r\nX-Squid-Error: ERR_DNS_FAIL 0\r\nRetry-After: 9\r\n", "answered 503 (ERR_DNS_FAIL)"},
		"smokescreen":           {"502 Bad Gateway\r\nX-Smokescreen-Error: 10.1.2.3 is private\r\n", "answered 502"},
		"tinyproxy":             {"403 Filtered\r\nServer: tinyproxy/1.11.1\r\n", "answered 403"},
		"RFC 9209":              {"502 Bad Gateway\r\nProxy-Status: egress; error=dns_error\r\n", "answered 502"},
		"receiver":              {"502 Bad Gateway\r\nServer: nginx\r\n", ""},
		"receiver, good answer": {"200 OK\r\nX-Squid-Error: ERR_DNS_FAIL 0\r\n", ""},
	} {
		t.Run(name, func(t *testing.T) {
			client := clientOfNameProxy(t, serve(t, answers("HTTP/1.1 "+c.head+"Content-Length: 0\r\n\r\n")), "")
			req := post(t, "http://shop.test/")
			if c.detail == "" {
				mustRespond(t, client, req)
				return
			}
			err, resp := mustFail(t, client, req, relay.AttemptProxy)
			if !strings.Contains(err.Explanation(), c.detail) || resp.RetryAfter != "" {
				t.Errorf("%s, want %q", err, c.detail)
			}
			resp.VisitHeader(func(key, value []byte) {
				if strings.Contains(string(value), "10.1.2.3") {
					t.Errorf("%s reveals an address of the operator's network", key)
				}
			})
		})
	}
}
