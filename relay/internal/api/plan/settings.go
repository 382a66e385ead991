package plan

import (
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

// planSettings adds the step for the settings, or returns why a tenant with the given webhooks would refuse it.
func (p *planner) planSettings(webhooks []*relay.Webhook) error {
	stored, s := p.Node.KeyStore.SettingsOf(p.Tenant), p.future.Node.KeyStore.SettingsOf(p.Tenant)
	body := settings.NewJSON(s)
	changes := allChangesOf(exactRecordOf(settings.NewJSON(stored)), exactRecordOf(body))
	if changes == nil {
		return nil
	}
	if err := p.Settings.For(p.future).CheckWebhooks(stored, s, slices.Values(webhooks)); err != nil {
		return err
	}
	p.add(stepJSON{
		Action:  "update",
		Kind:    "settings",
		Name:    p.Principal.Tenant.Name,
		Field:   "settings",
		Changes: changes,
		Body:    body,
		ETag:    web.SettingsTag(p.Tenant, stored),
	})
	return nil
}
