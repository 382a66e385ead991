package client

import (
	"context"
	"encoding/json"
	"iter"
	"net/http"
	"net/url"
	"reflect"
	"time"
)

// Webhook is a subscription of one URL to event types.
type Webhook struct {
	Answer `json:"-"`

	ID          string   `json:"id"`
	Name        string   `json:"name"`
	URL         string   `json:"url"`
	Events      []string `json:"events"`
	Description string   `json:"description"`
	Customer    string   `json:"customer"` // who owns the webhook; "": the tenant itself
	// Secret is set only in the responses to CreateWebhook and RotateSecret.
	Secret         string            `json:"secret"`
	IsActive       bool              `json:"is_active"`
	Paused         bool              `json:"paused"`
	Headers        map[string]string `json:"headers"`
	IPWhitelist    []string          `json:"ip_whitelist"`
	TLS            *TLS              `json:"tls"`
	Auth           *Auth             `json:"auth"`
	Channels       []string          `json:"channels"`
	Filter         string            `json:"filter"`
	Signing        []string          `json:"signing"`
	Signature      *Signature        `json:"signature"` // nil: that of the tenant's settings
	PublicKey      string            `json:"public_key"`
	Format         string            `json:"format"` // of the request body: json slack teams text
	TimeoutSeconds int               `json:"timeout_seconds"`
	MaxRetries     int               `json:"max_retries"` // total number of attempts
	Retry          Retry             `json:"retry"`
	Method         string            `json:"method"`  // POST PUT PATCH DELETE
	Success        string            `json:"success"` // CEL over a response; "": every 2xx status
	GiveUp         string            `json:"give_up"` // CEL over a response that ends the retries
	RateLimit      *RateLimit        `json:"rate_limit"`
	Batch          *BatchLimits      `json:"batch"` // nil: one event per request
	MaxInFlight    int               `json:"max_in_flight"`
	Ordered        bool              `json:"ordered"`
	AutoReplay     bool              `json:"auto_replay"` // failures of an outage are replayed when it is over
	Plugins        []PluginUse       `json:"plugins"`
	Quarantined    []Quarantine      `json:"quarantined"`
	State          WebhookState      `json:"state"`  // zero from nodes of older releases
	Status         string            `json:"status"` // active paused disabled failing breaker_open
	StatusReason   string            `json:"status_reason"`
	NextAttemptAt  string            `json:"next_attempt_at"` // set with breaker_open
	// Pending has the number of unfinished deliveries, FailedDeliveries that of failed ones that were not replayed. Only
	// GetWebhook and the lists set them.
	Pending          int `json:"pending"`
	FailedDeliveries int `json:"failed_deliveries"`
	// RotationEnds is when the old secret stops signing; zero if there is no rotation.
	RotationEnds time.Time `json:"secret_rotation_ends_at"`
	CreatedAt    time.Time `json:"created_at"`
	UpdatedAt    time.Time `json:"updated_at"`
	// SwitchedOnAt is when the webhook was last switched on again, or zero.
	SwitchedOnAt time.Time `json:"switched_on_at"`
}

// TLS has the certificate authorities that a webhook trusts, and its client certificate, in PEM. The zero value removes
// both.
type TLS struct {
	CA          string `json:"ca,omitempty"` // replaces the system's certificate authorities
	Certificate string `json:"certificate,omitempty"`
	Key         string `json:"key,omitempty"` // never returned
}

// Auth is how a webhook authenticates itself at its receiver. The zero value removes it.
type Auth struct {
	Type string `json:"type"` // basic or oauth2

	// Basic authentication.
	Username string `json:"username,omitempty"`
	Password string `json:"password,omitempty"` // returned as ***, which keeps the stored one

	// An OAuth 2.0 access token, which TokenURL gives for client credentials.
	TokenURL     string            `json:"token_url,omitempty"`
	ClientID     string            `json:"client_id,omitempty"`
	ClientSecret string            `json:"client_secret,omitempty"` // returned as ***, which keeps the stored one
	Scopes       []string          `json:"scopes,omitempty"`
	Parameters   map[string]string `json:"parameters,omitempty"` // of the token request, such as audience
	// CredentialsIn tells where the token request has the client's id and secret: header (the default) or body.
	CredentialsIn string `json:"credentials_in,omitempty"`
}

// MarshalJSON encodes the zero value as null.
func (a Auth) MarshalJSON() ([]byte, error) {
	if a.Type == "" {
		return []byte("null"), nil
	}
	type plain Auth
	return json.Marshal(plain(a))
}

// Signature is an additional signature in the form of another system: either a Preset or the other fields. Both may have
// a Secret. The zero value removes the signature.
type Signature struct {
	Preset         string            `json:"preset,omitempty"`  // none convoy github outpost shopify stripe svix
	Headers        map[string]string `json:"headers,omitempty"` // templates, such as "sha256={signature}"
	Content        string            `json:"content,omitempty"` // template of what is signed; "": "{body}"
	Algorithm      string            `json:"algorithm,omitempty"`
	Encoding       string            `json:"encoding,omitempty"`        // hex base64
	SecretEncoding string            `json:"secret_encoding,omitempty"` // text base64 hex
	// Secret replaces the webhook's signing secret. It is returned as "***", which keeps the stored secret.
	Secret string `json:"secret,omitempty"`
}

