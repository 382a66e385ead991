// Package destination decides which URLs a webhook may have, and which addresses may be dialled after a name was
// resolved. It does no I/O itself. The dialer calls Policy.Check for every connection.
package destination

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// Policy has the operator's rules. The zero value allows only public addresses.
type Policy struct {
	// Allow returns additional address ranges, which are not public. They may change at any time. nil means none.
	Allow func() []netip.Prefix
	// AllowCustomers replaces Allow for the addresses that customers have entered.
	AllowCustomers func() []netip.Prefix
	// AllowLoopback reports whether 127.0.0.0/8 and ::1 are allowed at the moment. They are as long as the API accepts
	// requests without a key. nil means never.
	AllowLoopback func() bool
	// ProxyResolves is set if an egress proxy resolves host names and checks their addresses. Then only IP addresses in
	// URLs are checked here.
	ProxyResolves bool

	scope Scope
}

// Scope selects the rules of a Policy that apply to a webhook.
type Scope uint8

// The scopes.
const (
	OfTenant   Scope = iota // the tenant has entered the address
	OfCustomer              // a customer may have entered it
	Local                   // like OfTenant, and loopback is allowed: see relay.Webhook.Local
)

// ScopeOf returns the scope of a webhook's URL and token URL.
func ScopeOf(w *relay.Webhook) Scope {
	switch {
	case w.Customer != "" && !w.AddressByTenant:
		return OfCustomer
	case w.Local:
		return Local
	}
	return OfTenant
}

// For returns the policy for the addresses of a scope.
func (p Policy) For(s Scope) Policy {
	p.scope = s
	return p
}

// Flag returns the flag with which the operator allows private addresses in this scope.
func (s Scope) Flag() string {
	if s == OfCustomer {
		return "--allow-customer-destinations"
	}
	return "--allow-destinations"
}

// AllowLoopback always returns true. It can be used as Policy.AllowLoopback.
func AllowLoopback() bool { return true }

// ranges returns the private ranges that are allowed.
func (p Policy) ranges() []netip.Prefix {
	allow := p.Allow
	if p.scope == OfCustomer {
		allow = p.AllowCustomers
	}

	if allow == nil {
		return nil
	}
	return allow()
}

func (p Policy) allowed(addr netip.Addr) bool { return contains(p.ranges(), addr) }

func (p Policy) loopback() bool {
	return p.scope == Local || p.AllowLoopback != nil && p.AllowLoopback()
}

// RefusedError is the reason why an address may not be dialled.
type RefusedError struct {
	Addr   netip.Addr
	Reason string
	Advice string // as in relay.AttemptError
}

func (r *RefusedError) Error() string { return r.AttemptError().Explanation() }

// AttemptError returns the refusal as the error of an attempt.
func (r *RefusedError) AttemptError() relay.AttemptError {
	detail := r.Addr.String() + " is " + r.Reason
	return relay.AttemptError{Code: relay.AttemptDestinationRefused, Detail: detail, Advice: r.Advice}
}

// nonPublic lists the address ranges that are not public: those of the IANA special-purpose address registries for IPv4
// and IPv6 (RFC 6890 and its updates), multicast, and formerly reserved ones. Metadata services have link-local or
// unique-local addresses.
var nonPublic = []struct {
	prefix netip.Prefix
	name   string
}{
	{netip.MustParsePrefix("0.0.0.0/8"), "unspecified"},
	{netip.MustParsePrefix("10.0.0.0/8"), "private"},
	{netip.MustParsePrefix("100.64.0.0/10"), "carrier-grade NAT"},
	{netip.MustParsePrefix("127.0.0.0/8"), "loopback"},
	{netip.MustParsePrefix("169.254.0.0/16"), "link-local"},
	{netip.MustParsePrefix("172.16.0.0/12"), "private"},
	{netip.MustParsePrefix("192.0.0.0/24"), "reserved"},
	{netip.MustParsePrefix("192.0.2.0/24"), "documentation"},
	{netip.MustParsePrefix("192.31.196.0/24"), "reserved"},
	{netip.MustParsePrefix("192.52.193.0/24"), "reserved"},
	{netip.MustParsePrefix("192.88.99.0/24"), "reserved"},
	{netip.MustParsePrefix("192.168.0.0/16"), "private"},
	{netip.MustParsePrefix("192.175.48.0/24"), "reserved"},
	{netip.MustParsePrefix("198.18.0.0/15"), "benchmarking"},
	{netip.MustParsePrefix("198.51.100.0/24"), "documentation"},
	{netip.MustParsePrefix("203.0.113.0/24"), "documentation"},
	{netip.MustParsePrefix("224.0.0.0/4"), "multicast"},
	{netip.MustParsePrefix("240.0.0.0/4"), "reserved"},
	{netip.MustParsePrefix("::/128"), "unspecified"},
	{netip.MustParsePrefix("::1/128"), "loopback"},
	{netip.MustParsePrefix("100::/64"), "discard-only"},
	{netip.MustParsePrefix("100:0:0:1::/64"), "reserved"},
	{netip.MustParsePrefix("2001::/23"), "reserved"},
	{netip.MustParsePrefix("2001:db8::/32"), "documentation"},
	{netip.MustParsePrefix("2620:4f:8000::/48"), "reserved"},
	{netip.MustParsePrefix("3fff::/20"), "documentation"},
	{netip.MustParsePrefix("5f00::/16"), "reserved"},
	{netip.MustParsePrefix("fc00::/7"), "unique-local"},
	{netip.MustParsePrefix("fe80::/10"), "link-local"},
	{netip.MustParsePrefix("fec0::/10"), "site-local"},
	{netip.MustParsePrefix("ff00::/8"), "multicast"},
}

