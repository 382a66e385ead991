package api

import (
	"fmt"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/catalogue"
)

// tenantTypes looks up the event types of a tenant. Its errors are responses to the request that named the type.
type tenantTypes struct {
	types  *catalogue.Types
	tenant uint32
	// sender has the types that the sender of the request may know, which can be more.
	sender *catalogue.Types
}

// eventTypes returns the event types that the sender of the request may know.
func (r *request) eventTypes() tenantTypes {
	types := r.opt.Types
	if r.principal.Customer != "" {
		types = types.ForCustomers()
	}
	return tenantTypes{types, r.tenant, types}
}

// of returns those of the types that a webhook can get.
func (t tenantTypes) of(w *relay.Webhook) tenantTypes {
	if w.Customer != "" {
		t.types = t.types.ForCustomers()
	}
	return t
}

// covered reports whether a pattern is * or matches one of the types or a system event.
func (t tenantTypes) covered(pattern string) bool {
	_, ok := t.types.FindFirst(t.tenant, func(c *catalogue.Type) bool { return catalogue.PatternMatches(pattern, c.Name) })
	return ok || pattern == "*"
}

func errHidden(field, name string) error {
	return relay.InvalidBecause(field, name+" is hidden from customers, so a customer's webhook can't get it; "+
		"use a webhook without a customer, or set hidden of the event type to false")
}

// find returns the event type that a request's event field names.
func (t tenantTypes) find(event string) (*catalogue.Type, error) {
	found, ok := t.types.Find(t.tenant, event)
	if !ok {
		return nil, t.unknownType(event)
	}
	return found, nil
}

// withSample returns the event type with the given name, or the first one that has a sample.
func (t tenantTypes) withSample(event string) (*catalogue.Type, error) {
	if event == "" {
		if found, ok := t.types.FindFirst(t.tenant, func(c *catalogue.Type) bool { return c.Sample != nil }); ok {
			return found, nil
		}
	}
	found, err := t.find(event)
	if err == nil && found.Sample == nil {
		err = relay.InvalidBecause("event", fmt.Sprintf("the event type %s has no sample; "+
			"add one with PUT /api/event-types/%s", found.Name, found.Name))
	}
	return found, err
}

// sampleFor returns the event type with the given name, or the first subscribed one that has a sample.
func (t tenantTypes) sampleFor(w *relay.Webhook, event string) (*catalogue.Type, error) {
	if t = t.of(w); event != "" {
		return t.withSample(event)
	}
	for _, pattern := range w.Events {
		if found, ok := t.types.FindFirst(w.Store, func(c *catalogue.Type) bool {
			return c.Sample != nil && catalogue.PatternMatches(pattern, c.Name)
		}); ok {
			return found, nil
		}
	}
	return nil, relay.InvalidBecause("event", "none of the webhook's event types has a sample; set event to a type that has one")
}

func (t tenantTypes) unknownType(name string) error {
	if t.sender.Hidden(t.tenant, name) {
		return errHidden("event", name)
	}
	return relay.InvalidBecause("event", fmt.Sprintf("unknown event type %q%s; GET /api/event-types lists the types",
		shorten(name), t.types.Suggest(t.tenant, name)))
}

// unknownPattern returns the error for a pattern that matches no event type.
func (t tenantTypes) unknownPattern(field, pattern string) error {
	if (tenantTypes{types: t.sender, tenant: t.tenant}).covered(pattern) {
		return errHidden(field, pattern)
	}
	return relay.InvalidBecause(field, fmt.Sprintf("unknown event type %q%s; use a type from GET /api/event-types, "+
		"a pattern such as order.*, or *", shorten(pattern), t.types.Suggest(t.tenant, pattern)))
}
