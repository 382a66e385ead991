package plan

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/settings"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/api/webhooks"
)

// readSettings gives the future tenant its settings. If raw is nil, the stored ones stay.
func (p *planner) readSettings(raw []byte) error {
	s := p.Node.KeyStore.SettingsOf(p.Tenant)
	if raw != nil {
		if raw[0] != '{' || len(raw) > web.SmallBody {
			return relay.InvalidBecause("", "settings must be an object of at most 64 KiB")
		}
		s = &relay.Settings{}
		if err := p.Settings.For(p.Request).Apply(s, raw); err != nil {
			return err
		}
		if err := webhooks.CheckHeaderNames(s, &relay.Webhook{}); err != nil {
			return err
		}
	}
	tenant := relay.Tenant{Ordinal: p.Tenant, Name: p.Principal.Tenant.Name, Settings: s}
	p.future.Node.KeyStore.PutTenant(tenant)
	p.future.Node.Types.PutTenant(&tenant)
	return nil
}

// readRules reads the rules for customers in the settings. They name plugins, so these must be planned first.
func (p *planner) readRules(raw []byte) (err error) {
	p.rules = p.Webhooks.For(p.Request).Rules()
	if raw == nil {
		return nil
	}

	// Missing fields get their defaults, but a mask refers to the stored config.
	var given struct {
		Customers struct{ Plugins json.RawMessage }
	}
	_ = json.Unmarshal(raw, &given) // readSettings has checked it
	if given.Customers.Plugins == nil {
		p.rules.Plugins = nil
	}
	p.rules.Filter = ""
	if err := p.Settings.For(p.future).ApplyRules(p.rules, raw); err != nil {
		return err
	}

	for i, u := range p.rules.Plugins {
		p.rules.Plugins[i].Name, err = p.plannedRef(fmt.Sprintf("customers.plugins[%d].name", i), u.Name)
		if err != nil {
			return err
		}
	}
	return nil
}

// planSettings inserts the step for the settings at an index, or returns why a tenant with the given webhooks would
// refuse it.
func (p *planner) planSettings(all []*relay.Webhook, at int) error {
	stored, s := p.Node.KeyStore.SettingsOf(p.Tenant), p.future.Node.KeyStore.SettingsOf(p.Tenant)
	hooks := p.Webhooks.For(p.Request)
	storedRules := hooks.Rules()
	changes := allChangesOf(settings.Record(stored, storedRules, exactValuesOf), settings.Record(s, p.rules, exactValuesOf))
	if changes == nil {
		return nil
	}
	if err := p.Settings.For(p.future).CheckWebhooks(stored, s, slices.Values(all)); err != nil {
		return err
	}

	p.warn("settings.customers", hooks.RemovedPlugins(storedRules, p.rules)...)
	p.warn("settings", slices.DeleteFunc(hooks.WarnAboutRules(storedRules, p.rules), isAboutUnpinned)...)
	p.result.Steps = slices.Insert(p.result.Steps, at, stepJSON{
		Action:  "update",
		Kind:    "settings",
		Name:    p.Principal.Tenant.Name,
		Field:   "settings",
		Changes: changes,
		Body:    settings.NewJSON(s, webhooks.NewRulesJSON(p.rules, true)),
		ETag:    web.SettingsTag(p.Tenant, stored),
	})
	return nil
}