// embedsIPv4 lists the IPv6 ranges whose addresses contain an IPv4 address, and the offset of the IPv4 address: mapped
// and compatible addresses, NAT64 (RFC 6052, RFC 8215) and 6to4 (RFC 3056). Teredo is part of 2001::/23, which is
// refused.
var embedsIPv4 = []struct {
	prefix netip.Prefix
	at     int
}{
	{netip.MustParsePrefix("::ffff:0:0/96"), 12},
	{netip.MustParsePrefix("::ffff:0:0:0/96"), 12},
	{netip.MustParsePrefix("::/96"), 12},
	{netip.MustParsePrefix("64:ff9b::/96"), 12},
	{netip.MustParsePrefix("64:ff9b:1::/48"), 12},
	{netip.MustParsePrefix("2002::/16"), 2},
}

// Check returns a *RefusedError if addr may not be dialled. whitelist is the webhook's ip_whitelist. It can restrict
// what the policy allows, but not extend it.
func (p Policy) Check(addr netip.Addr, whitelist []netip.Prefix) error {
	if addr.Zone() != "" {
		return &RefusedError{Addr: addr, Reason: "an address with a zone, which is not supported"}
	}
	if inner := embeddedIPv4(addr); inner.IsValid() && !p.allowed(addr) {
		if err := p.check(inner); err != nil {
			reason := "a form of " + inner.String() + ", which is " + err.Reason
			return &RefusedError{Addr: addr, Reason: reason, Advice: err.Advice}
		}
	} else if err := p.check(addr); err != nil {
		return err
	}
	addr = addr.Unmap()
	if len(whitelist) > 0 && !contains(whitelist, addr) {
		return &RefusedError{Addr: addr, Reason: "not in the webhook's ip_whitelist"}
	}
	return nil
}

func (p Policy) check(addr netip.Addr) *RefusedError {
	if !addr.IsValid() {
		return &RefusedError{Addr: addr, Reason: "not an address"}
	}
	if p.allowed(addr) || addr.IsLoopback() && p.loopback() {
		return nil
	}
	for _, s := range nonPublic {
		if s.prefix.Contains(addr) {
			advice := fmt.Sprintf("with %s %s/%d", p.scope.Flag(), addr, addr.BitLen())
			return &RefusedError{Addr: addr, Reason: "not a public address (" + s.name + ")", Advice: advice}
		}
	}
	return nil
}

// embeddedIPv4 returns the IPv4 address that an IPv6 address contains, or an invalid address if there is none.
func embeddedIPv4(addr netip.Addr) netip.Addr {
	if addr.Is4() || addr == netip.IPv6Unspecified() || addr == netip.IPv6Loopback() {
		return netip.Addr{}
	}
	b := addr.As16()
	for _, c := range embedsIPv4 {
		if addr.Is4In6() || c.prefix.Contains(addr) {
			at := c.at
			if addr.Is4In6() {
				at = 12
			}
			return netip.AddrFrom4([4]byte(b[at : at+4]))
		}
	}
	return netip.Addr{}
}

func contains(prefixes []netip.Prefix, addr netip.Addr) bool {
	return slices.ContainsFunc(prefixes, func(p netip.Prefix) bool { return p.Contains(addr) })
}

// AlwaysRefused reports whether no address of the prefix can ever be dialled. That is so if the prefix is within a
// refused range and does not overlap an allowed one.
func (p Policy) AlwaysRefused(prefix netip.Prefix) bool {
	if slices.ContainsFunc(p.ranges(), prefix.Overlaps) || prefix.Addr().IsLoopback() && p.loopback() {
		return false
	}
	if inner := embeddedIPv4(prefix.Addr()); inner.IsValid() && prefix.IsSingleIP() {
		return p.check(inner) != nil
	}
	for _, s := range nonPublic {
		if s.prefix.Bits() <= prefix.Bits() && s.prefix.Contains(prefix.Addr()) {
			return true
		}
	}
	return false
}

// ParseAllow parses the value of --allow-destinations, such as "10.0.0.0/8,192.168.1.7".
func ParseAllow(s string) ([]netip.Prefix, error) {
	var out []netip.Prefix
	for _, entry := range strings.Split(s, ",") {
		if entry = strings.TrimSpace(entry); entry == "" {
			continue
		}
		p, err := parsePrefix(entry)
		if err != nil {
			return nil, err
		}
		out = append(out, p)
	}
	if len(out) == 0 {
		return nil, fmt.Errorf("no range is given; use CIDR ranges such as 10.0.0.0/8")
	}
	return out, nil
}

// ParseWhitelist parses a webhook's ip_whitelist of addresses and CIDR ranges.
func ParseWhitelist(entries []string) ([]netip.Prefix, error) {
	var out []netip.Prefix
	for _, entry := range entries {
		p, err := parsePrefix(entry)
		if err != nil {
			return nil, fmt.Errorf("has an invalid entry: %w", err)
		}
		out = append(out, p)
	}
	return out, nil
}

func parsePrefix(s string) (netip.Prefix, error) {
	if p, err := netip.ParsePrefix(s); err == nil {
		if a := p.Addr(); a.Is4In6() && p.Bits() >= 96 {
			p = netip.PrefixFrom(a.Unmap(), p.Bits()-96)
		}
		return p.Masked(), nil
	}
	a, err := netip.ParseAddr(s)
	if err != nil || a.Zone() != "" {
		return netip.Prefix{}, fmt.Errorf("%q is not an IP address or a CIDR range such as 203.0.113.0/24", s)
	}
	a = a.Unmap()
	return netip.PrefixFrom(a, a.BitLen()), nil
}
