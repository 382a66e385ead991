package client

import (
	"context"
	"iter"
	"net/http"
	"time"
)

// Customer has the numbers of a customer's webhooks and valid portal links.
type Customer struct {
	Answer `json:"-"`

	ID          string `json:"id"`
	Webhooks    int    `json:"webhooks"`
	Problems    int    `json:"problems"` // webhooks that need attention
	PortalLinks int    `json:"portal_links"`
}

// CustomerFilter selects customers. The zero value selects all.
type CustomerFilter struct {
	Text   string // a part of the id, ignoring case
	Status string // "problem": only customers with a webhook that needs attention
}

// ListCustomers lists the customers that have a webhook or a valid portal link, by id.
func (c *Client) ListCustomers(ctx context.Context, f CustomerFilter) iter.Seq2[*Customer, error] {
	return list[Customer](ctx, c, "/api/customers", filters("text", f.Text, "status", f.Status), 0)
}

// PortalLink lets a customer manage its own webhooks in a browser.
type PortalLink struct {
	Answer `json:"-"`

	ID       string `json:"id"`
	Customer string `json:"customer"`
	// URL is set only in the response to CreatePortalLink. Whoever has it can change the customer's webhooks.
	URL        string    `json:"url"`
	CreatedAt  time.Time `json:"created_at"`
	LastUsedAt time.Time `json:"last_used_at"`
	ExpiresAt  time.Time `json:"expires_at"`
}

// NewPortalLink has the settings of a link to create.
type NewPortalLink struct {
	Customer string `json:"customer"`
	// ExpiresAt is at most 30 days from now. Default: a day from now.
	ExpiresAt time.Time `json:"expires_at,omitzero"`
}

// CreatePortalLink creates a link to the portal.
func (c *Client) CreatePortalLink(ctx context.Context, l NewPortalLink) (*PortalLink, error) {
	return one[PortalLink](ctx, c, call{method: http.MethodPost, path: "/api/portal-links"}, l)
}

// ListPortalLinks lists the valid links of a customer, or of all customers if customer is "".
func (c *Client) ListPortalLinks(ctx context.Context, customer string) iter.Seq2[*PortalLink, error] {
	return list[PortalLink](ctx, c, "/api/portal-links", filters("customer", customer), 0)
}

// RevokePortalLink makes a link invalid.
func (c *Client) RevokePortalLink(ctx context.Context, id string) error {
	return c.Do(ctx, http.MethodDelete, "/api/portal-links/"+segment(id), nil, nil)
}
