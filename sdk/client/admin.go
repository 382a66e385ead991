package client

import (
	"context"
	"encoding/json"
	"iter"
	"net/http"
	"net/url"
	"time"
)

// EventType is an event type: a built-in one, or one that the tenant defines.
type EventType struct {
	Answer `json:"-"`

	Name        string          `json:"name"`
	Description string          `json:"description"`
	Sample      json.RawMessage `json:"sample"`
	Schema      json.RawMessage `json:"schema"` // JSON Schema; null if there is none
	Custom      bool            `json:"custom"` // the tenant has defined or changed it
	BuiltIn     bool            `json:"built_in"`
	Hidden      bool            `json:"hidden"` // from customers
	References  []string        `json:"references"`
	Automatic   bool            `json:"automatic"` // an inbound endpoint added it, and it is unchanged
	Inbound     string          `json:"inbound"`   // the endpoint's name; only from ListExpectedEventTypes

	Expected       bool `json:"expected"`        // a type of an inbound endpoint that is not stored yet
	ProviderSample bool `json:"provider_sample"` // Sample is that of an inbound endpoint's provider
	Unused         bool `json:"unused"`          // built in and without stored events; only for the key of a portal link
}

// EventTypeFields are the settable fields of an event type. Zero fields don't change.
type EventTypeFields struct {
	Description string          `json:"description,omitzero"`
	Sample      json.RawMessage `json:"sample,omitzero"`
	// Schema is a JSON Schema that published data must satisfy.
	Schema json.RawMessage `json:"schema,omitzero"`
	// Hidden keeps the type and its events from customers.
	Hidden *bool `json:"hidden,omitzero"`
	// References has up to eight fields of the data, such as customer.email, by which events are found and erased. An
	// empty slice that is not nil removes them.
	References []string `json:"references,omitzero"`
}

func typePath(name string) string { return "/api/event-types/" + segment(name) }

// ListEventTypes lists the event types that can be published.
func (c *Client) ListEventTypes(ctx context.Context) iter.Seq2[*EventType, error] {
	return list[EventType](ctx, c, "/api/event-types", nil, 0)
}

// ListExpectedEventTypes is ListEventTypes with the usual types of inbound endpoints, and their providers' samples.
func (c *Client) ListExpectedEventTypes(ctx context.Context) iter.Seq2[*EventType, error] {
	return list[EventType](ctx, c, "/api/event-types", url.Values{"expected": {"true"}}, 0)
}

// GetEventType returns an event type and its sample.
func (c *Client) GetEventType(ctx context.Context, name string) (*EventType, error) {
	return one[EventType](ctx, c, call{method: http.MethodGet, path: typePath(name)}, nil)
}

// PutEventType creates an event type, or changes one, which may be built in.
func (c *Client) PutEventType(ctx context.Context, name string, f EventTypeFields) (*EventType, error) {
	return one[EventType](ctx, c, call{method: http.MethodPut, path: typePath(name)}, f)
}

// DeleteEventType deletes one of the tenant's own event types, or its changes to a built-in one.
func (c *Client) DeleteEventType(ctx context.Context, name string) error {
	return c.Do(ctx, http.MethodDelete, typePath(name), nil, nil)
}

// Settings are the settings of a tenant.
type Settings struct {
	Answer `json:"-"`

	Customers CustomerLimits `json:"customers"`
	// MaxRetries and Retry are the schedule of webhooks that are created without one. nil: the node's default applies.
	MaxRetries int            `json:"max_retries"`
	Retry      *Retry         `json:"retry"`
	Portal     PortalSettings `json:"portal"`

	UserAgent    string `json:"user_agent"`    // of requests to receivers
	HeaderPrefix string `json:"header_prefix"` // what the names of edgerelay's own headers start with
	// Signature is the additional signature of webhooks that have none of their own. It has no Secret.
	Signature *Signature `json:"signature"`

	// BuiltInEventTypes is false if the tenant has only its own event types.
	BuiltInEventTypes *bool `json:"built_in_event_types"`
}

// PortalSettings are what customers see in the portal.
type PortalSettings struct {
	Name  *string `json:"name,omitzero"`
	Logo  *string `json:"logo,omitzero"`  // https URL of an image
	Color *string `json:"color,omitzero"` // #rrggbb
	// Origins are the sites that may show the portal in a frame, such as https://app.example.com.
	Origins []string `json:"origins,omitzero"`
}

// CustomerLimits limit what each customer of a tenant can create and receive.
type CustomerLimits struct {
	MaxWebhooks int `json:"max_webhooks,omitzero"`
	// RateLimit is the highest rate limit of a customer's webhook, and its default. nil: none.
	RateLimit *RateLimit `json:"rate_limit,omitzero"`
	// Plugins and Filter apply to all webhooks of customers, before a webhook's own. An empty list or text removes them.
	Plugins []PluginUse `json:"plugins,omitzero"`
	Filter  *string     `json:"filter,omitzero"`
}

