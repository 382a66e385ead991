package client

import (
	"context"
	"net/http"
	"time"
)

// Retention says how far back the stored events reach without gaps. The times are zero if there are no such events.
type Retention struct {
	Answer `json:"-"`

	Seconds   int64     `json:"retention_seconds"` // how long events are kept if there is enough space
	DataSince time.Time `json:"data_since"`        // events accepted since then have their data
	IDsSince  time.Time `json:"ids_since"`         // events accepted since then are listed and recognized as duplicates
	Shortened bool      `json:"shortened"`         // the size limit has deleted data early
}

// GetRetention returns how far back the tenant's events reach. For an admin key, it covers all tenants.
func (c *Client) GetRetention(ctx context.Context) (*Retention, error) {
	return one[Retention](ctx, c, call{method: http.MethodGet, path: "/api/retention"}, nil)
}
