// Package share divides a limited resource among tenants, and each tenant's part among its customers.
//
// One rule applies to every resource and on every level. The more of the resource is free, the more an owner may use.
// So owners that want more than there is end up with equal parts, and an idle owner's part is not wasted. The last part
// of the resource is a reserve for owners that use little. It stays free even if those who came first return nothing.
package share

import "github.com/omnisales/edgerelay/relay"

// Share is what an owner uses of a resource, and how much more it may take.
type Share struct{ Used, Free int }

// Rule says how much of a resource one owner may use.
type Rule struct {
	ratio   int // an owner may use this many times as much as is free above the reserve
	reserve int // the reserve is 1/reserve of the resource
}

var (
	// Half lets a single owner use half, and reserves a quarter. It suits what an owner can keep for long.
	Half = Rule{ratio: 2, reserve: 4}
	// Most lets a single owner use seven eighths, and reserves a sixteenth. It suits what is returned within seconds.
	Most = Rule{ratio: 15, reserve: 16}
)

// little defines who may use the reserve: an owner that uses less than 1/little of what is free.
const little = 64

// Part returns the share of an owner that uses some of a whole.
func (r Rule) Part(whole Share, used int) Share {
	aboveReserve := whole.Free - (whole.Used+whole.Free)/r.reserve
	more := max((r.ratio*aboveReserve-used+r.ratio)/(r.ratio+1), (whole.Free+little-1)/little-used)
	return Share{used, max(more, 0)}
}

// Limit describes a resource.
type Limit struct {
	Total int
	Rule  Rule // for tenants; customers always get Half of their tenant's part
	// OneTenant means that no other tenant exists, so only customers are limited to a part.
	OneTenant bool
}

// Usage is how much of a resource is used: by all, by a tenant with its customers, and by one of these customers.
type Usage struct{ All, Tenant, Customer int }

// Share returns the share of an owner. A tenant itself may use all that its customers leave of the tenant's part.
func (l Limit) Share(o relay.Owner, used Usage) Share {
	s := Share{used.All, max(l.Total-used.All, 0)}
	if !l.OneTenant {
		s = l.Rule.Part(s, used.Tenant)
	}
	if o.Customer != "" {
		s = Half.Part(s, used.Customer)
	}
	return s
}

// Exceeds reports whether an owner may not take n more. who is the owner whose share is too small: the tenant, or else
// its customer.
func (l Limit) Exceeds(o relay.Owner, used Usage, n int) (who relay.Owner, exceeds bool) {
	if tenant := (relay.Owner{Tenant: o.Tenant}); l.Share(tenant, used).Free < n {
		return tenant, true
	}
	return o, o.Customer != "" && l.Share(o, used).Free < n
}

// Pool counts what each owner uses of a resource. The zero value is an unused pool. The caller guards it with a lock.
type Pool struct {
	all       int
	tenants   map[uint32]tenantUsage
	customers map[relay.Owner]int
}

type tenantUsage struct {
	all, own  int // own is without its customers
	customers int // how many of them use something
}

// Add adds to what an owner uses. A negative n returns that much.
func (p *Pool) Add(o relay.Owner, n int) {
	if p.tenants == nil {
		p.tenants, p.customers = map[uint32]tenantUsage{}, map[relay.Owner]int{}
	}
	t := p.tenants[o.Tenant]
	p.all, t.all = p.all+n, t.all+n
	if o.Customer == "" {
		t.own += n
	} else {
		before := len(p.customers)
		if p.customers[o] += n; p.customers[o] == 0 {
			delete(p.customers, o)
		}
		t.customers += len(p.customers) - before
	}
	if p.tenants[o.Tenant] = t; t.all == 0 {
		delete(p.tenants, o.Tenant)
	}
}

// Total returns what all owners use.
func (p *Pool) Total() int { return p.all }

// Tenants returns how many tenants use something.
func (p *Pool) Tenants() int { return len(p.tenants) }

// Usage returns what counts for the share of an owner.
func (p *Pool) Usage(o relay.Owner) Usage {
	u := Usage{All: p.all, Tenant: p.tenants[o.Tenant].all}
	if o.Customer != "" {
		u.Customer = p.customers[o]
	}
	return u
}

// Weight returns how many units share a tenant's part with one unit of the owner. The part is divided evenly among the
// customers that use something and the tenant itself, and each of these parts among its units. An owner that uses
// nothing counts with one unit.
func (p *Pool) Weight(o relay.Owner) int {
	t := p.tenants[o.Tenant]
	units := t.own
	if o.Customer != "" {
		units = p.customers[o]
	}
	owners := t.customers + min(t.own, 1)
	if units == 0 {
		return owners + 1
	}
	return units * owners
}
