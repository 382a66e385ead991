package wire_test

import (
	"context"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

const (
	ipv4, ipv6 = dnsmessage.TypeA, dnsmessage.TypeAAAA
	noSuchName = dnsmessage.RCodeNameError
	broken     = dnsmessage.RCodeServerFailure
)

// dnsReply is a name server's answer: an address or an error code. A nil *dnsReply means no answer.
type dnsReply struct {
	address string
	code    dnsmessage.RCode
}

// nameServer starts a name server on loopback that answers with what say returns. say may block.
func nameServer(t *testing.T, say func(dnsmessage.Type) *dnsReply) string {
	t.Helper()
	l, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() {
		b := make([]byte, 1500)
		for {
			n, from, err := l.ReadFrom(b)
			if err != nil {
				return
			}
			var m dnsmessage.Message
			if m.Unpack(b[:n]) != nil {
				continue
			}
			running.Go(func() {
				s := say(m.Questions[0].Type)
				if s == nil {
					return
				}
				m.Response, m.RecursionAvailable, m.RCode, m.Additionals = true, true, s.code, nil
				if s.address != "" {
					r := dnsmessage.Resource{Header: dnsmessage.ResourceHeader{Name: m.Questions[0].Name, Class: m.Questions[0].Class, TTL: 5}}
					if a := netip.MustParseAddr(s.address); a.Is4() {
						r.Body = &dnsmessage.AResource{A: a.As4()}
					} else {
						r.Body = &dnsmessage.AAAAResource{AAAA: a.As16()}
					}
					m.Answers = []dnsmessage.Resource{r}
				}
				if answer, err := m.Pack(); err == nil {
					_, _ = l.WriteTo(answer, from)
				}
			})
		}
	})
	t.Cleanup(func() {
		l.Close()
		running.Wait()
	})
	return l.LocalAddr().String()
}

// reach sends a request to shop.example.test. The lookup must not wait for a silent name server: Go's resolver waits 5
// s each time.
func reach(t *testing.T, receiver *server, nameServers ...string) {
	t.Helper()
	reachWith(t, local(), receiver, nameServers...)
}

func reachWith(t *testing.T, o wire.Options, receiver *server, nameServers ...string) {
	t.Helper()
	o.Resolver = wire.NewTTLResolver(nameServers...)
	resp := mustRespond(t, newClient(t, o), post(t, "http://shop.example.test:"+receiver.port+"/"))
	if resp.Remote != receiver.addr || resp.DNS > 4*time.Second {
		t.Errorf("reached %s after a lookup of %v", resp.Remote, resp.DNS)
	}
}

func serveIPv6(t *testing.T) *server {
	l, err := net.Listen("tcp", "[::1]:0")
	if err != nil {
		t.Skip("needs IPv6 on loopback:", err)
	}
	return serveAt(t, l, answers(ok200))
}

func TestLookupDoesNotWaitForOneAddressFamily(t *testing.T) {
	only := func(family dnsmessage.Type, address string, other *dnsReply) string {
		return nameServer(t, func(asked dnsmessage.Type) *dnsReply {
			if asked == family {
				return &dnsReply{address: address}
			}
			return other
		})
	}
	v4, v6 := serve(t, answers(ok200)), serveIPv6(t)
	for name, other := range map[string]*dnsReply{"silence": nil, "no such name": {code: noSuchName}, "server failure": {code: broken}, "no address": {}} {
		t.Run(name, func(t *testing.T) {
			reach(t, v4, only(ipv4, "127.0.0.1", other))
			reach(t, v6, only(ipv6, "::1", other))
		})
	}
}

// If the IPv4 answer denies a name, the lookup does not wait for a server that ignores IPv6 queries.
func TestDeniedNameIsNotWaitedFor(t *testing.T) {
	o := local()
	o.Resolver = wire.NewTTLResolver(nameServer(t, func(asked dnsmessage.Type) *dnsReply {
		if asked == ipv4 {
			return &dnsReply{code: noSuchName}
		}
		return nil
	}))
	err, resp := mustFail(t, newClient(t, o), post(t, "http://shop.example.test/"), relay.AttemptDNS)
	if err.Explanation() != "no such host" || resp.DNS > 4*time.Second {
		t.Errorf("%s after %v", err, resp.DNS)
	}
}

