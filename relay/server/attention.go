package server

import (
	"context"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/attention"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// newJudge connects the judge of what needs attention to the parts that it asks.
func (n *Node) newJudge(context.Context) error {
	meta := n.replicas.Metadata
	n.judge = &attention.Judge{
		Partitions: n.replicas.Events,
		Queries:    n.replicas.Events,
		Receivers:  n.replicas.Health,
		Cluster:    n.replicas.Cluster,
		Refused:    n.replicas.Outages.Refused,
		Flows:      n.replicas.Flows,
		Inbound:    attention.Inbound{Endpoints: meta.Inbound, Requests: meta.InboundRequests, Types: n.types},
		Registry:   n.webhooks,
		KeyStore:   n.keys,
		Now:        n.clock.Now,
	}
	return nil
}

// announceAttention starts to publish system events about what needs attention, and to count it for the metrics.
func (n *Node) announceAttention(context.Context) error {
	review := func() (concern.Judgement, error) {
		return n.judge.Review(attention.Scope{Tenant: partitionstate.AllTenants})
	}
	announce := func(ctx context.Context) { n.replicas.Outages.Announce(ctx, review) }
	n.runUntilStop(n.ctx, announce, n.refreshConcerns)
	return nil
}

// concernsInterval is how often a node of a cluster asks the others what needs attention.
const concernsInterval = 10 * time.Second

// refreshConcerns keeps n.concerns current until ctx ends, so that the metrics wait for no other node.
func (n *Node) refreshConcerns(ctx context.Context) {
	for {
		if !n.isAlone() {
			n.concerns.Store(new(n.findConcerns(partitionstate.AllTenants)))
		}

		if !sleep.For(ctx, concernsInterval) {
			return
		}
	}
}

func (n *Node) isAlone() bool { return len(n.replicas.Metadata.OtherNodes()) == 0 }

func (n *Node) findConcerns(tenant uint32) concern.List {
	judged, err := n.judge.Review(attention.Scope{Tenant: tenant, Operator: true})
	if err != nil {
		n.log.Warn("failed to read all that needs attention", "error", err)
	}
	return judged.Concerns
}

// knownConcerns returns the concerns of at least one tenant, without asking other nodes.
func (n *Node) knownConcerns(tenant uint32) concern.List {
	if n.isAlone() {
		return n.findConcerns(tenant)
	}
	if concerns := n.concerns.Load(); concerns != nil {
		return *concerns
	}
	return nil
}
