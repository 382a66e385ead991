package wire

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// hostKey identifies the requests that can share a connection.
type hostKey struct {
	addr        string // host:port
	tls         bool
	credentials *destination.TLSConfig // requests with other credentials must not use the connection
}

func keyOf(r *Request) hostKey { return hostKey{r.Target.Addr, r.Target.TLS, r.Credentials} }

// pool keeps idle connections and closes them when they are too old.
type pool struct {
	perHost  int
	maxTotal int // limit of total; 0: none
	timeout  time.Duration
	now      func() time.Time

	mu         sync.Mutex
	total      int     // number of connections in hosts and peerCloses
	peerCloses []*conn // connections that the receivers are about to close, oldest first
	// hosts has the idle connections, oldest first. The newest is used first, so that surplus connections after a burst
	// become old and are closed.
	hosts map[hostKey][]*conn
}

func newPool(perHost, most int, timeout time.Duration, now func() time.Time) *pool {
	return &pool{perHost: perHost, maxTotal: most, timeout: timeout, now: now, hosts: map[hostKey][]*conn{}}
}

// tlsLifetime is how long a TLS connection may be idle. It is below the minute after which many load balancers close
// connections, and far below the time after which a NAT forgets them.
const tlsLifetime = 30 * time.Second

// lifetime returns how long a connection may be idle, given its first response. Only TLS connections are worth keeping
// longer than the pool's timeout, because a handshake costs as much as ten requests.
func (p *pool) lifetime(key hostKey, first *Response) time.Duration {
	if !key.tls {
		return p.timeout
	}
	lifetime, seconds := tlsLifetime, uint16(0)
	_, announced, _ := strings.Cut(string(first.header("Keep-Alive")), "timeout=")
	if _, err := fmt.Sscanf(announced, "%d", &seconds); err == nil {
		lifetime = min(lifetime, time.Duration(seconds)*time.Second-time.Second)
	}
	return max(lifetime, p.timeout)
}

// take removes and returns the newest connection that has not expired and whose address is allowed, or nil.
func (p *pool) take(key hostKey, allowed func(netip.Addr) bool) *conn {
	now := p.now()
	p.mu.Lock()
	defer p.mu.Unlock()
	conns := p.hosts[key]
	for i, c := range slices.Backward(conns) {
		if now.Sub(c.idleSince) >= c.lifetime {
			return nil // the others are even older; sweep closes them
		}
		if !allowed(c.addr) {
			continue
		}
		p.hosts[key] = slices.Delete(conns, i, i+1)
		p.total--
		return c
	}
	return nil
}

// put keeps c for another request. It returns false if the pool is full. If the pool is full, c can replace a
// connection that the receiver is about to close.
func (p *pool) put(key hostKey, c *conn) bool {
	now := p.now()
	var replaced []*conn
	defer func() { closeAll(replaced) }() // without the lock
	p.mu.Lock()
	defer p.mu.Unlock()
	full := p.maxTotal > 0 && p.total >= p.maxTotal
	if full && len(p.peerCloses) == 0 {
		return false
	}
	if len(p.hosts[key]) >= p.perHost {
		return false
	}
	if full {
		replaced = p.removeOldest(&p.peerCloses, 1)
	}
	c.idleSince = now
	p.hosts[key] = append(p.hosts[key], c)
	p.total++
	return true
}

// surplus removes and returns a connection if the pool has more than keep. It is the oldest one of a random host.
// Events go to their hosts in the same order again and again. With too many hosts, removing the oldest of all would
// leave no connection to reuse.
func (p *pool) surplus(keep int) []*conn {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.total <= keep {
		return nil
	}
	if len(p.peerCloses) > 0 {
		return p.removeOldest(&p.peerCloses, 1)
	}
	for key, conns := range p.hosts {
		if len(conns) > 0 {
			removed := p.removeOldest(&conns, 1)
			p.hosts[key] = conns
			return removed
		}
	}
	return nil
}

func closeAll(conns []*conn) {
	for _, c := range conns {
		c.close()
	}
}

// peerCloseTimeout is how long a receiver has to close a connection that it does not keep.
const peerCloseTimeout = time.Second / 2

// maxPeerCloses replaces maxTotal as the limit for letPeerClose if that is 0.
const maxPeerCloses = 4096

// letPeerClose waits for the receiver to close c. It returns false if there is no space. The side that closes first
// keeps the port in TIME_WAIT for a minute, and a host has only about 28,000 ports for connections to one address.
func (p *pool) letPeerClose(c *conn) bool {
	now := p.now()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.total >= cmp.Or(p.maxTotal, maxPeerCloses) {
		return false
	}
	c.idleSince, c.lifetime = now, peerCloseTimeout
	p.peerCloses = append(p.peerCloses, c)
	p.total++
	return true
}

// sweep closes expired connections four times per idle timeout, until ctx ends.
func (p *pool) sweep(ctx context.Context) {
	for sleep.For(ctx, max(p.timeout/4, time.Millisecond)) {
		closeAll(p.expired())
	}
}

// expired removes and returns the expired connections. While the pool is nearly full, none may be idle for longer than
// its timeout, so that hosts with few requests leave room for busy ones.
func (p *pool) expired() []*conn {
	now := p.now()
	p.mu.Lock()
	defer p.mu.Unlock()
	old := p.removeExpired(&p.peerCloses, peerCloseTimeout, now)
	for key, conns := range p.hosts {
		atMost := time.Duration(math.MaxInt64)
		if p.maxTotal > 0 && p.total >= p.maxTotal-p.maxTotal/8 {
			atMost = p.timeout
		}
		old = append(old, p.removeExpired(&conns, atMost, now)...)
		if p.hosts[key] = conns; len(conns) == 0 {
			delete(p.hosts, key)
		}
	}
	return old
}

// removeExpired removes the connections from the front of a list that have been idle for their lifetime, or atMost.
func (p *pool) removeExpired(conns *[]*conn, atMost time.Duration, now time.Time) []*conn {
	n := 0
	for n < len(*conns) && now.Sub((*conns)[n].idleSince) >= min((*conns)[n].lifetime, atMost) {
		n++
	}
	return p.removeOldest(conns, n)
}

// removeOldest removes the first n connections of a list.
func (p *pool) removeOldest(conns *[]*conn, n int) []*conn {
	removed := slices.Clone((*conns)[:n])
	*conns = slices.Delete(*conns, 0, n)
	p.total -= n
	return removed
}
