package wire

import (
	"context"
	"maps"
	"net/netip"
	"sync"
	"time"
)

// DNS answers are used for the TTL that the name server sends, within minAge and maxAge. Without a TTL they are used
// for defaultAge.
const (
	minAge     = time.Second
	defaultAge = 30 * time.Second
	maxAge     = 60 * time.Second
)

// dnsCache caches the addresses of hosts, so that a burst of new connections needs only one lookup, and an idle
// connection knows when its host must be looked up again. Failed lookups are not cached.
type dnsCache struct {
	resolver Resolver
	now      func() time.Time

	mu      sync.Mutex
	cached  map[string]hostAddrs
	lookups map[string]*lookup // in progress
	sweepAt int                // size of cached at which expired hosts are removed
}

type hostAddrs struct {
	addrs []netip.Addr
	until time.Time
	// partial means that only one address family (IPv4 or IPv6) has been answered yet.
	partial bool
	// pending is the lookup that may still return the other family, or nil. The caller must call dnsCache.leave with
	// it.
	pending *lookup
}

// lookup is a DNS lookup in progress, shared by all attempts that wait for it. It is cancelled when none is left.
type lookup struct {
	host     string
	answers  *dnsAnswers
	cancel   context.CancelFunc
	attempts int // guarded by dnsCache.mu

	done  chan struct{} // closed once addrs and err are final
	addrs []netip.Addr
	err   error
}

// minSweepSize is the smallest cache that is worth removing expired hosts from.
const minSweepSize = 1024

func newDNSCache(r Resolver, now func() time.Time) *dnsCache {
	return &dnsCache{resolver: r, now: now, cached: map[string]hostAddrs{}, lookups: map[string]*lookup{}, sweepAt: minSweepSize}
}

// lookup returns the addresses of a host, in the resolver's order, and how long they may be used. If only one address
// family is answered, it waits for the other one only for resolutionDelay. asked reports whether a name server had to
// be asked.
func (d *dnsCache) lookup(ctx context.Context, host string) (found hostAddrs, asked bool, err error) {
	now := d.now()
	d.mu.Lock()
	l := d.lookups[host]
	if found, ok := d.cached[host]; ok && now.Before(found.until) {
		if found.pending = l; l != nil {
			l.attempts++
		}
		d.mu.Unlock()
		return found, false, nil
	}
	if l == nil {
		l = d.startLookup(host, now)
	}
	l.attempts++
	d.mu.Unlock()
	select {
	case <-l.done:
		d.leave(l)
		return hostAddrs{addrs: l.addrs, until: now.Add(l.answers.age())}, true, l.err
	case <-l.answers.ready:
		found = hostAddrs{addrs: l.answers.addresses(), until: now.Add(l.answers.age()), partial: true}
		d.mu.Lock()
		if d.lookups[host] == l { // otherwise the complete answer has already arrived
			d.cached[host] = found
		}
		d.mu.Unlock()
		found.pending = l
		return found, true, nil
	case <-ctx.Done():
		d.leave(l)
		return found, true, ctx.Err()
	}
}

// startLookup starts a lookup. The caller holds mu.
func (d *dnsCache) startLookup(host string, now time.Time) *lookup {
	ctx, cancel := context.WithCancel(context.Background())
	l := &lookup{host: host, answers: newDNSAnswers(), cancel: cancel, done: make(chan struct{})}
	d.lookups[host] = l
	go func() {
		defer cancel()
		l.addrs, l.err = d.resolver.LookupNetIP(context.WithValue(ctx, dnsAnswersKey{}, l.answers), "ip", host)
		d.mu.Lock()
		if l.err == nil && len(l.addrs) > 0 {
			d.cached[host] = hostAddrs{addrs: l.addrs, until: now.Add(l.answers.age())}
		}
		if d.lookups[host] == l {
			delete(d.lookups, host)
		}
		if len(d.cached) >= d.sweepAt {
			d.dropExpired(now)
		}
		d.mu.Unlock()
		close(l.done)
	}()
	return l
}

// leave cancels the lookup if no other attempt waits for it.
func (d *dnsCache) leave(l *lookup) {
	if l == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if l.attempts--; l.attempts > 0 {
		return
	}
	l.cancel()
	if d.lookups[l.host] == l {
		delete(d.lookups, l.host)
	}
}

// forget removes the addresses of a host if they are partial, so that the next attempt looks up both families.
func (d *dnsCache) forget(host string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.cached[host].partial {
		delete(d.cached, host)
	}
}

// dropExpired removes expired hosts. The caller holds mu.
func (d *dnsCache) dropExpired(now time.Time) {
	maps.DeleteFunc(d.cached, func(_ string, known hostAddrs) bool { return !now.Before(known.until) })
	d.sweepAt = max(minSweepSize, 2*len(d.cached))
}
