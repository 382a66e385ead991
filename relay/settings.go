package relay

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