// SettingsFields are the settings to change. A field that is nil is omitted.
type SettingsFields struct {
	Customers *CustomerLimits `json:"customers,omitzero"`
	// MaxRetries and Retry are the schedule of webhooks that are created without one. The preset "default" stands for the
	// node's default.
	MaxRetries int             `json:"max_retries,omitzero"`
	Retry      *RetryFields    `json:"retry,omitzero"`
	Portal     *PortalSettings `json:"portal,omitzero"`

	UserAgent    string     `json:"user_agent,omitzero"`
	HeaderPrefix string     `json:"header_prefix,omitzero"`
	Signature    *Signature `json:"signature,omitzero"`

	BuiltInEventTypes *bool `json:"built_in_event_types,omitzero"`
}

// GetSettings returns the tenant's settings.
func (c *Client) GetSettings(ctx context.Context) (*Settings, error) {
	return one[Settings](ctx, c, call{method: http.MethodGet, path: "/api/settings"}, nil)
}

// UpdateSettings changes the given settings of the tenant.
func (c *Client) UpdateSettings(ctx context.Context, f SettingsFields) (*Settings, error) {
	return one[Settings](ctx, c, call{method: http.MethodPatch, path: "/api/settings"}, f)
}

// Key is an API key.
type Key struct {
	Answer `json:"-"`

	ID   string `json:"id"`
	Name string `json:"name"`
	Role string `json:"role"` // admin manage support publish send read monitor
	// Tenant is the tenant that the key belongs to; "" for an admin key.
	Tenant string `json:"store"`
	// Key is the secret key. Only CreateKey returns it. Prefix is its beginning.
	Key        string    `json:"key"`
	Prefix     string    `json:"prefix"`
	CreatedAt  time.Time `json:"created_at"`
	LastUsedAt time.Time `json:"last_used_at"`
	ExpiresAt  time.Time `json:"expires_at"`
}

// NewKey has the settings of a key to create.
type NewKey struct {
	Name string `json:"name"`
	Role string `json:"role"`
	// Tenant is the tenant that the key belongs to; "" for an admin key.
	Tenant    string    `json:"tenant,omitzero"`
	ExpiresAt time.Time `json:"expires_at,omitzero"`
}

// ListKeys lists the keys, without their secrets.
func (c *Client) ListKeys(ctx context.Context) iter.Seq2[*Key, error] {
	return list[Key](ctx, c, "/api/keys", nil, 0)
}

// CreateKey creates a key. Only this response contains Key.Key.
func (c *Client) CreateKey(ctx context.Context, k NewKey) (*Key, error) {
	return one[Key](ctx, c, call{method: http.MethodPost, path: "/api/keys"}, k)
}

// RevokeKey revokes a key.
func (c *Client) RevokeKey(ctx context.Context, id string) error {
	return c.Do(ctx, http.MethodDelete, "/api/keys/"+segment(id), nil, nil)
}

// AuditEntry is one change that was made through the API.
type AuditEntry struct {
	Answer `json:"-"`

	ID     string    `json:"id"`
	At     time.Time `json:"at"`
	Actor  string    `json:"actor"`
	Action string    `json:"action"`
	Tenant string    `json:"store"`
	Target string    `json:"target"`
	// ActorName is the name that the key or person had at that time. For a portal link, it names the customer.
	ActorName string `json:"actor_name"`
	// TargetName is the name that the webhook or key had at that time.
	TargetName string   `json:"target_name"`
	Changes    []Change `json:"changes"`
	Address    string   `json:"address"`
	// Request is the id of the request that made the change. The node's log has it too.
	Request string `json:"request_id"`
}

// Change is a changed field. Old is nil if the field had no value, and New is nil if it has none any more. Secrets are
// masked.
type Change struct {
	Field string  `json:"field"`
	Old   *string `json:"old"`
	New   *string `json:"new"`
}

// ListAudit lists the changes, newest first. It needs an admin key.
func (c *Client) ListAudit(ctx context.Context) iter.Seq2[*AuditEntry, error] {
	return c.FindAudit(ctx, AuditFilter{})
}

// AuditFilter selects entries of the audit log. A zero field selects all.
type AuditFilter struct {
	// Actor is an entry's Actor, or a part of its ActorName.
	Actor        string
	Since, Until time.Time
}

// FindAudit is ListAudit with a filter.
func (c *Client) FindAudit(ctx context.Context, f AuditFilter) iter.Seq2[*AuditEntry, error] {
	query := filters("actor", f.Actor, "since", stamp(f.Since), "until", stamp(f.Until))
	return list[AuditEntry](ctx, c, "/api/audit", query, 0)
}
