package webhooks

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// RulesJSON is the JSON of a tenant's rules for customers, which are part of its settings.
type RulesJSON struct {
	Plugins []chainEntryJSON `json:"plugins"`
	Filter  *string          `json:"filter"`
}

// NewRulesJSON returns the JSON of rules. Unless withConfigs is set, it masks the configs of their plugins.
func NewRulesJSON(rules *relay.Webhook, withConfigs bool) RulesJSON {
	s := RulesJSON{Plugins: []chainEntryJSON{}}
	for _, u := range rules.Plugins {
		if !withConfigs {
			u.Config = maskConfig(u.Config)
		}
		s.Plugins = append(s.Plugins, chainEntryJSON{u.Name, u.Config, u.OnError})
	}

	if rules.Filter != "" {
		s.Filter = &rules.Filter
	}
	return s
}

// Rules returns a copy of the tenant's rules for customers. If it has none yet, they are empty.
func (h Handler) Rules() *relay.Webhook {
	if stored := h.Node.Registry.CustomerRules(h.Tenant); stored != nil {
		return new(*stored)
	}

	rules := New(h.Tenant, relay.CustomerRulesID, h.Node.Now().Unix())
	rules.Events = []string{"*"}
	return rules
}

// ReadRule reads the field plugins or filter of the rules for customers.
func (h Handler) ReadRule(rules *relay.Webhook, key string, raw []byte) error {
	in := Input{Handler: h, Webhook: rules, kept: map[string]bool{}}
	read := func(raw []byte) error { return readFilter(raw, "filter", &rules.Filter) }
	if key == "plugins" {
		read = in.readPlugins
	}

	err := read(raw)
	if e, ok := relay.AsError(err); ok {
		return relay.InvalidBecause("customers."+e.Field, e.Message)
	}
	return err
}

// WarnAboutRules returns warnings if a new filter or plugin for all customers fails on a sample.
func (h Handler) WarnAboutRules(was, rules *relay.Webhook) []relay.Warning {
	in := Input{Handler: h, Webhook: rules}
	if rules.Filter != was.Filter {
		in.warnFilter()
	}
	if !slices.EqualFunc(was.Plugins, rules.Plugins, metastate.SameChainEntry) {
		in.warnPlugins()
	}

	for i := range in.Warnings {
		in.Warnings[i].Field = "customers." + in.Warnings[i].Field
	}
	return in.Warnings
}

// SameRules reports whether two versions of the rules have the same effect.
func SameRules(a, b *relay.Webhook) bool {
	return a.Filter == b.Filter && slices.EqualFunc(a.Plugins, b.Plugins, metastate.SameChainEntry)
}
