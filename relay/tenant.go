package relay

import "strings"

// Tenant owns webhooks, events, plugins and keys. JSON calls it a store. Its ordinal is never reused.
type Tenant struct {
	Ordinal   uint32 `json:"ordinal"`
	Name      string `json:"name"`       // [a-z0-9][a-z0-9_-]{0,62}
	CreatedAt int64  `json:"created_at"` // unix seconds
	// Settings is nil until someone changes a setting.
	Settings *Settings `json:"settings,omitempty" since:"7"`
	// DeletedAt is set if the tenant was deleted, in unix seconds. Its name stays for the audit log.
	DeletedAt int64 `json:"deleted_at,omitempty" since:"7,gateway"`
}

// DefaultTenant exists in every cluster.
var DefaultTenant = Tenant{Ordinal: 1, Name: "default"}

// ValidTenantName reports whether s can be a tenant's name.
func ValidTenantName(s string) bool { return validName(s, 63) }

// validName reports whether s has 1 to most characters of a-z 0-9 _ - and starts with a letter or digit.
func validName(s string, most int) bool {
	return matchesAlphabet(s, most, "_-") && s == strings.ToLower(s) && s[0] != '_' && s[0] != '-'
}

// Settings are a tenant's settings. A zero field has its default.
type Settings struct {
	Version   uint64         `json:"version,omitempty"` // metadata index of the last change; detects concurrent updates
	Customers CustomerLimits `json:"customers,omitzero"`
	Portal    Portal         `json:"portal,omitzero"`
	// MaxRetries and Retry are the retry schedule of new webhooks without one. nil: the node's default applies.
	MaxRetries int    `json:"max_retries,omitempty"`
	Retry      *Retry `json:"retry,omitempty"`

	UserAgent    string `json:"user_agent,omitempty"`    // "": DefaultUserAgent
	HeaderPrefix string `json:"header_prefix,omitempty"` // "": DefaultHeaderPrefix
	// Signature is the additional signature of webhooks that have none of their own.
	Signature *Signature `json:"signature,omitempty"`
	// HeadersChangedAt is when one of these three last changed, in unix ms. The log can't tell the headers before that.
	HeadersChangedAt int64 `json:"headers_changed_at,omitempty" since:"12,gateway"`

	// NoBuiltInTypes leaves the tenant with its own event types and the system events.
	NoBuiltInTypes bool `json:"no_built_in_event_types,omitempty" since:"8"`
}

// Portal is what a tenant's customers see in the portal.
type Portal struct {
	Name    string   `json:"name,omitempty"`    // of the company
	Logo    string   `json:"logo,omitempty"`    // URL of an image
	Color   string   `json:"color,omitempty"`   // #rrggbb, for buttons and links
	Origins []string `json:"origins,omitempty"` // of the sites that may show the portal in a frame
}

// CustomerLimits limit what each customer of a tenant can create.
type CustomerLimits struct {
	MaxWebhooks int `json:"max_webhooks,omitempty"` // 0: DefaultCustomerWebhooks
	// RateLimit is the highest rate limit of a customer's webhook, and the default. nil: none.
	RateLimit *RateLimit `json:"rate_limit,omitempty"`
}

// DefaultCustomerWebhooks is the default of CustomerLimits.MaxWebhooks.
const DefaultCustomerWebhooks = 50

// Owner is who uses a part of a shared resource: a customer of a tenant, or the tenant itself if Customer is "".
type Owner struct {
	Tenant   uint32 `json:"tenant"`
	Customer string `json:"customer,omitempty"`
}

// Owner returns the tenant and the customer of the webhook.
func (w *Webhook) Owner() Owner { return Owner{w.Tenant, w.Customer} }

// Resource names something that all tenants and customers share.
type Resource string

// The shared resources.
const (
	ResourceSlots        Resource = "slots"
	ResourceBacklog      Resource = "backlog"
	ResourcePublishQueue Resource = "publish_queue"
	ResourceStreams      Resource = "streams"
	ResourcePluginTime   Resource = "plugin_time"
	ResourceDetails      Resource = "details"
	ResourceRequests     Resource = "requests"
	ResourceLinks        Resource = "links"
)

// Refusal tells that an owner wanted more than its share of a resource.
type Refusal struct {
	Owner
	Resource Resource `json:"resource"`
	At       int64    `json:"at"` // the last time, in unix ms
}
