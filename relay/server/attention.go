package server

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay"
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
	announce := func(ctx context.Context) { n.replicas.Outages.Announce(ctx, n.judge) }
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

func (n *Node) findConcerns(tenant uint32) []concern.Concern {
	concerns, _, err := n.judge.Concerns(tenant)
	if err != nil {
		n.log.Warn("failed to read all that needs attention", "error", err)
	}
	return concerns
}

// knownConcerns returns the concerns of at least one tenant, without asking other nodes.
func (n *Node) knownConcerns(tenant uint32) []concern.Concern {
	if n.isAlone() {
		return n.findConcerns(tenant)
	}
	if concerns := n.concerns.Load(); concerns != nil {
		return *concerns
	}
	return nil
}

var (
	descAttention = desc("attention",
		"What needs attention, as in GET /api/stats. Every node reports the whole cluster.", "figure")
	descAlarm = desc("attention_alarm",
		"1 for each problem of GET /api/attention, and each power of ten that its size has reached.",
		"store", "kind", "subject", "size", "remedy", "webhook", "link")
)

// collectAttention sends the figures and alarms of a tenant, or of all tenants if only is nil.
func (n *Node) collectAttention(ch chan<- prometheus.Metric, only *relay.Tenant) {
	tenant := uint32(partitionstate.AllTenants)
	if only != nil {
		tenant = only.Ordinal
	}

	var sum concern.Attention
	var alarms []concern.Concern
	for _, c := range n.knownConcerns(tenant) {
		if only != nil && (c.Tenant != tenant || !n.judge.Visible(&c, false)) {
			continue
		}

		sum.Add(c.Attention)
		if c.NeedsAttention() {
			alarms = append(alarms, c)
		}
	}

	send := newSender(ch, prometheus.GaugeValue, descAttention)
	send(float64(sum.Refused), "refused_events")
	send(float64(sum.Unsent), "unsent_events")
	send(float64(sum.Failed), "failed_deliveries")
	send(float64(sum.Late), "late_webhooks")
	send(float64(sum.Webhooks), "webhooks")
	send(float64(sum.Silent), "silent_flows")
	send(float64(sum.Customers), "customer_webhooks")
	send(float64(sum.Missed), "missed_while_off")
	n.collectAlarms(ch, alarms)
}

// maxSubjects bounds the series of one kind in a tenant. Further subjects are added up as "others".
const maxSubjects = 500

// collectAlarms keeps the series of the smaller sizes, so that a problem that shrinks starts no new alert.
func (n *Node) collectAlarms(ch chan<- prometheus.Metric, alarms []concern.Concern) {
	type labels struct{ tenant, kind, subject, remedy, webhook, link string }
	sizes := map[labels]int{}
	subjects := map[labels]int{}

	slices.SortFunc(alarms, func(a, b concern.Concern) int { return strings.Compare(a.Subject, b.Subject) })
	for _, c := range alarms {
		l := labels{tenant: n.keys.TenantName(c.Tenant), kind: c.Kind, subject: "others", remedy: c.Remedy}
		subjects[l]++
		if subjects[l] <= maxSubjects {
			l.subject = c.Subject
			l.link = attention.LinkIn(l.tenant, &c)
			if c.Webhook != nil {
				l.webhook = c.Webhook.Name
			}
		}
		sizes[l] += max(1, c.Count)
	}

	send := newSender(ch, prometheus.GaugeValue, descAlarm)
	for l, size := range sizes {
		for reached := 1; reached <= size; reached *= 10 {
			send(1, l.tenant, l.kind, l.subject, strconv.Itoa(reached), l.remedy, l.webhook, l.link)
		}
	}
}
