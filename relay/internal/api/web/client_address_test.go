package web

import (
	"net/netip"
	"testing"
)

// Nothing that a client writes into X-Forwarded-For changes its address.
func FuzzClientAddress(f *testing.F) {
	for _, claim := range []string{"", "198.51.100.1", "10.0.0.9", ",,", "unknown", "[::1"} {
		f.Add(claim)
	}
	trusted := []netip.Prefix{netip.MustParsePrefix("10.0.0.0/24")}
	f.Fuzz(func(t *testing.T, claim string) {
		for _, c := range []struct{ peer, added, want string }{
			{"192.0.2.1", "", "192.0.2.1"},
			{"10.0.0.1", ", 192.0.2.1", "192.0.2.1"},
			{"10.0.0.1", ",192.0.2.1:4711, ::ffff:10.0.0.2", "192.0.2.1"},
			{"10.0.0.1", ", [2001:db8::1%eth0]:4711", "2001:db8::1"},
			{"10.0.0.1", ", unknown, 10.0.0.2", "10.0.0.2"},
		} {
			if got := firstUntrusted(netip.MustParseAddr(c.peer), claim+c.added, trusted); got.String() != c.want {
				t.Errorf("%q from %s is %s, want %s", claim+c.added, c.peer, got, c.want)
			}
		}
	})
}
