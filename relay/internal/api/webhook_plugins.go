package api

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/canonical"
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

func (h webhookHandler) showChain(s *webhookJSON, w *relay.Webhook) {
	s.Plugins, s.Quarantined = []chainEntryJSON{}, []quarantineJSON{}
	for _, u := range w.Plugins {
		s.Plugins = append(s.Plugins, chainEntryJSON{u.Name, h.shownConfig(u.Config), u.OnError})
	}
	for _, q := range w.Quarantined {
		s.Quarantined = append(s.Quarantined, quarantineJSON{fmt.Sprintf("%s@%d", q.Name, q.Version), q.Reason, relay.FormatTime(q.At)})
	}
}

// plugins reads the plugin chain. The same plugin may occur several times, for example with different configurations.
func (in *webhookInput) plugins(raw []byte) error {
	stored := in.webhook.Plugins
	in.webhook.Plugins = nil
	if string(raw) == "null" {
		return nil
	}
	err := canonical.EachElement(raw, func(raw []byte) error {
		if len(in.webhook.Plugins) == relay.MaxChain {
			return relay.Invalid("plugins", fmt.Sprintf("must have at most %d entries", relay.MaxChain))
		}
		u, err := in.use(raw, fmt.Sprintf("plugins[%d]", len(in.webhook.Plugins)))
		unreadable := func(s relay.ChainEntry) bool { return s.SealedConfig != nil && pluginOf(&s) == pluginOf(&u) }
		if err == nil && (u.Config == nil || isMasked(u.Config)) && slices.ContainsFunc(stored, unreadable) {
			return undecryptable(fmt.Sprintf("plugins[%d].config", len(in.webhook.Plugins)), "config ({} for none)")
		}
		in.webhook.Plugins = append(in.webhook.Plugins, u)
		return err
	})
	if _, bad := err.(*canonical.Error); bad {
		return relay.Invalid("plugins", "must be an array of objects with name, config and on_error")
	}
	if err != nil {
		return err
	}
	return unmaskConfigs(in.webhook.Plugins, stored)
}

func (in *webhookInput) use(raw []byte, at string) (u relay.ChainEntry, err error) {
	u.OnError = relay.OnErrorRetry
	if raw[0] != '{' {
		return u, relay.Invalid(at, "must be an object with name, config and on_error")
	}
	err = members(raw, at, func(key string, raw []byte) (err error) {
		name := at + "." + key
		switch key {
		case "name":
			return readString(raw, name, &u.Name, relay.MaxPluginName+20)
		case "config":
			u.Config, err = readConfig(raw, name)
			return err
		case "on_error":
			err := readString(raw, name, &u.OnError, 20)
			if err == nil && u.OnError != relay.OnErrorRetry && u.OnError != relay.OnErrorDeliverOriginal && u.OnError != relay.OnErrorDrop {
				err = relay.Invalid(name, "must be retry, deliver_original or drop")
			}
			return err
		}
		return unknownField(name)
	})
	if err != nil {
		return u, err
	}
	if name, version, ok := relay.SplitRef(u.Name); !ok || in.opt.Registry.Plugin(in.webhook.Store, name, version) == nil {
		return u, relay.InvalidBecause(at+".name",
			fmt.Sprintf("no plugin %q; GET /api/plugins lists yours. Write redact for the newest version, "+
				"redact@3 for version 3", shorten(u.Name)))
	}
	return u, nil
}

// readConfig reads a plugin's configuration: an object, or null for none.
func readConfig(raw []byte, name string) ([]byte, error) {
	if string(raw) == "null" {
		return nil, nil
	}
	out, _, err := readObject(raw, name, relay.MaxPluginConfig)
	if err != nil {
		return nil, err
	}
	return out, checkMask(out, name)
}

// warnPlugins warns about plugins without a fixed version, because they change with each upload, and about those that
// failed with a sample event.
func (in *webhookInput) warnPlugins() {
	for i, u := range in.webhook.Plugins {
		field := fmt.Sprintf("plugins[%d].name", i)
		name, version, _ := relay.SplitRef(u.Name)
		p := in.opt.Registry.Plugin(in.webhook.Store, name, version)
		if p == nil {
			continue // it has just been deleted
		}
		if version == 0 {
			in.warn("plugin_unpinned", field, fmt.Sprintf("the plugin %s has no version number in this webhook, "+
				"so each upload takes effect at once; to stay on the current version, use %s", name, p.Ref()))
		}
		// A trial with the config of another webhook says little about this one.
		if p.Trial.Decision == relay.DecisionError && p.Trial.WebhookID == "" && u.Config == nil {
			in.warn("plugin_trial_failed", field, trialFailed(in.opt.Registry, in.tenant, p, &p.Trial))
		}
	}
}

// releasePlugin lifts the quarantine of a plugin.
func (h webhookHandler) releasePlugin(w *relay.Webhook) error {
	name, version, _ := relay.SplitRef(h.name)
	if !slices.ContainsFunc(w.Quarantined, func(q relay.Quarantine) bool { return q.Name == name && (version == 0 || q.Version == version) }) {
		return relay.NotFound("this plugin is not quarantined for this webhook; the webhook's field quarantined lists those that are")
	}
	w, err := h.opt.Meta.LiftQuarantine(h.audited(w.ID), h.tenant, w.ID, name)
	if err != nil {
		return err
	}
	return h.result(h.newJSONWithState(w))
}
