package events

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// notSentJSON is the JSON of a webhook that an event was not sent to.
type notSentJSON struct {
	WebhookID string          `json:"webhook_id"`
	Name      string          `json:"webhook_name"`
	Reason    registry.Reason `json:"reason"`
	Message   string          `json:"message"`
}

const (
	// listedPerReason limits the webhooks that are listed for one reason. The others are counted.
	listedPerReason = 20
	// webhooksAtOnce is how many webhooks are read while the registry is locked. If a tenant has more, those of other
	// customers are counted without reading them.
	webhooksAtOnce = 200
)

// addNotSent adds why webhooks did not get an event: all that subscribe to its type or did so then, or the one that
// ?webhook_id= names.
func (h Handler) addNotSent(j *eventJSON, f Found) error {
	e := f.Event
	// A webhook whose filter has failed is listed although it has a delivery, because programs look for that reason.
	lacks := func(w *relay.Webhook) bool {
		return !e.HasTarget(w.Ordinal) || e.FilterFailed(w.Ordinal) && deliveryTo(f, w).State != relay.Succeeded
	}

	j.NotSent, j.NotListed = []notSentJSON{}, map[registry.Reason]int{}
	explainer := h.Node.Registry.Explain(e)
	if id := h.QueryArgs().Peek("webhook_id"); len(id) > 0 {
		w := h.Node.Registry.Find(h.Tenant, string(id))
		if w == nil {
			return relay.Invalid("webhook_id", "must be the id of a webhook; GET /api/webhooks lists them")
		}
		if lacks(w) {
			reason, then := explainer.WhyNotSent(w)
			j.NotSent = append(j.NotSent, j.newNotSentJSON(w, e, reason, then))
		}
		return nil
	}
	listed := map[registry.Reason][]notSentJSON{}
	unread := h.Node.Registry.CountOfTenant(h.Tenant)
	for w := range h.candidates(e.Customer, unread <= webhooksAtOnce) {
		if unread--; !lacks(w) {
			continue
		}
		switch reason, then := explainer.WhyNotSent(w); {
		case reason != registry.Unknown && !registry.Covers(then.Events, e.Type) && !registry.Covers(w.Events, e.Type):
		case len(listed[reason]) < listedPerReason:
			listed[reason] = append(listed[reason], j.newNotSentJSON(w, e, reason, then))
		default:
			j.NotListed[reason]++
		}
	}
	if unread > 0 {
		j.NotListed[registry.OtherCustomer] += unread
	}
	for _, reason := range registry.Reasons {
		j.NotSent = append(j.NotSent, listed[reason]...)
	}
	return nil
}

// candidates returns all webhooks of the tenant, or else those of a customer and the tenant's own.
func (h Handler) candidates(customer string, all bool) iter.Seq[*relay.Webhook] {
	if all {
		return slices.Values(h.Node.Registry.List(h.Tenant, 0, webhooksAtOnce))
	}
	return func(yield func(*relay.Webhook) bool) {
		for _, owner := range slices.Compact([]string{customer, ""}) {
			for before, more := uint32(0), true; more; {
				page := h.Node.Registry.OfCustomer(h.Tenant, owner, before, webhooksAtOnce)
				for _, w := range page {
					if before = w.Ordinal; !yield(w) {
						return
					}
				}
				more = len(page) == webhooksAtOnce
			}
		}
	}
}

func (j *eventJSON) newNotSentJSON(w *relay.Webhook, e *relay.Event, reason registry.Reason, then relay.Subscription) notSentJSON {
	s := notSentJSON{WebhookID: w.ID, Name: w.Name, Reason: reason}
	switch reason {
	case registry.SwitchedOff:
		s.Message = "The webhook was switched off when the event arrived."
	case registry.FilterFailed:
		s.Message = "The webhook's filter failed on the event."
		i := slices.IndexFunc(j.FilterErrors, func(f filterErrorJSON) bool { return f.WebhookID == w.ID })
		if i >= 0 && j.FilterErrors[i].Error != nil && then.Filter == w.Filter {
			s.Message = "The webhook's filter failed: " + *j.FilterErrors[i].Error
		}
	case registry.FilterRefused:
		s.Message = "The event did not pass the webhook's filter: " + then.Filter
		if then.Filter != w.Filter {
			s.Message = "The event did not pass the filter that the webhook had then: " + then.Filter
		}
	case registry.CustomerFilter:
		s.Message = "The event did not pass the filter for all webhooks of customers: " + then.Filter
	case registry.OtherChannel:
		s.Message = "The webhook only took events on its channels (" + strings.Join(then.Channels, ", ") + "). " +
			"The event has " + cmp.Or(strings.Join(e.Channels, ", "), "no channel") + "."
	case registry.OtherType:
		s.Message = "The webhook was not subscribed to " + e.Type + " when the event arrived."
	case registry.HiddenType:
		s.Message = "The webhook belongs to a customer, and " + e.Type + " is hidden from customers."
	case registry.CreatedLater:
		s.Message = "The webhook was created after the event arrived."
	case registry.OtherCustomer:
		s.Message = "The webhook belongs to the customer " + w.Customer + ". The event names " +
			cmp.Or(e.Customer, "no customer") + "."
	default:
		s.Message = whyUnknown(w, e, then)
	}
	return s
}

// whyUnknown says what is known about an event whose reason is not.
func whyUnknown(w *relay.Webhook, e *relay.Event, then relay.Subscription) string {
	switch {
	case then.Since == 0:
		return "The webhook was changed after the event arrived, and its settings of that time are not stored."
	case relay.Reserved(e.Type):
		return "The webhook was subscribed. System events are skipped while too many deliveries are waiting."
	case e.Data == nil && then.Filter != "" && w.Customer != "":
		return "The webhook's filter probably skipped the event. Without the event's data, that can't be checked."
	case w.Customer != "":
		return "The webhook's stored settings don't explain it. The type may have been hidden from customers then."
	case e.Data == nil && then.Filter != "":
		return "The event arrived within seconds of the webhook's creation or change. Without the event's data, it is " +
			"not known whether that or the filter was the reason."
	}
	return "The webhook's stored settings don't explain it. It may have been changed just as the event arrived."
}
