package wire_test

import (
	"context"
	"io"
	"net"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

type silentResolver struct{}

func (silentResolver) LookupNetIP(ctx context.Context, _, _ string) ([]netip.Addr, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

// dialSilentPeer never connects to port 1. The peer at port 2 reads nothing, and all others answer nothing.
func dialSilentPeer(ctx context.Context, _, address string) (net.Conn, error) {
	port := netip.MustParseAddrPort(address).Port()
	if port == 1 {
		<-ctx.Done()
		return nil, ctx.Err()
	}

	own, other := net.Pipe()
	if port != 2 {
		go func() { _, _ = io.Copy(io.Discard, other) }()
	}
	return own, nil
}

func TestCloseAbortsEveryPhaseOfAnAttempt(t *testing.T) {
	proxy, err := wire.ParseProxy("http://127.0.0.1:3128")
	if err != nil {
		t.Fatal(err)
	}

	for phase, c := range map[string]struct {
		url    string
		proxy  *wire.Proxy
		byName bool
	}{
		"lookup":         {url: "http://shop.example/"},
		"dial":           {url: "http://127.0.0.1:1/"},
		"handshake":      {url: "https://127.0.0.1/"},
		"request":        {url: "http://127.0.0.1:2/"},
		"response":       {url: "http://127.0.0.1/"},
		"tunnel":         {"https://127.0.0.1/", proxy, false},
		"tunnel by name": {"https://shop.example/", proxy, true},
		"forwarding":     {"http://shop.example/", proxy, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			target, err := destination.ParseURL(c.url, false)
			if err != nil {
				t.Fatal(err)
			}
			policy := local().Policy
			policy.ProxyResolves = c.byName
			client := wire.New(wire.Options{Policy: policy, Resolver: silentResolver{}, Dial: dialSilentPeer, Proxy: c.proxy})

			began := time.Now()
			time.AfterFunc(time.Second, client.Close)
			failure := client.Do(&wire.Request{Target: target, Timeout: time.Minute}, new(wire.Response))
			if took := time.Since(began); failure == nil || took != time.Second {
				t.Errorf("%s: the attempt ended with %v after %v of virtual time", phase, failure, took)
			}
		})
	}
}
