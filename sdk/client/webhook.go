package client

import (
	"context"
	"encoding/json"
	"iter"
	"net/http"
	"net/url"
	"time"
)

// encodeSetting returns the JSON of a setting that is an object, or null to remove it.
func encodeSetting(object any, remove bool) ([]byte, error) {
	if remove {
		return []byte("null"), nil
	}
	return json.Marshal(object)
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
