package wire_test

import (
	"io"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

func TestConnectOnlySendsNothing(t *testing.T) {
	received := make(chan []byte, 1)
	receiver := serve(t, func(p *peer) {
		all, _ := io.ReadAll(p.r)
		received <- all
	})

	req := receiver.post(t)
	req.ConnectOnly = true
	if err := newClient(t, local()).Do(req, new(wire.Response)); err != nil {
		t.Fatal(err)
	}
	if got := <-received; len(got) > 0 {
		t.Errorf("the receiver got %q", got)
	}
}

func TestConnectOnlyAsksAForwardingProxyForATunnel(t *testing.T) {
	for status, works := range map[string]bool{"200": true, "403": true, "407": false, "503": false} {
		proxy := serve(t, func(p *peer) {
			p.say("HTTP/1.1 " + status + " Text\r\nContent-Length: 0\r\n\r\n")
			p.hold()
		})

		req := post(t, "http://shop.test/hook")
		req.ConnectOnly = true
		if err := clientOfNameProxy(t, proxy, "").Do(req, new(wire.Response)); (err == nil) != works {
			t.Errorf("after the status %s, the error is %v", status, err)
		}
	}
}

func TestConnectOnlyTestsTheUplinkOfAProxyWithoutTunnels(t *testing.T) {
	for answer, works := range map[string]bool{
		"501 Not Implemented": true,
		"403 Forbidden\r\nX-Squid-Error: ERR_ACCESS_DENIED 0": true,
		"503 Unavailable\r\nX-Squid-Error: ERR_DNS_FAIL 0":    false,
	} {
		proxy := serve(t, func(p *peer) {
			if head, _, _ := p.request(); strings.HasPrefix(head, "OPTIONS http://shop.test/ HTTP") {
				p.say("HTTP/1.1 " + answer + "\r\n\r\n")
			} else {
				p.say("HTTP/1.1 403 Forbidden\r\n\r\n")
			}
		})

		req := post(t, "http://shop.test/hook")
		req.ConnectOnly = true
		if err := clientOfNameProxy(t, proxy, "").Do(req, new(wire.Response)); (err == nil) != works {
			t.Errorf("after %q, the error is %v", answer, err)
		}
	}
}
