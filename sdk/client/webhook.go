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

// TLS has the certificate authorities that a webhook trusts, and its client certificate, in PEM. The zero value removes
// both.
type TLS struct {
	CA          string `json:"ca,omitempty"` // replaces the system's certificate authorities
	Certificate string `json:"certificate,omitempty"`
	Key         string `json:"key,omitempty"` // never returned
}

// Auth is how a webhook authenticates itself at its receiver. The zero value removes it.
type Auth struct {
	Type string `json:"type"` // basic, oauth2, aws or sasl

	// Basic authentication, or SASL with a Mechanism: plain, scram-sha-256 or scram-sha-512.
	Mechanism string `json:"mechanism,omitempty"`
	Username  string `json:"username,omitempty"`
	Password  string `json:"password,omitempty"` // returned as ***, which keeps the stored one

	// An OAuth 2.0 access token, which TokenURL gives for the Grant.
	TokenURL     string            `json:"token_url,omitempty"`
	ClientID     string            `json:"client_id,omitempty"`
	ClientSecret string            `json:"client_secret,omitempty"` // returned as ***, which keeps the stored one
	Scopes       []string          `json:"scopes,omitempty"`
	Parameters   map[string]string `json:"parameters,omitempty"` // of the token request, such as audience
	// CredentialsIn tells where the token request has the client's id and secret: header (the default) or body.
	// With assertion, JWT replaces the secret.
	CredentialsIn string `json:"credentials_in,omitempty"`
	Grant         string `json:"grant,omitempty"`         // jwt_bearer or refresh_token; "": client credentials
	RefreshToken  string `json:"refresh_token,omitempty"` // returned as ***, which keeps the stored one
	JWT           *JWT   `json:"jwt,omitempty"`
	TokenHeader   string `json:"token_header,omitempty"` // "": Authorization
	// TokenPrefix comes before the access token. nil: Bearer in the header Authorization, and nothing in another one.
	TokenPrefix *string `json:"token_prefix,omitempty"`

	// AWS Signature Version 4.
	Region          string `json:"region,omitempty"`
	Service         string `json:"service,omitempty"`
	AccessKeyID     string `json:"access_key_id,omitempty"`
	SecretAccessKey string `json:"secret_access_key,omitempty"` // returned as ***, which keeps the stored one
	RoleARN         string `json:"role_arn,omitempty"`          // without an access key, the nodes must allow it
	ExternalID      string `json:"external_id,omitempty"`
}

// JWT is the signed assertion in a token request (RFC 7523).
type JWT struct {
	PrivateKey string          `json:"private_key"`         // PEM; returned as ***, which keeps the stored one
	Algorithm  string          `json:"algorithm,omitempty"` // such as PS256; "": the usual one for the key
	KeyID      string          `json:"key_id,omitempty"`
	Claims     json.RawMessage `json:"claims,omitempty"` // an object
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

// BatchLimits describes the requests of a webhook that gets several events at once.
type BatchLimits struct {
	MaxEvents int `json:"max_events"`
	MaxBytes  int `json:"max_bytes"`
	MaxWaitMS int `json:"max_wait_ms"` // how long an event waits for others

	Format      string `json:"format,omitzero"`       // array or lines; "" is array
	Body        string `json:"body,omitzero"`         // an envelope, such as {"records":{items}}
	Path        string `json:"path,omitzero"`         // after the URL, such as /{date}/{time}-{id}.ndjson
	ItemSuccess string `json:"item_success,omitzero"` // a rule for each event, such as body[index].ok
	ItemGiveUp  string `json:"item_give_up,omitzero"`
}

// BatchFields turns a webhook's batches on or off. A field with its zero value gets its default, also in an update.
type BatchFields struct {
	Off       bool `json:"-"` // one event per request; the other fields are ignored
	MaxEvents int  `json:"max_events,omitzero"`
	MaxBytes  int  `json:"max_bytes,omitzero"`
	MaxWaitMS *int `json:"max_wait_ms,omitzero"`

	Format      string `json:"format,omitzero"`
	Body        string `json:"body,omitzero"`
	Path        string `json:"path,omitzero"`
	ItemSuccess string `json:"item_success,omitzero"`
	ItemGiveUp  string `json:"item_give_up,omitzero"`
}

// MarshalJSON encodes Off as null.
func (b BatchFields) MarshalJSON() ([]byte, error) {
	if b.Off {
		return []byte("null"), nil
	}
	type plain BatchFields
	return json.Marshal(plain(b))
}

// LatestOnly makes an ordered webhook skip a waiting event when a newer one of the same type, ordering key and customer
// waits too. An update replaces all fields. The zero value removes the setting.
type LatestOnly struct {
	Events []string `json:"events"`           // types and patterns whose events carry the whole state
	WaitMS int      `json:"wait_ms,omitzero"` // how long an event waits for newer ones
	By     string   `json:"by,omitzero"`      // arrival or created_at; "" is arrival
}

// MarshalJSON encodes the zero value as null.
func (l LatestOnly) MarshalJSON() ([]byte, error) {
	if reflect.ValueOf(l).IsZero() {
		return []byte("null"), nil
	}
	type plain LatestOnly
	return json.Marshal(plain(l))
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
	return c.CreateWebhookSince(ctx, f, time.Time{})
}

// CreateWebhookSince creates a webhook that also gets the stored events since a time, unless that is zero. The JobID of
// the result names the job that sends them.
func (c *Client) CreateWebhookSince(ctx context.Context, f WebhookFields, since time.Time) (*Webhook, error) {
	in := struct {
		WebhookFields
		Since time.Time `json:"since,omitzero"`
	}{f, since}
	return one[Webhook](ctx, c, call{method: http.MethodPost, path: "/api/webhooks"}, in)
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
	// Summary is active, delayed, failing, paused or off.
	Summary string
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
	if f.Summary != "" {
		query.Set("summary", f.Summary)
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
