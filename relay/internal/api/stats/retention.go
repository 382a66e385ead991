package stats

import (
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/query"
)

// retentionJSON says how far back the stored events reach.
type retentionJSON struct {
	Seconds   int64 `json:"retention_seconds"`
	DataSince any   `json:"data_since"`
	IDsSince  any   `json:"ids_since"`
	Shortened bool  `json:"shortened"`
}

// Retention responds with the reach of all events, or of the tenant's events if the key belongs to a tenant.
func (h Handler) Retention() error {
	reach, warnings, err := h.Reach(query.Scope{Wait: query.FullWait})
	if err != nil {
		return err
	}

	return h.Succeed(200, retentionJSON{
		Seconds:   int64(h.Node.Retention().Seconds()),
		DataSince: web.TimeOfMS(reach.DataSince),
		IDsSince:  web.TimeOfMS(reach.IDsSince),
		Shortened: reach.Shortened,
	}, warnings...)
}
