package wire_test

import (
	"io"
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
			p.say("HTTP/1.1 " + status + " Text\r\n\r\n")
			p.hold()
		})

		req := post(t, "http://shop.test/hook")
		req.ConnectOnly = true
		if err := clientOfNameProxy(t, proxy, "").Do(req, new(wire.Response)); (err == nil) != works {
			t.Errorf("after the status %s, the error is %v", status, err)
		}
	}
}
