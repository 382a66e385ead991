package webhooks

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/dryrun"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// chainEntryJSON is the JSON of an entry in a webhook's plugin chain.
type chainEntryJSON struct {
	Name    string          `json:"name"`
	Config  json.RawMessage `json:"config"`
	OnError string          `json:"on_error"`
}

// quarantineJSON is the JSON of a plugin version that is blocked for a webhook. The webhook's deliveries wait.
type quarantineJSON struct {
	Plugin string `json:"plugin"`
	Reason string `json:"reason"`
	Since  string `json:"since"`
}

// ShowChain sets the fields plugins and quarantined. It masks nothing.
func (s *JSON) ShowChain(w *relay.Webhook) {
	s.Plugins, s.Quarantined = []chainEntryJSON{}, []quarantineJSON{}
	for _, u := range w.Plugins {
		s.Plugins = append(s.Plugins, chainEntryJSON{u.Name, u.Config, u.OnError})
	}
	for _, q := range w.Quarantined {
		s.Quarantined = append(s.Quarantined, quarantineJSON{fmt.Sprintf("%s@%d", q.Name, q.Version), q.Reason, relay.FormatTime(q.At)})
	}
}

// readPlugins reads the plugin chain. The same plugin may occur several times, for example with different
// configurations.
func (in *Input) readPlugins(raw []byte) error {
	stored := in.Webhook.Plugins
	in.Webhook.Plugins = nil
	if string(raw) == "null" {
		return nil
	}
	err := canonical.EachElement(raw, func(raw []byte) error {
		if len(in.Webhook.Plugins) == relay.MaxChain {
			return relay.Invalid("plugins", fmt.Sprintf("must have at most %d entries", relay.MaxChain))
		}
		u, err := in.use(raw, fmt.Sprintf("plugins[%d]", len(in.Webhook.Plugins)))
		unreadable := func(s relay.ChainEntry) bool {
			return s.SealedConfig != nil && dryrun.PluginOf(&s) == dryrun.PluginOf(&u)
		}
		if err == nil && (u.Config == nil || secrets.IsMasked(u.Config)) && slices.ContainsFunc(stored, unreadable) {
			return undecryptable(fmt.Sprintf("plugins[%d].config", len(in.Webhook.Plugins)), "config ({} for none)")
		}
		in.Webhook.Plugins = append(in.Webhook.Plugins, u)
		return err
	})
	if _, bad := err.(*canonical.Error); bad {
		return relay.Invalid("plugins", "must be an array of objects with name, config and on_error")
	}
	if err != nil {
		return err
	}

	in.warnRemovedConfigs(stored)
	isMasked := func(u relay.ChainEntry) bool { return secrets.IsMasked(u.Config) }
	in.kept["plugins"] = slices.ContainsFunc(in.Webhook.Plugins, isMasked)
	return unmaskConfigs(in.Webhook.Plugins, stored)
}

// warnRemovedConfigs warns about plugins that had a config, and were sent without one.
func (in *Input) warnRemovedConfigs(stored []relay.ChainEntry) {
	for i, u := range in.Webhook.Plugins {
		name := dryrun.PluginOf(&u)
		configured := func(s relay.ChainEntry) bool { return dryrun.PluginOf(&s) == name && hasMembers(s.Config) }
		unchanged := func(s relay.ChainEntry) bool { return s.Name == u.Name && !hasMembers(s.Config) }

		if u.Config == nil && slices.ContainsFunc(stored, configured) && !slices.ContainsFunc(stored, unchanged) {
			in.warn("plugin_config_removed", fmt.Sprintf("plugins[%d].config", i), "this change removes the config of "+
				"the plugin "+name+"; if the plugin needs it, send the config together with the name")
		}
	}
}

func (in *Input) use(raw []byte, at string) (u relay.ChainEntry, err error) {
	u.OnError = relay.OnErrorRetry
	if raw[0] != '{' {
		return u, relay.Invalid(at, "must be an object with name, config and on_error")
	}
	err = decode.Members(raw, at, func(key string, raw []byte) (err error) {
		name := at + "." + key
		switch key {
		case "name":
			return decode.String(raw, name, &u.Name, relay.MaxPluginName+20)
		case "config":
			u.Config, err = relay.ParsePluginConfig(raw, name)
			return err
		case "on_error":
			err := decode.String(raw, name, &u.OnError, 20)
			if err == nil && u.OnError != relay.OnErrorRetry && u.OnError != relay.OnErrorDeliverOriginal && u.OnError != relay.OnErrorDrop {
				err = relay.Invalid(name, "must be retry, deliver_original or drop")
			}
			return err
		}
		return decode.UnknownField(name)
	})
	if err != nil {
		return u, err
	}
	if name, version, ok := relay.SplitRef(u.Name); !ok || in.Node.Registry.Plugin(in.Webhook.Tenant, name, version) == nil {
		return u, relay.InvalidBecause(at+".name",
			fmt.Sprintf("no plugin %q; GET /api/plugins lists yours. Write redact for the newest version, "+
				"redact@3 for version 3", decode.Shorten(u.Name)))
	}
	return u, nil
}

// warnPlugins warns about plugins without a fixed version, because they change with each upload, and about those that
// failed with a sample event.
func (in *Input) warnPlugins() {
	for i, u := range in.Webhook.Plugins {
		field := fmt.Sprintf("plugins[%d].name", i)
		name, version, _ := relay.SplitRef(u.Name)
		p := in.Node.Registry.Plugin(in.Webhook.Tenant, name, version)
		if p == nil {
			continue // it has just been deleted
		}
		if version == 0 {
			in.warn("plugin_unpinned", field, fmt.Sprintf("the plugin %s has no version number in this webhook, "+
				"so each upload takes effect at once; to stay on the current version, use %s", name, p.Ref()))
		}
		// A trial with the config of another webhook says little about this one.
		sameConfig := p.Trial.WebhookID == "" && u.Config == nil
		if p.Trial.Decision == relay.DecisionError && sameConfig && in.getsEventsLike(p.Trial.Event) {
			in.warn("plugin_trial_failed", field, dryrun.TrialFailed(in.Node.Registry, in.Tenant, p, &p.Trial))
		}
	}
}

// getsEventsLike reports whether the webhook's events may resemble those of a type. The events of inbound endpoints
// have their providers' fields, so they don't resemble the tenant's own.
func (in *Input) getsEventsLike(eventType string) bool {
	inbound := in.Node.Inbound.MayPublish(in.Tenant, eventType)
	return slices.ContainsFunc(in.Webhook.Events, func(pattern string) bool {
		return pattern == "*" || in.Node.Inbound.MayPublish(in.Tenant, pattern) == inbound
	})
}

// ReleasePlugin lifts the quarantine of a plugin.
func (h Handler) ReleasePlugin(w *relay.Webhook) error {
	name, version, _ := relay.SplitRef(h.PathName)
	if !slices.ContainsFunc(w.Quarantined, func(q relay.Quarantine) bool { return q.Name == name && (version == 0 || q.Version == version) }) {
		return relay.NotFound("this plugin is not stopped for this webhook; the webhook's field quarantined lists those that are")
	}
	w, err := h.Meta.LiftQuarantine(h.Audited(w.ID, web.Detail("plugin", name)), h.Tenant, w.ID, name)
	if err != nil {
		return err
	}
	return h.Result(h.newJSONWithState(w))
}
