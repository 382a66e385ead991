package eventtypes

import (
	"fmt"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
)

// Visible looks up the event types of a tenant. Its errors are responses to the request that named the type.
type Visible struct {
	Types  *catalogue.Types
	tenant uint32
	// sender has the types that the sender of the request may know, which can be more.
	sender *catalogue.Types
	// inbound has the endpoints whose types count before their first event. It is nil for customers.
	inbound *inbound.Endpoints
	// endpoints provides samples, also for the inbound types that customers may see.
	endpoints *inbound.Endpoints
}

// Of returns the event types that the sender of the request may know.
func Of(r *web.Request) Visible {
	t := Visible{Types: r.Node.Types, tenant: r.Tenant, endpoints: r.Node.Inbound}
	if r.Principal.Customer == "" {
		t.inbound = r.Node.Inbound
	} else {
		t.Types = t.Types.ForCustomers()
	}
	t.sender = t.Types
	return t
}

// Of returns those of the types that a webhook can get.
func (t Visible) Of(w *relay.Webhook) Visible {
	if w.Customer != "" {
		t.Types = t.Types.ForCustomers()
		t.inbound = nil
	}
	return t
}

// Covered reports whether a pattern is * or matches one of the types or a system event.
func (t Visible) Covered(pattern string) bool {
	_, ok := t.Types.FindFirst(t.tenant, func(c *catalogue.Type) bool { return catalogue.PatternMatches(pattern, c.Name) })
	return ok || pattern == "*"
}

// Expected reports whether an inbound endpoint can add a type that matches a pattern.
func (t Visible) Expected(pattern string) bool { return t.inbound.MayPublish(t.tenant, pattern) }

// ErrHidden returns the error for a field that gives a hidden type to a customer's webhook.
func ErrHidden(field, name string) error {
	return relay.InvalidBecause(field, name+" is hidden from customers, so a customer's webhook can't get it; "+
		"use a webhook without a customer, or set hidden of the event type to false")
}

// Find returns the event type that a request's event field names.
func (t Visible) Find(event string) (*catalogue.Type, error) {
	found, ok := t.Types.Find(t.tenant, event)
	if !ok && relay.ValidTypeName(event) && t.Expected(event) {
		return catalogue.TypeOf(&relay.EventType{Tenant: t.tenant, Name: event}), nil
	}
	if !ok {
		return nil, t.unknownType(event)
	}
	return found, nil
}

// WithSample returns the event type with the given name, or the first one that has a sample. Only a type of an inbound
// endpoint is returned without a sample, because the tenant doesn't define those. See TestData.
func (t Visible) WithSample(event string) (*catalogue.Type, error) {
	if event == "" {
		return t.firstWithSample("*", "webhook.*"), nil // every tenant has the system events
	}

	found, err := t.Find(event)
	if err != nil {
		return nil, err
	}
	if found.Sample == nil && !t.endpoints.MayPublish(t.tenant, event) {
		return nil, relay.InvalidBecause("event", fmt.Sprintf("the event type %s has no sample; "+
			"add one with PUT /api/event-types/%s, or with edgerelay event-types put --sample", found.Name, found.Name))
	}
	return t.withProviderSample(found), nil
}

// SampleFor is WithSample for a webhook. Without a name, it chooses a subscribed type.
func (t Visible) SampleFor(w *relay.Webhook, event string) (*catalogue.Type, error) {
	if t = t.Of(w); event != "" {
		return t.WithSample(event)
	}

	if found := t.firstWithSample(w.Events...); found != nil {
		return found, nil
	}
	if found := t.firstInbound(w.Events); found != nil {
		return found, nil
	}
	return nil, relay.InvalidBecause("event",
		"none of the webhook's event types has a sample; add a sample, or choose an event type that has one")
}

func (t Visible) unknownType(name string) error {
	if t.sender.Hidden(t.tenant, name) {
		return ErrHidden("event", name)
	}
	return relay.InvalidBecause("event", fmt.Sprintf("unknown event type %q%s; GET /api/event-types lists the types",
		decode.Shorten(name), t.Types.Suggest(t.tenant, name)))
}

// UnknownPattern returns the error for a pattern that matches no event type.
func (t Visible) UnknownPattern(field, pattern string) error {
	if (Visible{Types: t.sender, tenant: t.tenant}).Covered(pattern) {
		return ErrHidden(field, pattern)
	}
	if dotted := strings.ReplaceAll(pattern, "/", "."); t.Expected(dotted) {
		return relay.InvalidBecause(field, "the event types of inbound endpoints have dots for slashes; use "+dotted)
	}
	return relay.InvalidBecause(field, fmt.Sprintf("unknown event type %q%s; use a type from GET /api/event-types, "+
		"a pattern such as order.*, or *", decode.Shorten(pattern), t.Types.Suggest(t.tenant, pattern)))
}
