package client

import (
	"context"
	"iter"
	"net/http"
	"time"
)

// Tenant has its own webhooks, events and keys, and no access to those of other tenants.
type Tenant struct {
	Answer `json:"-"`

	Name string `json:"name"`
	// CreatedAt is zero for the default tenant.
	CreatedAt time.Time `json:"created_at"`
}

// ListTenants lists the tenants. It needs an admin key.
func (c *Client) ListTenants(ctx context.Context) iter.Seq2[*Tenant, error] {
	return list[Tenant](ctx, c, "/api/tenants", nil, 0)
}

// CreateTenant creates a tenant. It needs an admin key.
func (c *Client) CreateTenant(ctx context.Context, name string) (*Tenant, error) {
	return one[Tenant](ctx, c, call{method: http.MethodPost, path: "/api/tenants"}, map[string]string{"name": name})
}

// CreateTenantWithoutBuiltInTypes is CreateTenant for a tenant that has only the event types that it defines.
func (c *Client) CreateTenantWithoutBuiltInTypes(ctx context.Context, name string) (*Tenant, error) {
	body := map[string]any{"name": name, "built_in_event_types": false}
	return one[Tenant](ctx, c, call{method: http.MethodPost, path: "/api/tenants"}, body)
}

// DeleteTenant deletes a tenant with its webhooks, event types, plugins and keys. It needs an admin key.
func (c *Client) DeleteTenant(ctx context.Context, name string) error {
	return c.Do(ctx, http.MethodDelete, "/api/tenants/"+segment(name), nil, nil)
}
