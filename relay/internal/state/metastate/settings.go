package metastate

import (
	"cmp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// PutSettings replaces a tenant's settings, if their Version still matches.
type PutSettings struct {
	Tenant   uint32         `json:"store"`
	Settings relay.Settings `json:"settings"`
	// Rules changes the row relay.CustomerRulesID too. nil: it stays as it is.
	Rules *PutWebhook `json:"customer_rules,omitempty" since:"12"`
}

// Encode writes the command.
func (p *PutSettings) Encode() ([]byte, error) { return encodeJSON(kindPutSettings, p) }

func putSettings(w state.Batch, index uint64, c *PutSettings) (*Result, error) {
	stored, err := getJSON[relay.Tenant](w, keyTenant(c.Tenant))
	if err == nil && stored == nil && c.Tenant == relay.DefaultTenant.Ordinal {
		stored = new(relay.DefaultTenant) // it has no row before its settings change
	}
	if stored != nil && stored.DeletedAt != 0 {
		stored = nil
	}
	if err = orNotFound(stored, err, "no such tenant; it was deleted"); err != nil {
		return nil, err
	}
	if stored.Settings != nil && stored.Settings.Version != c.Settings.Version {
		return nil, outdated("someone else changed the settings at the same time; read them again, then repeat your change")
	}

	result := &Result{}
	if c.Rules != nil {
		if result, err = putCustomerRules(w, index, c.Rules); err != nil {
			return nil, err
		}
	}

	c.Settings.Version, stored.Settings = index, &c.Settings
	result.Tenant = stored
	return result, setJSON(w, keyTenant(c.Tenant), stored)
}

// DeleteTenant deletes a tenant that has no webhooks any more.
type DeleteTenant struct {
	Stamp  int64  `json:"stamp"`
	Tenant uint32 `json:"store"`
}

// Encode writes the command.
func (d *DeleteTenant) Encode() ([]byte, error) { return encodeJSON(kindDeleteTenant, d) }

func deleteTenant(w state.Batch, c *DeleteTenant) (*Result, error) {
	stored, err := getJSON[relay.Tenant](w, keyTenant(c.Tenant))
	if stored != nil && stored.DeletedAt != 0 {
		stored = nil
	}
	if err = orNotFound(stored, err, "no such tenant; GET /api/tenants lists them"); err != nil {
		return nil, err
	}
	used, err := state.HasKeys(w, keyWebhook(c.Tenant, 0), keyWebhook(c.Tenant+1, 0))
	if err != nil {
		return nil, err
	}
	if used {
		return nil, relay.Conflict("a webhook was created in the tenant meanwhile; delete the tenant again")
	}
	if err := checkNoInbound(w, c.Tenant); err != nil {
		return nil, err
	}

	stored.Settings, stored.DeletedAt = nil, c.Stamp/1000
	err = cmp.Or(
		deleteJobs(w, relay.TenantScope(c.Tenant)),
		w.DeleteRange(keySilences(c.Tenant, 0), keySilences(c.Tenant+1, 0)),
		deleteRemainsOfTenant(w, c.Tenant),
	)
	return &Result{Tenant: stored}, cmp.Or(err, setJSON(w, keyTenant(c.Tenant), stored))
}

// checkNotDeleted returns an error for the user if a tenant was deleted.
func checkNotDeleted(r state.Reader, tenant uint32) error {
	deleted, err := TenantDeleted(r, tenant)
	if deleted {
		return relay.NotFound("no such tenant; it was deleted")
	}
	return err
}

// TenantDeleted reports whether a tenant was deleted.
func TenantDeleted(r state.Reader, tenant uint32) (bool, error) {
	stored, err := getJSON[relay.Tenant](r, keyTenant(tenant))
	return stored != nil && stored.DeletedAt != 0, err
}
