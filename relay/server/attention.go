package server

import (
	"context"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// announceAttention starts to publish system events about what needs attention.
func (n *Node) announceAttention(context.Context) error {
	ctx, cancel := context.WithCancel(n.ctx)
	var running sync.WaitGroup
	running.Go(func() { n.replicas.Outages.Announce(ctx, n.api.Problems()) })

	n.onStop(func() {
		cancel()
		running.Wait()
	})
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

	figures, err := n.api.Problems().Figures(tenant, only == nil)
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
