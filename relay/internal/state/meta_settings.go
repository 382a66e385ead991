package state

import (
	"github.com/omnisales/edgerelay/relay"
)

// PutSettings replaces a tenant's settings, if their Version still matches.
type PutSettings struct {
	Store    uint32         `json:"store"`
	Settings relay.Settings `json:"settings"`
}

// Encode writes the command.
func (p *PutSettings) Encode() ([]byte, error) { return encodeJSON(kindPutSettings, p) }

func putSettings(w Batch, index uint64, c *PutSettings) (*MetaResult, error) {
	stored, err := getJSON[relay.Tenant](w, keyStore(c.Store))
	if err == nil && stored == nil && c.Store == relay.DefaultTenant.Ordinal {
		stored = new(relay.DefaultTenant) // it has no row before its settings change
	}
	if stored != nil && stored.DeletedAt != 0 {
		stored = nil
	}
	if err = orNotFound(stored, err, "no such store; it was deleted"); err != nil {
		return nil, err
	}
	if stored.Settings != nil && stored.Settings.Version != c.Settings.Version {
		return nil, &relay.Error{Code: relay.CodeConflict, Message: "someone else changed the settings at the same time; read them again, then repeat your change"}
	}
	c.Settings.Version, stored.Settings = index, &c.Settings
	return &MetaResult{Store: stored}, setJSON(w, keyStore(c.Store), stored)
}

// DeleteStore deletes a tenant that has no webhooks any more.
type DeleteStore struct {
	Stamp int64  `json:"stamp"`
	Store uint32 `json:"store"`
}

// Encode writes the command.
func (d *DeleteStore) Encode() ([]byte, error) { return encodeJSON(kindDeleteStore, d) }

func deleteStore(w Batch, c *DeleteStore) (*MetaResult, error) {
	stored, err := getJSON[relay.Tenant](w, keyStore(c.Store))
	if stored != nil && stored.DeletedAt != 0 {
		stored = nil
	}
	if err = orNotFound(stored, err, "no such store; GET /api/stores lists them"); err != nil {
		return nil, err
	}
	used, err := hasKeys(w, keyWebhook(c.Store, 0), keyWebhook(c.Store+1, 0))
	if err != nil {
		return nil, err
	}
	if used {
		return nil, &relay.Error{Code: relay.CodeConflict, Message: "a webhook was created in the store meanwhile; delete the store again"}
	}
	stored.Settings, stored.DeletedAt = nil, c.Stamp/1000
	return &MetaResult{Store: stored}, setJSON(w, keyStore(c.Store), stored)
}

// checkNotDeleted returns an error for the user if a tenant was deleted.
func checkNotDeleted(r Reader, store uint32) error {
	stored, err := getJSON[relay.Tenant](r, keyStore(store))
	if stored != nil && stored.DeletedAt != 0 {
		return relay.NotFound("no such store; it was deleted")
	}
	return err
}
