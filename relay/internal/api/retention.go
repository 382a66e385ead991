package api

import "github.com/omnisales/edgerelay/relay/internal/state"

// retentionJSON says how far back the stored events reach.
type retentionJSON struct {
	Seconds   int64 `json:"retention_seconds"`
	DataSince any   `json:"data_since"`
	IDsSince  any   `json:"ids_since"`
	Shortened bool  `json:"shortened"`
}

// retention responds with the reach of all events, or of the tenant's events if the key belongs to a tenant.
func (h statsHandler) retention() error {
	readers, warnings, err := h.readers()
	if err != nil {
		return err
	}

	reach, err := state.LoadReach(readers)
	if err == nil && !h.principal.Role.OfCluster() {
		reach, err = reach.OfTenant(readers, h.tenant)
	}
	if err != nil {
		return err
	}

	return h.succeed(200, retentionJSON{
		Seconds:   int64(h.opt.Retention().Seconds()),
		DataSince: at(reach.DataSince),
		IDsSince:  at(reach.IDsSince),
		Shortened: reach.Shortened,
	}, warnings...)
}
