package server

import (
	"context"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// announceAttention starts to publish system events about what needs attention, and to count it for the metrics.
func (n *Node) announceAttention(context.Context) error {
	ctx, cancel := context.WithCancel(n.ctx)
	var running sync.WaitGroup
	running.Go(func() { n.replicas.Outages.Announce(ctx, n.api.Problems()) })
	running.Go(func() { n.refreshFigures(ctx) })

	n.onStop(func() {
		cancel()
		running.Wait()
	})
	return nil
}

// figuresInterval is how often a node of a cluster asks the others what needs attention.
const figuresInterval = 10 * time.Second

// refreshFigures keeps n.figures current until ctx ends, so that the metrics wait for no other node.
func (n *Node) refreshFigures(ctx context.Context) {
	for {
		if !n.isAlone() {
			n.figures.Store(new(n.api.Problems().WebhookFigures(partitionstate.AllTenants)))
		}

		select {
		case <-time.After(figuresInterval):
		case <-ctx.Done():
			return
		}
	}
}

func (n *Node) isAlone() bool { return len(n.replicas.Metadata.OtherNodes()) == 0 }

// webhookFigures returns the figures of at least one tenant's webhooks, without asking other nodes.
func (n *Node) webhookFigures(tenant uint32) map[uint32]relay.Attention {
	if n.isAlone() {
		return n.api.Problems().WebhookFigures(tenant)
	}
	if figures := n.figures.Load(); figures != nil {
		return *figures
	}
	return nil
}

var descAttention = desc("attention",
	"What needs attention, as in GET /api/stats. Every node reports the whole cluster.", "figure")

// collectAttention sends the figures of a tenant, or the sum of all tenants if only is nil.
func (n *Node) collectAttention(ch chan<- prometheus.Metric, only *relay.Tenant) {
	tenant := uint32(partitionstate.AllTenants)
	if only != nil {
		tenant = only.Ordinal
	}

	figures, err := n.api.Problems().WithRefused(n.webhookFigures(tenant), tenant, only == nil)
	if err != nil {
		n.log.Warn("failed to read the counts of refused events", "error", err)
	}

	var sum relay.Attention
	for _, own := range figures {
		sum.Add(own)
	}

	send := newSender(ch, prometheus.GaugeValue, descAttention)
	send(float64(sum.Refused), "refused_events")
	send(float64(sum.Unsent), "unsent_events")
	send(float64(sum.Failed), "failed_deliveries")
	send(float64(sum.Late), "late_webhooks")
	send(float64(sum.Webhooks), "webhooks")
}