// MarshalJSON encodes the zero value as null.
func (s Signature) MarshalJSON() ([]byte, error) {
	if reflect.ValueOf(s).IsZero() {
		return []byte("null"), nil
	}
	type plain Signature
	return json.Marshal(plain(s))
}

// Retry is a webhook's retry schedule.
type Retry struct {
	InitialDelayMS int     `json:"initial_delay_ms"`
	MaxDelayMS     int     `json:"max_delay_ms"`
	Multiplier     float64 `json:"multiplier"`
	Jitter         float64 `json:"jitter"`
}

// RateLimit limits the rate of attempts. The zero value removes the limit.
type RateLimit struct {
	PerSecond float64 `json:"per_second"`
	Burst     int     `json:"burst,omitempty"` // 0: the attempts of 10 ms
}

// MarshalJSON encodes the zero value as null.
func (r RateLimit) MarshalJSON() ([]byte, error) {
	if r == (RateLimit{}) {
		return []byte("null"), nil
	}
	type plain RateLimit
	return json.Marshal(plain(r))
}

// BatchLimits limits the requests of a webhook that gets JSON arrays of events.
type BatchLimits struct {
	MaxEvents int `json:"max_events"`
	MaxBytes  int `json:"max_bytes"`
	MaxWaitMS int `json:"max_wait_ms"` // how long an event waits for others
}

// BatchFields turns a webhook's batches on or off. A limit with its zero value gets its default, also in an update.
type BatchFields struct {
	Off       bool `json:"-"` // one event per request; the limits are ignored
	MaxEvents int  `json:"max_events,omitzero"`
	MaxBytes  int  `json:"max_bytes,omitzero"`
	MaxWaitMS *int `json:"max_wait_ms,omitzero"`
}

// MarshalJSON encodes Off as null.
func (b BatchFields) MarshalJSON() ([]byte, error) {
	if b.Off {
		return []byte("null"), nil
	}
	type plain BatchFields
	return json.Marshal(plain(b))
}

// WebhookFields are the settings to create a webhook with, or to change. A field with its zero value is omitted. To
// clear a setting, use an empty list or map that is not nil, or a pointer to "".
type WebhookFields struct {
	Name           string            `json:"name,omitzero"`
	URL            string            `json:"url,omitzero"`
	Events         []string          `json:"events,omitzero"`
	Description    *string           `json:"description,omitzero"`
	Customer       string            `json:"customer,omitzero"` // only when creating a webhook
	Secret         string            `json:"secret,omitzero"`   // only when creating a webhook
	IsActive       *bool             `json:"is_active,omitzero"`
	Paused         *bool             `json:"paused,omitzero"`
	Headers        map[string]string `json:"headers,omitzero"`
	IPWhitelist    []string          `json:"ip_whitelist,omitzero"`
	TLS            *TLS              `json:"tls,omitzero"`
	Auth           *Auth             `json:"auth,omitzero"`
	Channels       []string          `json:"channels,omitzero"`
	Filter         *string           `json:"filter,omitzero"`
	Signing        []string          `json:"signing,omitzero"`
	Format         string            `json:"format,omitzero"`
	Signature      *Signature        `json:"signature,omitzero"`
	TimeoutSeconds int               `json:"timeout_seconds,omitzero"`
	MaxRetries     int               `json:"max_retries,omitzero"`
	Retry          *RetryFields      `json:"retry,omitzero"`
	Method         string            `json:"method,omitzero"`
	Success        *string           `json:"success,omitzero"`
	GiveUp         *string           `json:"give_up,omitzero"`
	RateLimit      *RateLimit        `json:"rate_limit,omitzero"`
	Batch          *BatchFields      `json:"batch,omitzero"`
	MaxInFlight    int               `json:"max_in_flight,omitzero"`
	Ordered        *bool             `json:"ordered,omitzero"`
	AutoReplay     *bool             `json:"auto_replay,omitzero"`
	Plugins        []PluginUse       `json:"plugins,omitzero"`
}

// RetryFields are the fields of a retry schedule to set.
type RetryFields struct {
	// Preset is the name of a schedule (see ListRetryPresets). The other fields and MaxRetries override parts of it.
	Preset         string   `json:"preset,omitzero"`
	InitialDelayMS *int     `json:"initial_delay_ms,omitzero"`
	MaxDelayMS     *int     `json:"max_delay_ms,omitzero"`
	Multiplier     *float64 `json:"multiplier,omitzero"`
	Jitter         *float64 `json:"jitter,omitzero"`
}

// RetryPreset is a named retry schedule.
type RetryPreset struct {
	Name        string `json:"name"`
	Description string `json:"description"` // such as "8 attempts over about 1 hour"
	MaxRetries  int    `json:"max_retries"`
	Retry       Retry  `json:"retry"`
}

