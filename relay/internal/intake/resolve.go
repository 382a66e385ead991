package intake

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/filter"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// maxBatchCost limits the cost of all filters for one batch, because other publishes wait for it.
const maxBatchCost = 2 * filter.MaxEventCost

// Matcher finds the webhooks that receive an event. registry.Registry implements it.
type Matcher interface {
	Match(dst []relay.Target, tenant uint32, eventType string, channels []string, customer string) []relay.Target
	// ApplyFilters returns the targets whose filter accepts the event, and those whose filter failed.
	ApplyFilters(targets []relay.Target, eventType string, data []byte) (left []relay.Target, faulty []uint32, cost uint64)
}

// ResolveTargets sets the targets of events. It runs on the leader of their partition when the events are proposed. If
// it returns an error, which is a *relay.Error, none of the events is accepted.
func ResolveTargets(hooks Matcher, events []state.NewEvent) error {
	if len(events) == 1 {
		e := events[0].Event
		e.Targets, e.FilterErrors, _ = hooks.ApplyFilters(hooks.Match(nil, e.Store, e.Type, e.Channels, e.Customer), e.Type, e.Data)
		return nil
	}
	found, spent := targetsByType{}, uint64(0)
	for i := range events {
		if spent > maxBatchCost {
			return &relay.Error{Code: relay.CodeTooLarge, Message: "the webhooks' filters take too long for a batch of this size; split it"}
		}
		e := events[i].Event
		var cost uint64
		e.Targets, e.FilterErrors, cost = hooks.ApplyFilters(found.resolve(hooks, e), e.Type, e.Data)
		spent += cost
	}
	return nil
}

// targetsByType caches the targets of events without channels and customer by event type. So the events of a batch share
// one slice if their type has many webhooks. The slices are never changed.
type targetsByType map[string][]relay.Target

func (t targetsByType) resolve(hooks Matcher, e *relay.Event) []relay.Target {
	if len(e.Channels) > 0 || e.Customer != "" {
		return hooks.Match(nil, e.Store, e.Type, e.Channels, e.Customer)
	}
	targets, ok := t[e.Type]
	if !ok {
		targets = hooks.Match(nil, e.Store, e.Type, nil, "")
		t[e.Type] = targets
	}
	return targets
}
