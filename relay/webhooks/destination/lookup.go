package destination

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/publicsuffix"
)

// Resolver looks up the addresses of a host. *net.Resolver and wire.TTLResolver implement it.
type Resolver interface {
	LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// lookupTimeout is short, because somebody waits for the answer to a request.
const lookupTimeout = 3 * time.Second

// Addresses returns the addresses of a target, or none if its name can't be resolved.
func (t *Target) Addresses(r Resolver) []netip.Addr {
	switch {
	case t.IP.IsValid():
		return []netip.Addr{t.IP}
	case t.Host == "localhost" || strings.HasSuffix(t.Host, ".localhost"):
		return []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1})}
	}

	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()

	found, _ := r.LookupNetIP(ctx, "ip", t.Host) // callers treat a name without addresses cautiously
	return found
}

// IsPublic reports whether an address can be reached without an operator's permission.
func IsPublic(addr netip.Addr) bool { return Policy{}.Check(addr.Unmap(), nil) == nil }

// PlainOverInternet reports whether requests to a URL may cross the internet unencrypted. A name in a public domain
// counts as public, unless all its addresses are private.
func PlainOverInternet(url string, r Resolver) bool {
	return slices.ContainsFunc(HostsOf(url), func(t *Target) bool {
		if t.TLS || !t.IP.IsValid() && !inPublicDomain(t.Host) {
			return false
		}

		found := t.Addresses(r)
		return len(found) == 0 || slices.ContainsFunc(found, IsPublic)
	})
}

// inPublicDomain reports whether a name has a top-level domain of the internet. Names such as erp, erp.internal and
// erp.shop.svc don't.
func inPublicDomain(host string) bool {
	dot := strings.LastIndexByte(host, '.')
	if dot < 0 {
		return false
	}

	_, icann := publicsuffix.PublicSuffix("x" + host[dot:])
	return icann
}
