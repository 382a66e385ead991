package plan

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// typeBodyJSON is the JSON that sets all fields of an event type.
type typeBodyJSON struct {
	Description *string         `json:"description"`
	Sample      json.RawMessage `json:"sample"`
	Schema      json.RawMessage `json:"schema"`
	Hidden      bool            `json:"hidden"`
	References  []string        `json:"references,omitzero"`
}

func newTypeBodyJSON(t *catalogue.Type, withReferences bool) typeBodyJSON {
	body := typeBodyJSON{Description: web.OrNull(t.Description), Sample: t.Sample, Schema: t.Schema, Hidden: t.Hidden}
	if withReferences {
		body.References = t.References
	}
	return body
}

// ownTypes returns the event types that the tenant has defined or changed.
func ownTypes(r *web.Request) []*catalogue.Type {
	return slices.DeleteFunc(r.Node.Types.List(r.Tenant, "", math.MaxInt), func(t *catalogue.Type) bool { return !t.Custom })
}

// builtInType returns the built-in type with a name, if the future tenant has such types.
func (p *planner) builtInType(name string) (*catalogue.Type, bool) {
	t, ok := catalogue.BuiltIn(name)
	return t, ok && !p.future.Node.KeyStore.SettingsOf(p.Tenant).NoBuiltInTypes
}

func (p *planner) planTypes(ctx context.Context, raw []byte) error {
	for _, t := range ownTypes(p.Request) {
		p.future.Node.Types.Put(&relay.EventType{Tenant: p.Tenant, Name: t.Name, Sample: t.Sample, Hidden: t.Hidden})
	}

	previews, cancel := context.WithTimeout(ctx, eventtypes.PreviewTime)
	defer cancel()

	planType := func(item planItem) error { return p.planType(previews, item) }
	err := eachItem(ctx, raw, "event_types", relay.MaxEventTypes, planType)
	if n := len(ownTypes(p.future)); err == nil && n > relay.MaxEventTypes {
		return relay.InvalidBecause("event_types", fmt.Sprintf("the tenant would have %d event types, more than the "+
			"limit of %d; delete some first", n, relay.MaxEventTypes))
	}
	return err
}

func (p *planner) planType(ctx context.Context, item planItem) error {
	if other := p.types[item.name]; other != "" {
		return errNamedTwice(item.name, other)
	}
	p.types[item.name] = item.field
	if err := eventtypes.CheckName(item.name); err != nil {
		return err
	}
	t := &relay.EventType{Tenant: p.Tenant, Name: item.name}
	if builtIn, ok := p.builtInType(t.Name); ok {
		t.Description, t.Sample = builtIn.Description, builtIn.Sample
	}
	in := eventtypes.Input{Type: t}
	if err := in.Apply(item.raw); err != nil {
		return err
	}
	p.future.Node.Types.Put(t)

	// Default references are left out, so that the type keeps following them.
	old, exists := p.Node.Types.Find(p.Tenant, t.Name)
	withReferences := t.References != nil || exists && old.OwnReferences != nil

	var was typeBodyJSON
	body := newTypeBodyJSON(catalogue.TypeOf(t), withReferences)
	step := stepJSON{Action: "create", Kind: "event_type", Name: t.Name, Field: item.field, Body: body}
	if exists {
		step.Action = "update"
		step.ETag = web.TypeTag(old)
		was = newTypeBodyJSON(old, withReferences)
	}

	step.Changes = allChangesOf(exactRecordOf(was), exactRecordOf(body))
	if step.Changes == nil && exists && old.Custom {
		return nil
	}

	p.add(step)
	p.warn(item.field, in.Warnings...)
	p.warn(item.field, eventtypes.WarnOfRefusals(ctx, p.Request, t)...)
	return eventtypes.CheckSampleFits(p.future, t) // the future tenant has the samples that this step will find
}

// pruneTypes deletes the event types that the configuration doesn't have, unless a customer subscribes to them by a
// prefix, or an entry in a webhook's events would match nothing without them. A hidden built-in type stays too, because
// customers would get its events. So do the types of an inbound endpoint that stays.
func (p *planner) pruneTypes() {
	matched := p.matchedPatterns()
	subscribers := map[string]string{}
	for _, w := range p.webhooks {
		subscribers[w.after.ResponseEvent] = w.after.Name
		for _, name := range w.after.Events {
			if w.after.Customer != "" || !matched[name] {
				subscribers[name] = w.after.Name
			}
		}
	}
	for _, t := range ownTypes(p.Request) {
		subscriber := subscribers[t.Name]
		for i := range t.Name {
			subscriber = cmp.Or(subscriber, subscribers[t.Name[:i+1]+"*"])
		}
		switch _, returns := p.builtInType(t.Name); {
		case p.types[t.Name] != "", p.future.Node.Inbound.MayPublish(p.Tenant, t.Name):
		case returns && t.Hidden:
			p.warnNotPruned("event type "+t.Name, "customers would get its events; name it with hidden set to true or false")
		case !returns && subscriber != "":
			p.warnNotPruned("event type "+t.Name, fmt.Sprintf("the webhook %q uses it", subscriber))
		default:
			p.add(stepJSON{Action: "delete", Kind: "event_type", Name: t.Name, ETag: web.TypeTag(t)})
		}
	}
}

// matchedPatterns returns the patterns, such as order.*, that match a built-in type or one of the configuration.
func (p *planner) matchedPatterns() map[string]bool {
	matched := map[string]bool{}
	for _, t := range p.future.Node.Types.List(p.Tenant, "", math.MaxInt) {
		if _, builtIn := p.builtInType(t.Name); builtIn || p.types[t.Name] != "" {
			for i := range t.Name {
				matched[t.Name[:i+1]+"*"] = true
			}
		}
	}
	return matched
}

func (p *planner) warnNotPruned(what, reason string) {
	p.warn("", relay.Warning{Code: "not_pruned", Message: "the " + what + " is not deleted, because " + reason})
}
