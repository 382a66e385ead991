package servertest

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/cluster/testcheck"
)

// network connects the nodes, receivers and clients of all tests. Each listener has an address of its own, so tests
// don't meet. It is nil if the tests use TCP.
var network *clustertest.Network

var lastPort atomic.Int32

func useMemoryNetwork() {
	network = clustertest.NewNetwork(1)
	// Without keep-alives, no connection outlives the virtual time of its test.
	http.DefaultTransport = &http.Transport{DialContext: Dial, DisableKeepAlives: true}
}

// FreeAddress returns an address of the network in memory that nothing has used.
func FreeAddress() string { return fmt.Sprint("127.0.0.1:", 10_000+lastPort.Add(1)) }

// Listen listens at an address until the test ends. With 127.0.0.1:0, it chooses the port.
func Listen(t testing.TB, address string) net.Listener {
	t.Helper()
	listen := net.Listen
	if network != nil {
		listen = newHost().listen
	}
	l, err := listen("tcp", address)
	testcheck.NoError(t, err)
	t.Cleanup(func() { l.Close() })
	return l
}

// Dial connects to a node, or to a listener that Listen has returned.
func Dial(ctx context.Context, protocol, address string) (net.Conn, error) {
	if network == nil {
		return new(net.Dialer).DialContext(ctx, protocol, address)
	}
	return newHost().dial(ctx, protocol, address)
}

// host is one machine of the network.
type host struct{ *clustertest.Host }

func newHost() host { return host{network.Host("127.0.0.1:1")} }

func (h host) listen(_, address string) (net.Listener, error) {
	if strings.HasSuffix(address, ":0") {
		address = FreeAddress()
	}
	return h.Listen(address), nil
}

func (h host) dial(ctx context.Context, _, address string) (net.Conn, error) {
	if next, ok := balancers.Load(address); ok {
		address = next.(func() string)()
	}
	return h.Dial(ctx, address)
}

// resolver knows no name but localhost.
type resolver struct{}

func (resolver) LookupNetIP(_ context.Context, _, name string) ([]netip.Addr, error) {
	if name == "localhost" {
		return []netip.Addr{netip.MustParseAddr("127.0.0.1")}, nil
	}
	return nil, &net.DNSError{Err: "no such host", Name: name, IsNotFound: true}
}
