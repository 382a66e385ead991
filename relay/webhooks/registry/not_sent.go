package registry

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/filter"
)

// Reason says why an event was not sent to a webhook. The values are those of the API.
type Reason string

// The reasons.
const (
	SwitchedOff    Reason = "switched_off"
	FilterFailed   Reason = "filter_failed"
	FilterRefused  Reason = "filter"
	CustomerFilter Reason = "customer_filter"
	OtherChannel   Reason = "channel"
	OtherType      Reason = "event_type"
	HiddenType     Reason = "hidden_type"
	CreatedLater   Reason = "created_later"
	OtherCustomer  Reason = "customer"
	Unknown        Reason = "unknown"
)

// Reasons has all reasons, first those that are most likely to need attention.
var Reasons = []Reason{
	SwitchedOff, FilterFailed, FilterRefused, CustomerFilter, OtherChannel, OtherType, HiddenType, CreatedLater,
	OtherCustomer, Unknown,
}

// ChangeMargin is how far apart, in ms, the time of a webhook's change and the time of the first event that it affects
// can be. The change has its time before it is committed, and a node may use its old copy until its metadata lease ends.
const ChangeMargin = 10_000

// Explainer tells why webhooks are not among the targets of an event. It is not safe for concurrent use.
type Explainer struct {
	registry *Registry
	event    *relay.Event
	input    *filter.Event // nil until a filter runs. All filters share its cost limit, as when the event was accepted.
}

// Explain returns the Explainer of an event. e.Data may be nil. It is only needed to tell which subscription applied to
// an event that arrived near a change of the webhook.
func (r *Registry) Explain(e *relay.Event) *Explainer { return &Explainer{registry: r, event: e} }

// WhyNotSent returns the reason for a webhook, and the subscription that it follows from. The subscription is zero if
// the webhook had none then, or if it is not known.
func (x *Explainer) WhyNotSent(w *relay.Webhook) (Reason, relay.Subscription) {
	e := x.event
	near := subscriptionsNear(w, e.AcceptedAt)
	if e.FilterFailed(w.Ordinal) {
		return FilterFailed, near[0]
	}
	// Two reasons leave no record: a system event loses the targets that have too many pending deliveries, and a type
	// may have been hidden from customers.
	certain := !relay.Reserved(e.Type) && w.Customer == "" && !slices.ContainsFunc(near, func(s relay.Subscription) bool {
		return refusal(w, &s, e) != ""
	})
	for _, s := range near {
		if reason := refusal(w, &s, e); reason != "" {
			return reason, s
		}
		if rules, refused := x.refusedByRules(w); refused {
			return CustomerFilter, rules
		}
		switch filtered := s.Filter != ""; {
		case filtered && certain && (len(near) == 1 || e.Data == nil), filtered && e.Data != nil && x.refuses(w, s.Filter):
			return FilterRefused, s
		case x.registry.Hides(w, e.Type):
			return HiddenType, s
		case filtered && e.Data == nil:
			return Unknown, s
		}
	}
	return Unknown, near[0]
}

// refusedByRules reports whether the tenant's filter for customers has refused the event, and returns that version of
// the rules.
func (x *Explainer) refusedByRules(w *relay.Webhook) (relay.Subscription, bool) {
	if rules := x.registry.RulesFor(w); rules != nil && x.event.Data != nil {
		for _, s := range subscriptionsNear(rules, x.event.AcceptedAt) {
			if s.Filter != "" && x.refuses(rules, s.Filter) {
				return s, true
			}
		}
	}
	return relay.Subscription{}, false
}

// subscriptionsNear returns the subscriptions that an event of a time may have met, first the one that the times
// indicate. A zero subscription stands for the time before the oldest known one.
func subscriptionsNear(w *relay.Webhook, at int64) (near []relay.Subscription) {
	all := append([]relay.Subscription{{}}, w.Subscriptions()...)
	for i, s := range all {
		isLast := i == len(all)-1
		switch {
		case (i == 0 || s.Since < at) && (isLast || at <= all[i+1].Since):
			near = slices.Insert(near, 0, s)
		case s.Since-ChangeMargin < at && (isLast || at <= all[i+1].Since+ChangeMargin):
			near = append(near, s)
		}
	}
	return near
}

// refusal returns why an event can't reach the filter of a subscription, or "" if it can.
func refusal(w *relay.Webhook, s *relay.Subscription, e *relay.Event) Reason {
	if s.Since != 0 {
		if reason := mismatch(w.Customer, s, e.Type, e.Channels, e.Customer); reason != "" || !s.Off {
			return reason
		}
		return SwitchedOff
	}
	switch created, exact := w.Created(); {
	case w.Customer != "" && w.Customer != e.Customer:
		return OtherCustomer
	case exact || e.AcceptedAt < created:
		return CreatedLater
	}
	return Unknown
}

// refuses reports whether a filter, which the webhook has or had, returns false for the event.
func (x *Explainer) refuses(w *relay.Webhook, expression string) bool {
	if x.input == nil {
		input, err := filter.NewEvent(x.event.Type, x.event.Data)
		if err != nil {
			return false
		}
		x.input = input
	}
	f := &lazyFilter{source: expression}
	current := x.registry.filtersOf([]relay.Target{{Webhook: w.Ordinal}})
	if current != nil && current[0].own != nil && current[0].own.source == expression {
		f = current[0].own
	}
	passes, err := f.passes(x.input)
	return err == nil && !passes
}
