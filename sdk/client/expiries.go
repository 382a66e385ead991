package client

import (
	"context"
	"iter"
	"strconv"
	"time"
)

// Expiry is an API key or a certificate of a webhook that expires soon or has expired.
type Expiry struct {
	Answer `json:"-"`

	Kind   string `json:"kind"`   // api_key client_certificate ca_certificate
	Tenant string `json:"tenant"` // "" for a key that belongs to no tenant
	// ID and Name are those of the key or the webhook.
	ID        string    `json:"id"`
	Name      string    `json:"name"`
	ExpiresAt time.Time `json:"expires_at"`
	Expired   bool      `json:"expired"`
	// Label names the key or the certificate for people, and Advice tells them what to do.
	Label  string `json:"label"`
	Advice string `json:"advice"`
}

// ListExpiries lists the keys and certificates to replace, the earliest first. allTenants needs an admin key.
func (c *Client) ListExpiries(ctx context.Context, allTenants bool) iter.Seq2[*Expiry, error] {
	return list[Expiry](ctx, c, "/api/expiries", filters("all_tenants", strconv.FormatBool(allTenants)), 0)
}
