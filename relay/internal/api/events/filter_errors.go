package events

import (
	"fmt"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/filter"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// MatchFilter reports whether an event passes a filter.
func MatchFilter(f *filter.Filter, eventType string, data []byte) (bool, error) {
	e, err := filter.NewEvent(eventType, data)
	if err != nil {
		return false, err
	}
	return f.Match(e)
}

// TryFilter runs a stored filter with an event. If the filter fails, message says why.
func TryFilter(expression string, e *relay.Event) (passes bool, message *string, err error) {
	f, err := filter.Load(expression)
	if err != nil {
		return false, nil, fmt.Errorf("compile a filter that was accepted: %w", err)
	}
	if passes, err = MatchFilter(f, e.Type, e.Data); err != nil {
		return false, new(err.Error()), nil
	}
	return passes, nil, nil
}

// filterErrorJSON is the JSON of a webhook whose filter failed for an event.
type filterErrorJSON struct {
	WebhookID string `json:"webhook_id"`
	// Error is the error of the webhook's current filter; null if it does not fail.
	Error *string `json:"error"`
}

func (j *eventJSON) addFilterErrors(r *web.Request, e *relay.Event) error {
	for _, ordinal := range e.FilterErrors[:min(shownDeliveries, len(e.FilterErrors))] {
		w := r.Node.Registry.Webhook(ordinal)
		if w == nil {
			continue // it was deleted
		}
		item := filterErrorJSON{WebhookID: w.ID}
		if expression := r.Node.Registry.Effective(w).Filter; expression != "" && e.Data != nil {
			var err error
			if _, item.Error, err = TryFilter(expression, e); err != nil {
				return err
			}
		}
		j.FilterErrors = append(j.FilterErrors, item)
	}
	return nil
}

// countFailedFilters counts the webhooks that lack an event because their filter has failed on it.
func countFailedFilters(webhooks *registry.Registry, e *relay.Event, deliveries []partitionstate.Delivery) (n int) {
	for _, webhook := range e.FilterErrors {
		if webhooks.Webhook(webhook) != nil {
			n++
		}
	}

	for _, d := range deliveries {
		settled := d.State.Terminal() && d.State != relay.Dead
		if settled && e.FilterFailed(d.Webhook) && webhooks.Webhook(d.Webhook) != nil {
			n--
		}
	}
	return n
}
