package share

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

const (
	// remembered is how long a refusal is reported.
	remembered = 10 * time.Minute
	// maxCustomers limits the refusals of customers that are kept for each tenant.
	maxCustomers = 100
)

// Refusals remembers who has recently exceeded a share on this node. It is safe for concurrent use. A nil *Refusals
// remembers nothing.
type Refusals struct {
	now func() time.Time

	mu        sync.Mutex
	last      map[relay.Refusal]int64 // the keys have no time; the values are in unix ms
	customers map[uint32]int          // number of keys in last that have a customer, by tenant
	sweptAt   time.Time
}

// NewRefusals returns an empty Refusals.
func NewRefusals(now func() time.Time) *Refusals {
	return &Refusals{now: now, last: map[relay.Refusal]int64{}, customers: map[uint32]int{}}
}

// Note remembers that an owner was refused now.
func (r *Refusals) Note(o relay.Owner, resource relay.Resource) {
	if r == nil {
		return
	}
	now, key := r.now(), relay.Refusal{Owner: o, Resource: resource}
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Sub(r.sweptAt).Abs() > time.Minute {
		r.sweep(now)
	}
	if _, known := r.last[key]; !known && o.Customer != "" {
		if r.customers[o.Tenant] == maxCustomers {
			return
		}
		r.customers[o.Tenant]++
	}
	r.last[key] = now.UnixMilli()
}

// sweep forgets old refusals.
func (r *Refusals) sweep(now time.Time) {
	maps.DeleteFunc(r.last, func(_ relay.Refusal, at int64) bool { return now.Sub(time.UnixMilli(at)).Abs() > remembered })
	r.customers, r.sweptAt = map[uint32]int{}, now
	for key := range r.last {
		if key.Customer != "" {
			r.customers[key.Tenant]++
		}
	}
}

// Recent returns the refusals of the last ten minutes, as Merge does.
func (r *Refusals) Recent() (all []relay.Refusal) {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	r.sweep(r.now())
	for key, at := range r.last {
		key.At = at
		all = append(all, key)
	}
	r.mu.Unlock()
	return Merge(all)
}

// maxReported limits the result of Merge.
const maxReported = 500

// Merge keeps the last refusal of each owner and resource. Tenants come before customers, because only the first 500
// are returned. It changes all.
func Merge(all []relay.Refusal) []relay.Refusal {
	slices.SortFunc(all, func(a, b relay.Refusal) int {
		return cmp.Or(cmp.Compare(a.Customer, b.Customer), cmp.Compare(a.Tenant, b.Tenant),
			cmp.Compare(a.Resource, b.Resource), cmp.Compare(b.At, a.At))
	})
	all = slices.CompactFunc(all, func(a, b relay.Refusal) bool { return a.Owner == b.Owner && a.Resource == b.Resource })
	return all[:min(len(all), maxReported)]
}
