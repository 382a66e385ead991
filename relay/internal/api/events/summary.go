package events

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// The values of the parameter summary. They say what became of an event at a webhook, with or without a delivery.
const (
	summaryDelivered = "delivered"
	summaryWaiting   = "waiting"
	summaryFailed    = "failed"
	summarySkipped   = "skipped"
)

// planSummary makes the search read the events that may have the requested summary.
func (f *eventFilter) planSummary() {
	f.SummaryAt = f.Webhook
	f.Open = f.Summary == summaryWaiting || f.Summary == summaryFailed
	f.WithRow = f.Summary == summaryFailed
	if f.Summary == summarySkipped && f.Viewer == "" { // customers see only deliveries
		f.Webhook = 0 // its index lacks the events without a delivery
	}
}

// hasSummary reports whether an event has the requested summary. Unless a webhook is requested, those that have
// skipped the event without a delivery only count if all did, because most events are not meant for all webhooks.
func (f *eventFilter) hasSummary(webhooks *registry.Registry, e *relay.Event, all []partitionstate.Delivery) bool {
	counts := func(webhook uint32) bool { return f.SummaryAt == 0 || webhook == f.SummaryAt }
	for _, d := range all {
		if counts(d.Webhook) && summaryOf(webhooks, d) == f.Summary {
			return true
		}
	}

	switch {
	case f.Viewer != "", f.Summary != summarySkipped:
		return false
	case f.SummaryAt == 0:
		return len(all) == 0
	}

	w := webhooks.Webhook(f.SummaryAt)
	if w == nil || e.HasTarget(w.Ordinal) {
		return false
	}
	reason, then := webhooks.Explain(e).WhyNotSent(w)
	isForWebhook := reason != registry.OtherCustomer && reason != registry.CreatedLater
	return isForWebhook && (registry.Covers(then.Events, e.Type) || registry.Covers(w.Events, e.Type))
}

func summaryOf(webhooks *registry.Registry, d partitionstate.Delivery) string {
	switch state := displayState(webhooks, d); {
	case state == relay.Succeeded:
		return summaryDelivered
	case state == relay.Dead:
		return summaryFailed
	case state.Terminal():
		return summarySkipped
	}
	return summaryWaiting
}
