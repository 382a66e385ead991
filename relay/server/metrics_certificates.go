package server

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/omnisales/edgerelay/relay"
)

var descExpiry = desc("certificate_expiry_timestamp_seconds", "When a certificate of this node expires, in unix seconds. api: for clients; cluster: for other nodes; cluster-ca: the CA that has signed the latter.", "certificate")

var descRenewBy = desc("certificate_renew_timestamp_seconds", "When a certificate of this node should be replaced at the latest, in unix seconds.", "certificate")

// collectCertificates sends when the certificates of this node expire.
func collectCertificates(ch chan<- prometheus.Metric, own relay.Certificates) {
	expires, renew := newSender(ch, prometheus.GaugeValue, descExpiry), newSender(ch, prometheus.GaugeValue, descRenewBy)
	for _, c := range own.Expiries {
		expires(float64(c.ExpiresAt), c.Name)
		renew(float64(c.RenewBy), c.Name)
	}
}
