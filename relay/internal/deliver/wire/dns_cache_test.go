package wire_test

import (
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

// zone is a name server on loopback that has IPv4 addresses for one name.
type zone struct {
	addr  string
	asked atomic.Int32 // number of queries for IPv4 addresses

	mu    sync.Mutex
	ttl   uint32
	addrs []netip.Addr
}

func (z *zone) set(ttl uint32, addrs ...string) {
	z.mu.Lock()
	defer z.mu.Unlock()
	z.ttl, z.addrs = ttl, nil
	for _, a := range addrs {
		z.addrs = append(z.addrs, netip.MustParseAddr(a))
	}
}

func serveZone(t *testing.T) *zone {
	l, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	z := &zone{addr: l.LocalAddr().String()}
	var running sync.WaitGroup
	running.Go(func() {
		b := make([]byte, 1500)
		for {
			n, from, err := l.ReadFrom(b)
			if err != nil {
				return
			}
			if answer, err := z.answer(b[:n]); err == nil {
				_, _ = l.WriteTo(answer, from)
			}
		}
	})
	t.Cleanup(func() {
		l.Close()
		running.Wait()
	})
	return z
}

func (z *zone) answer(query []byte) ([]byte, error) {
	var m dnsmessage.Message
	if err := m.Unpack(query); err != nil {
		return nil, err
	}
	m.Response, m.RecursionAvailable, m.Additionals = true, true, nil
	z.mu.Lock()
	defer z.mu.Unlock()
	if q := m.Questions[0]; q.Type == dnsmessage.TypeA {
		z.asked.Add(1)
		for _, a := range z.addrs {
			m.Answers = append(m.Answers, dnsmessage.Resource{
				Header: dnsmessage.ResourceHeader{Name: q.Name, Type: q.Type, Class: q.Class, TTL: z.ttl}, Body: &dnsmessage.AResource{A: a.As4()},
			})
		}
	}
	return m.Pack()
}

// A DNS answer is used for its TTL, within limits. After that, new and idle connections follow a changed record. For an
// unchanged record the connection is reused after one lookup.
func TestChangedDNSRecordIsFollowed(t *testing.T) {
	z := serveZone(t)
	first, second := serveTwo(t, answers(ok200), answers(ok200))
	for _, c := range []struct {
		ttl  uint32
		held time.Duration
	}{{0, time.Second}, {5, 5 * time.Second}, {86_400, 60 * time.Second}} {
		var k clock
		o := local()
		o.Now, o.Resolver, o.IdleTimeout = k.now, wire.NewTTLResolver(z.addr), time.Hour
		client := newClient(t, o)
		z.set(c.ttl, "127.0.0.1")
		before := z.asked.Load()
		post := func(reused bool, to string, lookups int32) {
			t.Helper()
			resp := mustRespond(t, client, post(t, "http://shop.example.test:"+first.port+"/"))
			if resp.Reused != reused || resp.Remote != to || z.asked.Load()-before != lookups {
				t.Errorf("ttl %d: reused=%v remote=%s lookups=%d, want %v %s %d", c.ttl, resp.Reused, resp.Remote, z.asked.Load()-before, reused, to, lookups)
			}
		}
		post(false, first.addr, 1)
		k.advance(c.held - 1)
		post(true, first.addr, 1)
		k.advance(1)
		post(true, first.addr, 2) // the record is unchanged
		z.set(c.ttl, "127.0.0.2")
		k.advance(c.held - 1)
		post(true, first.addr, 2)
		k.advance(1)
		post(false, second.addr, 3)
		post(true, second.addr, 3)
	}
}

// Answers without a TTL are used for half a minute. Failed lookups are repeated immediately.
func TestAnswersWithoutTTLExpire(t *testing.T) {
	var k clock
	s := serve(t, answers(ok200))
	known := fakeResolver{"shop.test": {"127.0.0.1"}}
	o := local()
	o.Now, o.Resolver, o.IdleTimeout = k.now, known, time.Hour
	c := newClient(t, o)
	url := "http://shop.test:" + s.port + "/"
	mustRespond(t, c, post(t, url))
	delete(known, "shop.test")
	k.advance(30*time.Second - 1)
	mustRespond(t, c, post(t, url))
	k.advance(1)
	mustFail(t, c, post(t, url), relay.AttemptDNS)
	known["shop.test"] = []string{"127.0.0.1"}
	mustRespond(t, c, post(t, url))
}
