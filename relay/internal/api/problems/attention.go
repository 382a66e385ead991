package problems

import (
	"fmt"
	"math"
	"strings"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// This file decides what needs attention. The overview, the list of problems, doctor, the metrics and the system
// events all show its result.

// longQueue is how long a rate limit may need for the waiting deliveries before they count as late in advance.
const longQueue = time.Hour

// judge returns the figures of a webhook, which are zero if it needs no attention. Its state only adds an early
// warning, for example of a receiver that has just begun to fail.
func judge(c Condition, n relay.DeliveryCounts) relay.Attention {
	a := relay.Attention{Unsent: n.Unsent.Total(), Failed: n.Failed, LateSince: n.LateSince}

	willBeLate := n.Pending > 0 && c.byPerson || timeToSend(c.Webhook, n.Pending) > longQueue
	if n.LateSince != 0 || willBeLate {
		a.Late = 1
	}

	if a.Unsent+a.Failed+a.Late > 0 || c.severity == severityProblem {
		a.Webhooks = 1
	}
	return a
}

// timeToSend returns the least time in which a webhook's rate limit lets a number of deliveries pass.
func timeToSend(w *relay.Webhook, deliveries int) time.Duration {
	if w.RateLimit == nil {
		return 0
	}

	requests := deliveries
	if w.Batch != nil {
		requests /= w.Batch.MaxEvents
	}
	seconds := float64(max(0, requests-w.RateLimit.Burst)) / w.RateLimit.PerSecond
	return time.Duration(min(seconds, math.MaxInt32)) * time.Second
}

// Figures returns the figures of a tenant, or with partitionstate.AllTenants those of each tenant. Tenants that need
// no attention have no entry. operator says whether the reader may see all tenants.
func (s *Service) Figures(tenant uint32, operator bool) (map[uint32]relay.Attention, error) {
	var collecting sync.WaitGroup
	collecting.Go(s.Refused.Collect)
	figures := s.WebhookFigures(tenant)
	collecting.Wait()

	return s.WithRefused(figures, tenant, operator)
}

// WebhookFigures is Figures without the refused events. It asks other nodes.
func (s *Service) WebhookFigures(tenant uint32) map[uint32]relay.Attention {
	all := map[uint32]relay.Attention{}
	s.eachTroubled(tenant, nil, func(_ *Facts, p Problem) {
		if p.Webhooks > 0 {
			p.Add(all[p.Webhook.Store])
			all[p.Webhook.Store] = p.Attention
		}
	})
	return all
}

// WithRefused returns the result of Figures from that of WebhookFigures. It asks no other node.
func (s *Service) WithRefused(
	webhookFigures map[uint32]relay.Attention, tenant uint32, operator bool,
) (map[uint32]relay.Attention, error) {
	all := map[uint32]relay.Attention{}
	for owner, figures := range webhookFigures {
		if owner == tenant || tenant == partitionstate.AllTenants {
			all[owner] = figures
		}
	}

	refused, err := s.refusedOf(tenant, operator)
	for _, r := range refused {
		figures := all[r.Tenant]
		figures.Refused += r.Count
		all[r.Tenant] = figures
	}
	return all, err
}

// Concerns returns everything that needs attention in any tenant.
func (s *Service) Concerns() (all []relay.Concern, _ error) {
	refused, err := s.refusedOf(partitionstate.AllTenants, false)
	for _, r := range refused {
		all = append(all, relay.Concern{
			Attention: relay.Attention{Refused: r.Count},
			Tenant:    r.Tenant,
			Key:       fmt.Sprint(r.Tenant, r.Reason, r.Since),
			Text:      eventsWere(r.Count) + " refused. " + describeRefused(r),
		})
	}

	for _, p := range s.Find(partitionstate.AllTenants) {
		all = append(all, p.concern(s.Now()))
	}
	return all, err
}

func (p *Problem) concern(now time.Time) relay.Concern {
	w := p.Webhook
	c := relay.Concern{
		Attention: p.Attention,
		Tenant:    w.Store,
		Key:       w.ID,
		Text:      fmt.Sprintf("%s (%s).", w.Name, strings.ToLower(p.label)),
		Attempts:  p.attempts,
	}

	if p.Failed > 0 {
		c.Text += fmt.Sprintf(" Failed deliveries: %d.", p.Failed)
	}
	if p.Unsent > 0 {
		c.Text += " " + describeUnsent(p.counts.Unsent)
	}
	if p.Late > 0 {
		c.Text += " " + p.describeLate()
	}

	failsForLong := p.attempts.N > 0 && now.Sub(time.UnixMilli(p.attempts.First)) > relay.LateAfter
	switch {
	case p.Wait == relay.WaitLogin:
		c.Stalled = w
		c.Attempts.First = p.Since
	case failsForLong && p.LateSince != 0 && !w.DeliveriesPaused():
		c.Stalled = w
	}
	return c
}

func (p *Problem) describeLate() string {
	if needed := timeToSend(p.Webhook, p.counts.Pending); needed > longQueue {
		return "At its rate limit, the waiting deliveries need " + render.Duration(needed) + "."
	}
	if p.LateSince == 0 {
		return "Deliveries are waiting."
	}
	return "Deliveries are late."
}

func eventsWere(n int) string {
	if n == 1 {
		return "1 event was"
	}
	return fmt.Sprintf("%d events were", n)
}
