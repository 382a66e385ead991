package partition

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/filter"
	"github.com/omnisales/edgerelay/relay/internal/cputurn"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// maxBatchCost limits the cost of all filters for one batch, because it takes CPU from other publishes. Each large
// event may use its filter.ExtraCost in addition.
const maxBatchCost = 2 * filter.MaxEventCost

// matchWebhooks sets the Targets and FilterErrors of a tenant's events, by event type, channels, customer and filter.
// The error is a *relay.Error that rejects all of the events.
func matchWebhooks(cores *cputurn.Cores, webhooks *registry.Registry, events []partitionstate.NewEvent) error {
	if len(events) == 1 {
		applyFilters(cores, webhooks, subscribers(webhooks, events[0].Event), &events[0])
		return nil
	}

	turn := turnFor(cores, events)
	defer turn.End()

	cache, spent := subscribersByType{}, uint64(0)
	for i := range events {
		if spent > maxBatchCost {
			return &relay.Error{
				Code:    relay.CodeTooLarge,
				Message: "the webhooks' filters take too long for a batch of this size; split it",
			}
		}
		turn.Yield()
		e := events[i].Event
		cost := applyFilters(cores, webhooks, cache.get(webhooks, e), &events[i])
		spent += cost - min(cost, filter.ExtraCost(len(e.Data)))
	}
	return nil
}

// applyFilters sets the event's Targets and FilterErrors, and returns the cost of the filters.
func applyFilters(
	cores *cputurn.Cores, webhooks *registry.Registry, all []relay.Target, n *partitionstate.NewEvent,
) (cost uint64) {
	e := n.Event
	if len(e.Data) > cputurn.LargeEventBytes && webhooks.HasFilter(all) {
		turn := cores.TakeIfLarge(e.Tenant, len(e.Data))
		defer turn.End()
	}

	e.Targets, e.FilterErrors, cost = webhooks.ApplyFiltersTo(all, e.Type, n.Data())
	return cost
}

// targetFailedFilters gives an event a delivery to each webhook whose filter has failed on it. That delivery becomes a
// failure unless the filter is corrected first.
func (p *Partition) targetFailedFilters(e *relay.Event) {
	for _, webhook := range e.FilterErrors {
		if at, found := e.TargetIndex(webhook); !found { // an outcome may be proposed twice
			target := relay.Target{Webhook: webhook, Revision: p.opt.Registry.Revision(webhook)}
			e.Targets = slices.Insert(slices.Clip(e.Targets), at, target)
		}
	}
}

// turnFor waits for a turn if the events are a batch. Single publishes need none, and get nil.
func turnFor(cores *cputurn.Cores, events []partitionstate.NewEvent) *cputurn.Turn {
	if !isBatch(events) {
		return nil
	}
	return cores.Take(events[0].Event.Tenant)
}

// subscribers returns the webhooks of an event before their filters are applied.
func subscribers(webhooks *registry.Registry, e *relay.Event) []relay.Target {
	return webhooks.Match(nil, e.Tenant, e.Type, e.Channels, e.Customer)
}

// subscribersByType caches the subscribers of events without channels and customer. So the events of a batch share one
// slice if their type has many webhooks. The slices are never changed.
type subscribersByType map[string][]relay.Target

func (s subscribersByType) get(webhooks *registry.Registry, e *relay.Event) []relay.Target {
	if len(e.Channels) > 0 || e.Customer != "" {
		return subscribers(webhooks, e)
	}
	targets, ok := s[e.Type]
	if !ok {
		targets = subscribers(webhooks, e)
		s[e.Type] = targets
	}
	return targets
}
