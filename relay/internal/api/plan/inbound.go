package plan

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/audit"
	"github.com/omnisales/edgerelay/relay/internal/api/inbounds"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// planInbound matches inbound endpoints by name. If raw is nil, all stored ones stay even with prune, because a deleted
// URL can't be restored.
func (p *planner) planInbound(ctx context.Context, raw []byte) error {
	stored := p.Node.Inbound.Of(p.Tenant)
	if !p.prune || raw == nil {
		for _, e := range stored {
			p.future.Node.Inbound.Put(e.Inbound)
		}
	}

	count := len(stored) // deletions come last, so they make no room
	return eachItem(ctx, raw, "inbound", relay.MaxInbound, func(item planItem) error {
		if other := p.inbound[item.name]; other != "" {
			return errNamedTwice(item.name, other)
		}
		p.inbound[item.name] = item.field

		if e := p.Node.Inbound.ByName(p.Tenant, item.name); e != nil {
			return p.planEndpoint(item, e.Inbound)
		}

		count++
		if count > relay.MaxInbound {
			message := fmt.Sprintf("a tenant can have %d inbound endpoints; delete some first", relay.MaxInbound)
			return relay.InvalidBecause("", message)
		}
		return p.planEndpoint(item, nil)
	})
}

// planEndpoint adds the step for an inbound endpoint, if it needs one. stored is nil for a new endpoint.
func (p *planner) planEndpoint(item planItem, stored *relay.Inbound) error {
	body, err := endpointBody(item)
	if err != nil {
		return err
	}
	text, err := json.Marshal(body)
	if err != nil {
		return err
	}

	in, warnings, err := inbounds.Apply(p.future, stored, text)
	if err != nil {
		return err
	}
	if in.Plugin != nil {
		body["plugin"], err = p.usePlannedVersion(in, body["plugin"])
		if err != nil {
			return err
		}
	}
	p.future.Node.Inbound.Put(in)

	step := stepJSON{Action: "create", Kind: "inbound", Name: in.Name, Field: item.field, Body: body}
	if stored != nil {
		step.Action = "update"
		step.ETag = web.InboundTag(stored)
	}

	step.Changes = allChangesOf(endpointRecord(stored), endpointRecord(in))
	if step.Changes != nil {
		p.add(step)
	}
	if step.Changes != nil || !in.HasSecret() {
		p.warn(item.field, slices.DeleteFunc(warnings, isAboutUnpinned)...)
	}
	return nil
}

// endpointBody returns the body that creates or updates an endpoint. It clears the settings that the item leaves out,
// except the secret.
func endpointBody(item planItem) (map[string]json.RawMessage, error) {
	const expiry = "previous_secret_expires_at"
	if item.members[expiry] != nil {
		return nil, relay.Invalid(expiry, "is not part of a configuration; set it with PUT /api/inbound/{name}")
	}

	body := audit.EncodedFields(inbounds.SettingsJSON{})
	delete(body, "secret")
	for key, raw := range item.members {
		body[key] = raw
	}
	return body, nil
}

// endpointRecord returns the settings of an endpoint, which may be nil. It leaves out the previous secret, whose expiry
// is not a difference.
func endpointRecord(in *relay.Inbound) audit.Record {
	if in == nil {
		return audit.Record{}
	}

	values := exactValuesOf(inbounds.NewSettingsJSON(in))
	shown := maps.Clone(values)
	if in.HasSecret() {
		values["secret"] = inbounds.RecordOf(in).Values["secret"]
		shown["secret"] = strconv.Quote(secrets.Mask)
	}
	if in.Plugin != nil && in.Plugin.Config != nil {
		values[inboundConfig] = inbounds.RecordOf(in).Values[inboundConfig]
	}
	return audit.Record{Values: values, Shown: shown}
}

// pruneInbound deletes the inbound endpoints that the future tenant doesn't have.
func (p *planner) pruneInbound() {
	for _, e := range p.Node.Inbound.Of(p.Tenant) {
		if p.future.Node.Inbound.ByName(p.Tenant, e.Name) == nil {
			p.add(stepJSON{Action: "delete", Kind: "inbound", Name: e.Name, ETag: web.InboundTag(e.Inbound)})
		}
	}
}
