package server

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/expiry"
)

// maxExpirySeries limits the series of each kind, because thousands of webhooks may share a certificate.
const maxExpirySeries = 50

var descCredentialExpiry = desc("credential_expiry_timestamp_seconds",
	"When an API key in use or a certificate of a webhook expires, in unix seconds. Only for those that should be "+
		"replaced now, and for the first 50 of each kind.", "kind", "store", "id")

// collectExpiries sends the keys and certificates that should be replaced, of all tenants if only is nil.
func (n *Node) collectExpiries(ch chan<- prometheus.Metric, only *relay.Tenant) {
	send := newSender(ch, prometheus.GaugeValue, descCredentialExpiry)
	selected := func(tenant uint32) bool { return only == nil || tenant == only.Ordinal }

	seen := map[expiry.Kind]int{}
	for _, item := range expiry.Find(n.keys, n.webhooks, selected, time.Now()) {
		seen[item.Kind]++
		if seen[item.Kind] <= maxExpirySeries {
			send(float64(item.Until.Unix()), string(item.Kind), n.keys.TenantName(item.Tenant), item.ID)
		}
	}
}
