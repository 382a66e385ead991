package plan

import (
	"cmp"
	"context"
	"encoding/json"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/inbounds"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
)

const inboundConfig = "plugin.config"

// usePlannedVersion gives an endpoint's plugin the number that its file has in this cluster. It returns the plugin's
// JSON with that number, and with the default of on_error, whose stored value would stay otherwise.
func (p *planner) usePlannedVersion(in *relay.Inbound, given json.RawMessage) (_ json.RawMessage, err error) {
	var plugin inbounds.PluginJSON
	if err := json.Unmarshal(given, &plugin); err != nil {
		return nil, err
	}

	plugin.Name, err = p.plannedRef("plugin.name", in.Plugin.Name)
	if err != nil {
		return nil, err
	}

	plugin.OnError = cmp.Or(plugin.OnError, relay.OnErrorKeep)

	in.Plugin = new(*in.Plugin)
	in.Plugin.OnError = plugin.OnError
	in.Plugin.Name = plugin.Name
	return json.Marshal(plugin)
}

// pinEndpoints returns the steps of pinFollowers for inbound endpoints.
func (p *planner) pinEndpoints(numbered map[string]*pluginFile) (steps []stepJSON) {
	for _, e := range p.Node.Inbound.Of(p.Tenant) {
		if e.Plugin == nil || numbered[e.Plugin.Name] == nil {
			continue
		}
		current := p.Node.Registry.Resolve(p.Tenant, e.Plugin.Name)
		if current == nil {
			continue
		}

		pinned := inbounds.NewSettingsJSON(e.Inbound).Plugin // its masked config keeps the stored one
		pinned.Name = current.Ref()
		steps = append(steps, stepJSON{
			Action: "pin",
			Kind:   "inbound",
			Name:   e.Name,
			Body:   map[string]any{"plugin": pinned},
			ETag:   web.InboundTag(e.Inbound),
		})
	}
	return steps
}

// tryEndpointConfigs tries the stored versions that an endpoint newly uses, or uses with another config.
func (p *planner) tryEndpointConfigs(ctx context.Context) error {
	for _, e := range p.future.Node.Inbound.Of(p.Tenant) {
		if e.Plugin == nil || p.uploadFor(relay.ChainEntry{Name: e.Plugin.Name}) != nil {
			continue
		}

		stored := p.Node.Inbound.ByName(p.Tenant, e.Name)
		plugin := p.Node.Registry.Resolve(p.Tenant, e.Plugin.Name)
		if plugin == nil || stored != nil && !e.HasOtherPlugin(stored.Inbound) {
			continue
		}

		if err := p.tryEndpoint(ctx, p.inbound[e.Name]+".plugin", plugin, e); err != nil {
			return err
		}
	}
	return nil
}

// tryEndpoint returns an error about a field if a plugin fails on a request that the stored endpoint accepts.
func (p *planner) tryEndpoint(ctx context.Context, field string, plugin *relay.Plugin, e *inbound.Endpoint) error {
	if p.skipTrials {
		return nil
	}

	result, err := p.tester().Try(ctx, e, plugin, "")
	switch {
	case err != nil:
		return err
	case result.Decision == relay.DecisionError:
		return relay.InvalidBecause(field, "the plugin "+plugin.Name+" failed its test "+result.Reason)
	case result.Decision == relay.DecisionSkipped:
		p.warn(field, relay.Warning{Code: "plugin_trial_failed", Message: inbounds.Inconclusive(plugin, result)})
	}
	return nil
}

func (p *planner) tester() inbounds.Tester { return inbounds.Tester{Node: p.Node, Plugins: p.Plugins} }