func webhookPath(id, sub string) string { return "/api/webhooks/" + segment(id) + sub }

// CreateWebhook creates a webhook. Only this response contains its Secret.
func (c *Client) CreateWebhook(ctx context.Context, f WebhookFields) (*Webhook, error) {
	return one[Webhook](ctx, c, call{method: http.MethodPost, path: "/api/webhooks"}, f)
}

// ListWebhooks lists the tenant's webhooks.
func (c *Client) ListWebhooks(ctx context.Context) iter.Seq2[*Webhook, error] {
	return list[Webhook](ctx, c, "/api/webhooks", nil, 0)
}

// WebhookFilter selects webhooks. The zero value selects all.
type WebhookFilter struct {
	// Text is in the name, URL, description or event types, in any case, or is the id.
	Text string
	// Status is active, paused, disabled, failing or breaker_open, or problem for those that ListProblems lists.
	Status string
	// State is the name of a WebhookState.
	State string
	// Customer selects the webhooks of one customer.
	Customer string
}

// FindWebhooks lists the tenant's webhooks that the filter selects.
func (c *Client) FindWebhooks(ctx context.Context, f WebhookFilter) iter.Seq2[*Webhook, error] {
	query := url.Values{}
	if f.Text != "" {
		query.Set("text", f.Text)
	}
	if f.Status != "" {
		query.Set("status", f.Status)
	}
	if f.State != "" {
		query.Set("state", f.State)
	}
	if f.Customer != "" {
		query.Set("customer", f.Customer)
	}
	return list[Webhook](ctx, c, "/api/webhooks", query, 0)
}

// ListRetryPresets lists the named retry schedules. The first one, "default", is the default for new webhooks.
func (c *Client) ListRetryPresets(ctx context.Context) (presets []RetryPreset, err error) {
	err = c.Do(ctx, http.MethodGet, "/api/retry-presets", nil, &presets)
	return presets, err
}

// GetWebhook returns a webhook.
func (c *Client) GetWebhook(ctx context.Context, id string) (*Webhook, error) {
	return one[Webhook](ctx, c, call{method: http.MethodGet, path: webhookPath(id, "")}, nil)
}

// UpdateWebhook changes the given fields of a webhook.
func (c *Client) UpdateWebhook(ctx context.Context, id string, f WebhookFields) (*Webhook, error) {
	return one[Webhook](ctx, c, call{method: http.MethodPatch, path: webhookPath(id, "")}, f)
}

// DeleteWebhook deletes a webhook and cancels its pending deliveries. Its dead-letter queue is deleted a day later.
func (c *Client) DeleteWebhook(ctx context.Context, id string) error {
	return c.Do(ctx, http.MethodDelete, webhookPath(id, ""), nil, nil)
}

// TestWebhook sends a test event immediately and returns the attempt, also if it failed. If event is "", the first
// subscribed type that has a sample is used.
func (c *Client) TestWebhook(ctx context.Context, id, event string) (*Attempt, error) {
	var in any
	if event != "" {
		in = map[string]string{"event": event}
	}
	// A receiver may take 120 s.
	return one[Attempt](ctx, c, call{method: http.MethodPost, path: webhookPath(id, "/test"), timeout: 150 * time.Second}, in)
}

// RotateSecret generates a new secret, which only this response contains. During the grace period, in whole seconds,
// deliveries are signed with both secrets. 0 ends the old secret immediately. A negative value selects the API's
// default of one day.
func (c *Client) RotateSecret(ctx context.Context, id string, grace time.Duration) (*Webhook, error) {
	var in any
	if grace >= 0 {
		in = map[string]int64{"grace_seconds": int64(grace / time.Second)}
	}
	return one[Webhook](ctx, c, call{method: http.MethodPost, path: webhookPath(id, "/secret/rotate")}, in)
}

// FinishRotation ends the grace period of a rotation immediately.
func (c *Client) FinishRotation(ctx context.Context, id string) (*Webhook, error) {
	return one[Webhook](ctx, c, call{method: http.MethodPost, path: webhookPath(id, "/secret/rotate")}, map[string]bool{"finish": true})
}

// FilterTrial is the result of testing a filter with an event. Nothing is delivered.
type FilterTrial struct {
	Answer `json:"-"`

	Filter  string          `json:"filter"`
	Matches bool            `json:"matches"`
	Error   string          `json:"error"` // why the filter failed; the event does not match then
	Event   string          `json:"event"`
	Data    json.RawMessage `json:"data"`
}

// TestFilter tests a filter with an event. If filter is nil, the webhook's own filter is used. The zero value of e
// selects a sample of a subscribed type.
func (c *Client) TestFilter(ctx context.Context, id string, filter *string, e TrialEvent) (*FilterTrial, error) {
	return one[FilterTrial](ctx, c, call{method: http.MethodPost, path: webhookPath(id, "/filter/test")}, struct {
		Filter *string `json:"filter,omitzero"`
		TrialEvent
	}{filter, e})
}
