package wire

import (
	"net/netip"
	"slices"
	"sync"
	"time"

	"golang.org/x/net/dns/dnsmessage"
)

// resolutionDelay is how long a lookup waits for the other address family after
// the first addresses (RFC 8305, section 3).
const resolutionDelay = 50 * time.Millisecond

// dnsAnswers collects the answers of name servers to one lookup. Go's resolver returns addresses only after both
// address families are answered, and never returns their TTL.
type dnsAnswers struct {
	ready chan struct{} // closed resolutionDelay after the first addresses

	mu     sync.Mutex
	addrs  []netip.Addr
	ttl    time.Duration // shortest of all answers
	hasTTL bool
	denied sync.Map // names that do not exist according to the answer for IPv4
}

type dnsAnswersKey struct{}

func newDNSAnswers() *dnsAnswers {
	return &dnsAnswers{ready: make(chan struct{})}
}

// add reads the answers of a message. p must be past the questions. The resolver tries its search domains in turn and
// stops at the first name that has addresses, so all addresses belong to one name.
func (d *dnsAnswers) add(p *dnsmessage.Parser) {
	d.mu.Lock()
	defer d.mu.Unlock()
	before := len(d.addrs)
	for {
		r, err := p.Answer()
		if err != nil {
			break
		}
		if ttl := time.Duration(r.Header.TTL) * time.Second; !d.hasTTL || ttl < d.ttl {
			d.ttl, d.hasTTL = ttl, true
		}
		switch body := r.Body.(type) {
		case *dnsmessage.AResource:
			d.addrs = append(d.addrs, netip.AddrFrom4(body.A))
		case *dnsmessage.AAAAResource:
			d.addrs = append(d.addrs, netip.AddrFrom16(body.AAAA))
		}
	}
	if before == 0 && len(d.addrs) > 0 {
		time.AfterFunc(resolutionDelay, func() { close(d.ready) })
	}
}

func (d *dnsAnswers) addresses() []netip.Addr {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.addrs)
}

// age returns how long the addresses may be used.
func (d *dnsAnswers) age() time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.hasTTL {
		return defaultAge
	}
	return min(max(d.ttl, minAge), maxAge)
}
