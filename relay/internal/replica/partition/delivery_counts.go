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
	// Streaks and SucceededAt come from Counts.Streaks. They are set only for other nodes.
	Streaks     map[uint32]relay.Streaks `json:",omitempty"`
	SucceededAt map[uint32]int64         `json:",omitempty"`
}

// DeliveryCounts counts the unfinished and the failed deliveries of some webhooks. It has no webhook without any.
// Partitions without a replica on this node are left out while their leader is unreachable.
func (e *Events) DeliveryCounts(webhooks relay.WebhookSet) map[uint32]relay.DeliveryCounts {
	all := map[uint32]relay.DeliveryCounts{}
	e.eachCounts(webhooks, func(p *partitionCounts) {
		for webhook, n := range relay.Among(webhooks, p.Webhooks) {
			all[webhook] = all[webhook].Plus(n)
		}
	})
	return all
}

// LastFailures returns when a delivery of each webhook last failed, in unix ms, for webhooks of all tenants. Failed
// system events don't count. Like DeliveryCounts, it may lack partitions.
func (e *Events) LastFailures() map[uint32]int64 {
	all := map[uint32]int64{}
	e.eachCounts(relay.AllWebhooks, func(p *partitionCounts) {
		for webhook, at := range p.FailedAt {
			all[webhook] = max(all[webhook], at)
		}
	})
	return all
}

// eachCounts calls fn with the counts of each partition that this node holds or whose leader answers. They include
// at least the given webhooks.
func (e *Events) eachCounts(webhooks relay.WebhookSet, fn func(*partitionCounts)) {
	e.eachPartition(func(p *Partition) { fn(p.counts(webhooks)) }, fn)
}

// eachPartition calls local for each partition that this node holds, and remote for each other whose leader answers.
func (e *Events) eachPartition(local func(*Partition), remote func(*partitionCounts)) {
	elsewhere := map[int]bool{}
	for _, p := range e.partitions.Started() {
		if p.IsLocal() {
			local(p)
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
				remote(&p)
			}
		}
	}
}

func (p *Partition) counts(webhooks relay.WebhookSet) *partitionCounts {
	return &partitionCounts{
		Partition: p.Index, Webhooks: p.Counts.Of(webhooks), FailedAt: p.Counts.LastFailures(webhooks),
	}
}

// serveDeliveryCounts returns the numbers of deliveries of all partitions that this node leads.
func (p *Partitions) serveDeliveryCounts(context.Context, string, []byte) ([]byte, error) {
	led := []*partitionCounts{}
	for _, partition := range p.Started() {
		if partition.Leads() {
			counts := partition.counts(relay.AllWebhooks)
			counts.Streaks, counts.SucceededAt = partition.Counts.Streaks(relay.AllWebhooks)
			led = append(led, counts)
		}
	}
	return peer.JSON(led, nil)
}

// Streaks returns what has gone wrong for some webhooks since their last success in any partition. Healthy webhooks
// cost nothing, unless they are in also. Like DeliveryCounts, it may lack partitions.
func (e *Events) Streaks(webhooks relay.WebhookSet, also []uint32) map[uint32]relay.Streaks {
	all := map[uint32]relay.Streaks{}
	for _, webhook := range also {
		all[webhook] = relay.Streaks{}
	}
	var parts []map[uint32]relay.Streaks
	var successes []func(webhook uint32) int64
	e.eachPartition(func(p *Partition) {
		streaks, _ := p.Counts.Streaks(webhooks)
		parts = append(parts, streaks)
		successes = append(successes, func(webhook uint32) int64 {
			return p.Counts.SucceededAt(p.group.View(), webhook)
		})
		if _, ok := p.Leader(); !ok {
			for webhook, n := range p.Counts.Deliveries(webhooks) {
				all[webhook] = relay.Streaks{Leaderless: all[webhook].Leaderless || n.Pending > 0}
			}
		}
	}, func(p *partitionCounts) {
		parts = append(parts, maps.Collect(relay.Among(webhooks, p.Streaks)))
		successes = append(successes, func(webhook uint32) int64 { return p.SucceededAt[webhook] })
	})
	for _, part := range parts {
		for webhook := range part {
			all[webhook] = relay.Streaks{Leaderless: all[webhook].Leaderless}
		}
	}
	for webhook := range all {
		s, at := all[webhook], make([]int64, len(parts))
		for i, succeededAt := range successes {
			at[i] = succeededAt(webhook)
			s.SucceededAt = max(s.SucceededAt, at[i])
		}
		for i, part := range parts {
			own := part[webhook]
			if at[i] < s.SucceededAt { // within a partition, the order of the log decides
				own.Attempts, own.Filter = own.Attempts.After(s.SucceededAt), own.Filter.After(s.SucceededAt)
			}
			s.Attempts.Add(own.Attempts)
			s.Filter.Add(own.Filter)
		}
		all[webhook] = s
	}
	return all
}
