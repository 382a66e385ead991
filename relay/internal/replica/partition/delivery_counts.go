package partition

import (
	"context"
	"maps"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
)

// partitionCounts has the numbers of deliveries of a partition by webhook. Nodes exchange it as JSON.
type partitionCounts struct {
	Partition int // Identity.Index
	Webhooks  map[uint32]relay.DeliveryCounts
	FailedAt  map[uint32]int64 `json:",omitempty"` // when a delivery of a webhook last failed, in unix ms
}

// DeliveryCounts counts the unfinished and the failed deliveries of a tenant's webhooks. It has no webhook without any.
// Partitions without a replica on this node are left out while their leader is unreachable.
func (e *Events) DeliveryCounts(tenant uint32) map[uint32]relay.DeliveryCounts {
	all := map[uint32]relay.DeliveryCounts{}
	e.eachPartition(func(p *partitionCounts) {
		for webhook, n := range p.Webhooks {
			if owner, ok := e.opt.Registry.TenantOf(webhook); ok && owner == tenant {
				sum := all[webhook]
				all[webhook] = relay.DeliveryCounts{Pending: sum.Pending + n.Pending, Failed: sum.Failed + n.Failed}
			}
		}
	})
	return all
}

// LastFailures returns when a delivery of each webhook last failed, in unix ms, for webhooks of all tenants. Failed
// system events don't count. Like DeliveryCounts, it may lack partitions.
func (e *Events) LastFailures() map[uint32]int64 {
	all := map[uint32]int64{}
	e.eachPartition(func(p *partitionCounts) {
		for webhook, at := range p.FailedAt {
			all[webhook] = max(all[webhook], at)
		}
	})
	return all
}

// eachPartition calls fn with the counts of each partition that this node holds or whose leader answers.
func (e *Events) eachPartition(fn func(*partitionCounts)) {
	elsewhere := map[int]bool{}
	for _, p := range e.partitions.Started() {
		if p.IsLocal() {
			fn(p.counts())
		} else {
			elsewhere[p.Index] = true
		}
	}
	if len(elsewhere) == 0 {
		return
	}
	for _, node := range e.peerCounts.Get() {
		for _, p := range *node {
			if elsewhere[p.Partition] {
				delete(elsewhere, p.Partition) // during a leader change, two nodes may report it
				fn(&p)
			}
		}
	}
}

func (p *Partition) counts() *partitionCounts {
	return &partitionCounts{p.Index, p.deliveries.byWebhook(), p.deliveries.lastFailures()}
}

// serveDeliveryCounts returns the numbers of deliveries of all partitions that this node leads.
func (p *Partitions) serveDeliveryCounts(context.Context, string, []byte) ([]byte, error) {
	led := []*partitionCounts{}
	for _, partition := range p.Started() {
		if partition.Leads() {
			led = append(led, partition.counts())
		}
	}
	return peer.JSON(led, nil)
}

// lastFailures returns when a delivery of each webhook last failed.
func (d *deliveryCounter) lastFailures() map[uint32]int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return maps.Clone(d.failedAt)
}

// byWebhook returns the numbers of pending and failed deliveries by webhook.
func (d *deliveryCounter) byWebhook() map[uint32]relay.DeliveryCounts {
	d.mu.Lock()
	defer d.mu.Unlock()
	all := make(map[uint32]relay.DeliveryCounts, len(d.webhooks)+len(d.failed))
	for webhook, p := range d.webhooks {
		if p.n > 0 {
			all[webhook] = relay.DeliveryCounts{Pending: int(p.n)}
		}
	}
	for webhook, n := range d.failed {
		all[webhook] = relay.DeliveryCounts{Pending: all[webhook].Pending, Failed: n}
	}
	return all
}
