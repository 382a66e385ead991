package server

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// maxWorst limits the webhooks and stores that have metrics of their own. A cluster can have too many for a metric of
// each.
const maxWorst = 10

// collectWorst sends the webhooks and stores with the most deliveries that wait or have failed, either of one store or of
// all.
func collectWorst(ch chan<- prometheus.Metric, partitions *partition.Partitions, webhooks *registry.Registry, keys *access.KeyStore, only *relay.Tenant) {
	tenant := uint32(0)
	if only != nil {
		tenant = only.Ordinal
	}
	gauge := func(name, help string, labels ...string) sendValue {
		return newSender(ch, prometheus.GaugeValue, desc(name, help, labels...))
	}
	worst := partitions.Worst(tenant, maxWorst)
	ofWebhooks := func(send sendValue, all []partition.Ranked) {
		for _, r := range all {
			if w := webhooks.Webhook(r.Ordinal); w != nil { // else it was just deleted
				send(float64(r.Deliveries), keys.TenantName(w.Tenant), w.ID)
			}
		}
	}
	ofWebhooks(gauge("worst_webhooks_pending", "Waiting deliveries of the ten webhooks with the most, in the partitions that this node leads.", "store", "webhook"), worst.Pending)
	ofWebhooks(gauge("worst_webhooks_failed", "Failed deliveries that were not resent, of the ten webhooks with the most, in the partitions that this node leads.", "store", "webhook"), worst.Failed)
	pending := gauge("worst_stores_pending", "Waiting deliveries of the ten tenants with the most, in the partitions that this node leads.", "store")
	for _, r := range worst.Tenants {
		pending(float64(r.Deliveries), keys.TenantName(r.Ordinal))
	}
}
