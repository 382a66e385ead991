package events

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/problems"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/registry"
)

// The values of the parameter summary. They say what became of an event at a webhook, with or without a delivery.
const (
	summaryDelivered = "delivered"
	summaryWaiting   = "waiting"
	summaryFailed    = "failed"
	summarySkipped   = "skipped"
)

// planSummary makes the search read the events that may have the requested summary.
func (h Handler) planSummary(f *eventFilter) {
	f.SummaryAt = f.Webhook
	f.Open = f.Summary == summaryWaiting || f.Summary == summaryFailed
	f.WithRow = f.Summary == summaryFailed
	if f.Viewer != "" { // customers see only deliveries
		return
	}

	if f.Summary == summaryFailed {
		f.Counted = h.errorCounters(f.Webhook)
	}
	if f.Summary == summarySkipped || len(f.Counted) > 0 {
		f.Webhook = 0 // its index lacks the events without a delivery
	}
}

// errorCounters returns the counters that tell when filters and plugins have failed. only is a webhook, or 0 for all
// of the tenant. Reading the statistics of all would take too long, so these must have unsent events or a dismissal.
func (h Handler) errorCounters(only uint32) map[uint32][]partitionstate.Counter {
	webhooks := problems.SetOf(only)
	if only == 0 {
		webhooks = h.Node.Registry.OfTenant(h.Tenant)
	}

	counters := map[uint32][]partitionstate.Counter{}
	counts := h.Problems.Partitions.DeliveryCounts(webhooks)
	for _, webhook := range webhooks.Ordinals {
		w := h.Node.Registry.Webhook(webhook)
		if w == nil {
			continue
		}

		// An error no longer counts as unsent once it is dismissed, or if a later filter rejects its event.
		mayHaveUncounted := w.UnsentDismissedAt != 0 || (only != 0 && len(w.Earlier) > 0)
		unsent := counts[webhook].Unsent
		if unsent.FilterFailed > 0 || (mayHaveUncounted && w.EverFiltered()) {
			counters[webhook] = append(counters[webhook], partitionstate.Counter{Kind: partitionstate.CountFilterErrors})
		}
		if unsent.PluginFailed > 0 || (mayHaveUncounted && h.Node.Registry.DropsOnError(webhook)) {
			dropped := partitionstate.Counter{Kind: partitionstate.CountState, Arg: uint32(relay.Filtered)}
			counters[webhook] = append(counters[webhook], dropped)
		}
	}
	return counters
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
	case f.Viewer != "":
		return false
	case slices.ContainsFunc(failedFilters(webhooks, e), counts):
		return f.Summary == summaryFailed
	case f.Summary != summarySkipped:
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
	case state == relay.Dead || d.Drop.Cause == partitionstate.DropAfterError:
		return summaryFailed
	case state.Terminal():
		return summarySkipped
	}
	return summaryWaiting
}

// failedFilters returns the webhooks whose filter failed on an event, unless it was resent or they were deleted.
func failedFilters(webhooks *registry.Registry, e *relay.Event) []uint32 {
	return slices.DeleteFunc(slices.Clone(e.FilterErrors), func(webhook uint32) bool {
		return e.HasTarget(webhook) || webhooks.Webhook(webhook) == nil
	})
}
