package server

import (
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/attention"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

var (
	descAttention = desc("attention",
		"What needs attention, as in GET /api/stats. Every node reports the whole cluster.", "figure")
	descAlarm = desc("attention_alarm",
		"1 for each problem of GET /api/attention, and each power of ten that its size has reached.",
		"store", "kind", "subject", "size", "remedy", "webhook", "link")
)

// collectAttention sends the figures and alarms of a tenant, or of all tenants if only is nil.
func (n *Node) collectAttention(ch chan<- prometheus.Metric, only *relay.Tenant) {
	var concerns concern.List
	if only == nil {
		concerns = n.knownConcerns(partitionstate.AllTenants)
	} else {
		concerns = n.judge.Narrow(n.knownConcerns(only.Ordinal), only.Ordinal)
	}

	sum := concerns.Figures()
	send := newSender(ch, prometheus.GaugeValue, descAttention)
	send(float64(sum.Refused), "refused_events")
	send(float64(sum.Unsent), "unsent_events")
	send(float64(sum.Failed), "failed_deliveries")
	send(float64(sum.Late), "late_webhooks")
	send(float64(sum.Webhooks), "webhooks")
	send(float64(sum.Silent), "silent_flows")
	send(float64(sum.Customers), "customer_webhooks")
	send(float64(sum.Missed), "missed_while_off")
	n.collectAlarms(ch, concerns.Alarms())
}

// maxSubjects bounds the series of one kind in a tenant. Further subjects are added up as "others".
const maxSubjects = 500

// collectAlarms keeps the series of the smaller sizes, so that a problem that shrinks starts no new alert.
func (n *Node) collectAlarms(ch chan<- prometheus.Metric, alarms concern.List) {
	type labels struct{ tenant, kind, subject, remedy, webhook, link string }
	sizes := map[labels]int{}
	subjects := map[labels]int{}

	slices.SortFunc(alarms, func(a, b concern.Concern) int { return strings.Compare(a.Subject, b.Subject) })
	for _, c := range alarms {
		l := labels{tenant: n.keys.TenantName(c.Tenant), kind: string(c.Kind), subject: "others", remedy: c.Remedy}
		subjects[l]++
		if subjects[l] <= maxSubjects {
			l.subject = c.Subject
			l.link = attention.LinkIn(l.tenant, &c)
			if c.Webhook != nil {
				l.webhook = c.Webhook.Name
			}
		}
		sizes[l] += c.Size()
	}

	send := newSender(ch, prometheus.GaugeValue, descAlarm)
	for l, size := range sizes {
		for reached := 1; reached <= size; reached *= 10 {
			send(1, l.tenant, l.kind, l.subject, strconv.Itoa(reached), l.remedy, l.webhook, l.link)
		}
	}
}
