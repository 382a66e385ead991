package stats

import (
	"context"

	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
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
	results, err := horizonsQuery.All(context.Background(), h.Node.Partitions, struct{}{})
	var all partitionstate.Horizons
	for part := range results.Values {
		all.Add(part)
	}

	reach := all.Reach()
	if err == nil && !h.Principal.Role.OfCluster() {
		reach, err = h.ownReach(reach)
	}
	if err != nil {
		return err
	}

	return h.Succeed(200, retentionJSON{
		Seconds:   int64(h.Node.Retention().Seconds()),
		DataSince: web.TimeOfMS(reach.DataSince),
		IDsSince:  web.TimeOfMS(reach.IDsSince),
		Shortened: reach.Shortened,
	}, results.Warnings...)
}

// ownReach returns the reach with the times of the tenant's own events, so that it reveals no event of another tenant.
func (h Handler) ownReach(all partitionstate.Reach) (partitionstate.Reach, error) {
	results, err := tenantReachQuery.In(context.Background(), h.Node.Partitions, tenantReach{h.Tenant, all}, query.Scope{})

	own := partitionstate.Reach{Shortened: all.Shortened}
	for part := range results.Values {
		own.DataSince = partitionstate.Earliest(own.DataSince, part.DataSince)
		own.IDsSince = partitionstate.Earliest(own.IDsSince, part.IDsSince)
	}
	return own, err
}
