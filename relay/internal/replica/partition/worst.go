package partition

import (
	"cmp"
	"slices"

	"github.com/omnisales/edgerelay/relay"
)

// Ranked is a webhook or a tenant with a number of deliveries.
type Ranked struct {
	Ordinal    uint32
	Deliveries int
}

// Worst has the webhooks and tenants with the most deliveries of a kind, in descending order.
type Worst struct {
	Pending, Failed []Ranked // webhooks
	Tenants         []Ranked // by pending deliveries
}

// Worst returns up to n webhooks and tenants of each kind, from the partitions that this node leads. tenant selects a
// single one; 0 means all.
func (p *Partitions) Worst(tenant uint32, n int) Worst {
	pending, failed, tenants := map[uint32]int{}, map[uint32]int{}, map[uint32]int{}
	webhooks := relay.AllWebhooks
	if tenant != 0 {
		webhooks = p.opt.Registry.OfTenant(tenant)
	}
	for _, partition := range p.Started() {
		if !partition.Leads() {
			continue
		}
		for webhook, count := range partition.Counts.Deliveries(webhooks) {
			owner, ok := p.opt.Registry.TenantOf(webhook)
			if !ok {
				continue
			}
			pending[webhook] += count.Pending
			failed[webhook] += count.Failed
			tenants[owner] += count.Pending
		}
	}
	return Worst{mostOf(pending, n), mostOf(failed, n), mostOf(tenants, n)}
}

// mostOf returns up to n entries with the highest counts above 0.
func mostOf(counts map[uint32]int, n int) []Ranked {
	var top []Ranked
	for ordinal, count := range counts {
		r := Ranked{ordinal, count}
		at, _ := slices.BinarySearchFunc(top, r, func(a, b Ranked) int {
			return cmp.Or(cmp.Compare(b.Deliveries, a.Deliveries), cmp.Compare(a.Ordinal, b.Ordinal))
		})
		if count > 0 && at < n {
			top = slices.Insert(top, at, r)
			top = top[:min(n, len(top))]
		}
	}
	return top
}