// If the first addresses fail, addresses that arrive later are tried too.
func TestLateAddressesAreTried(t *testing.T) {
	needLoopbackRange(t)

	v6 := serveIPv6(t)
	for name, first := range map[string]string{"nothing listens": "127.0.0.9", "refused by the policy": "10.0.0.1"} {
		t.Run(name, func(t *testing.T) {
			checked := make(chan struct{}) // closed when the lookup has returned the first address
			check := sync.OnceFunc(func() { close(checked) })
			o := local()
			o.Policy.Allow = func() []netip.Prefix { check(); return nil }
			reachWith(t, o, v6, nameServer(t, func(asked dnsmessage.Type) *dnsReply {
				if asked == ipv4 {
					return &dnsReply{address: first}
				}
				select {
				case <-checked:
				case <-time.After(time.Minute): // the lookup waits for this answer
				}
				return &dnsReply{address: "::1"}
			}))
		})
	}
}

func TestLateAddressesAreChecked(t *testing.T) {
	o := local()
	o.Resolver = wire.NewTTLResolver(nameServer(t, func(asked dnsmessage.Type) *dnsReply {
		if asked == ipv4 {
			return &dnsReply{address: "10.0.0.1"}
		}
		<-time.After(100 * time.Millisecond)
		return &dnsReply{address: "fd00::1"}
	}))
	mustFail(t, newClient(t, o), post(t, "http://shop.example.test/"), relay.AttemptDestinationRefused)
}

func TestOtherNameServersAreAskedAfterAFailure(t *testing.T) {
	r := serve(t, answers(ok200))
	good := nameServer(t, func(asked dnsmessage.Type) *dnsReply {
		if asked == ipv4 {
			return &dnsReply{address: "127.0.0.1"}
		}
		return &dnsReply{}
	})
	gone, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	gone.Close()
	for name, bad := range map[string]string{
		"silent":         nameServer(t, func(dnsmessage.Type) *dnsReply { return nil }),
		"server failure": nameServer(t, func(dnsmessage.Type) *dnsReply { return &dnsReply{code: broken} }),
		"not there":      gone.LocalAddr().String(),
	} {
		t.Run(name, func(t *testing.T) {
			reach(t, r, bad, good)
			reach(t, r, bad, bad, good)
		})
	}
}

// Without servers of its own, the resolver uses the system's.
func TestSystemNameServersAreTheDefault(t *testing.T) {
	for _, given := range [][]string{nil, {"127.0.0.1:5353"}} {
		c, err := wire.NewTTLResolver(given...).Dial(t.Context(), "udp", "127.0.0.1:53")
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if want := append(given, "127.0.0.1:53")[0]; c.RemoteAddr().String() != want {
			t.Errorf("asks %s, want %s", c.RemoteAddr(), want)
		}
	}
}

// heldResolver is a resolver that answers for one host only after release is closed.
type heldResolver struct {
	fakeResolver
	release, asked chan struct{}
	lookups        atomic.Int32
}

func (h *heldResolver) LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error) {
	if host == "held.test" {
		if h.lookups.Add(1) == 1 {
			close(h.asked)
		}
		<-h.release
	}
	return h.fakeResolver.LookupNetIP(ctx, network, host)
}

// Attempts that wait for the same host share one lookup and do not delay other hosts.
func TestSlowLookupDelaysOnlyItsHost(t *testing.T) {
	r := serve(t, answers(ok200))
	h := &heldResolver{fakeResolver: fakeResolver{"held.test": {"127.0.0.1"}, "shop.test": {"127.0.0.1"}}, release: make(chan struct{}), asked: make(chan struct{})}
	o := local()
	o.Resolver = h
	c := newClient(t, o)
	var waiting sync.WaitGroup
	for range 20 {
		waiting.Go(func() {
			if err := c.Do(post(t, "http://held.test:"+r.port+"/"), new(wire.Response)); err != nil {
				t.Errorf("%s", err)
			}
		})
	}
	wait(t, h.asked)
	mustRespond(t, c, post(t, "http://shop.test:"+r.port+"/"))
	close(h.release)
	waiting.Wait()
	if n := h.lookups.Load(); n != 1 {
		t.Errorf("%d lookups", n)
	}
}
