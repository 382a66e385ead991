package api

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
)

// readSettings gives the future tenant its settings. If raw is nil, the stored ones stay.
func (p *planner) readSettings(raw []byte) error {
	s := p.opt.KeyStore.SettingsOf(p.tenant)
	if raw != nil {
		if raw[0] != '{' || len(raw) > smallBody {
			return relay.InvalidBecause("", "settings must be an object of at most 64 KiB")
		}
		s = &relay.Settings{}
		if err := (settingsHandler{p.request}).read(s, raw); err != nil {
			return err
		}
		if err := checkHeaderNames(s, &relay.Webhook{}); err != nil {
			return err
		}
	}
	tenant := relay.Tenant{Ordinal: p.tenant, Name: p.principal.Tenant.Name, Settings: s}
	p.future.opt.KeyStore.PutTenant(tenant)
	p.future.opt.Types.PutTenant(&tenant)
	return nil
}

// planSettings adds the step for the settings, or returns why a tenant with the given webhooks would refuse it.
func (p *planner) planSettings(webhooks []*relay.Webhook) error {
	stored, s := p.opt.KeyStore.SettingsOf(p.tenant), p.future.opt.KeyStore.SettingsOf(p.tenant)
	body := newSettingsJSON(s)
	changes := allChangesOf(exactRecordOf(newSettingsJSON(stored)), exactRecordOf(body))
	if changes == nil {
		return nil
	}
	if err := (settingsHandler{p.future}).checkWebhooks(stored, s, slices.Values(webhooks)); err != nil {
		return err
	}
	p.add(stepJSON{
		Action: "update", Kind: "settings", Name: p.principal.Tenant.Name, Field: "settings", Changes: changes, Body: body,
	})
	return nil
}
