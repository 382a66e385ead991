package api

import (
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay"
)

// findLimited returns the tenant's webhooks that wait for a limit, the longest wait first. findProblems leaves them out,
// because operators alert on its result, and a limit may have been set on purpose.
func findLimited(opt *Options, tenant uint32) (all []problem) {
	own := opt.Registry.OfTenant(tenant)
	counts, unhealthy := opt.Partitions.DeliveryCounts(own), opt.Receivers.Unhealthy(own)
	for ordinal, limited := range opt.Receivers.Limited(own) {
		w := opt.Registry.Webhook(ordinal)
		if w == nil || unhealthy[ordinal].Status != "" {
			continue
		}
		if status, _ := w.Status(); status == "active" {
			all = append(all, problem{webhook: w, kind: problemLimited, limited: limited, failed: counts[ordinal].Failed,
				health: relay.DeliveryHealth{Since: limited.Since}})
		}
	}
	slices.SortFunc(all, worstFirst)
	return all
}

// describeLimit adds which limit holds a webhook back. Only an admin learns which of the node's limits it is, because a
// host that is busy tells where other tenants send to.
func (j *problemJSON) describeLimit(p *problem, isAdmin bool) {
	w, part := p.webhook, ""
	switch {
	case w.Customer != "":
		part = "the customer's share of "
	case p.limited.Share:
		part = "the tenant's share of "
	}
	var limit string
	switch j.Limit = p.limited.Limit; {
	case j.Limit == relay.LimitInFlight:
		limit = fmt.Sprintf("the webhook's max_in_flight of %d", w.MaxInFlight)
	case j.Limit == relay.LimitRate && w.RateLimit != nil:
		limit = fmt.Sprintf("the webhook's rate_limit of %v per second", w.RateLimit.PerSecond)
	case j.Limit == relay.LimitRate: // it was removed a moment ago
		limit = "the webhook's rate_limit"
	case !isAdmin:
		j.Limit, limit = relay.LimitShare, part+"the requests that a node makes at once"
	case j.Limit == relay.LimitHost:
		limit = part + "a node's --max-in-flight-per-host"
	default:
		limit = part + "a node's --max-in-flight"
	}
	j.Message = "Deliveries wait for " + limit + "."
}
