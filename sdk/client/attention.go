package client

import (
	"context"
	"iter"
	"net/http"
	"net/url"
	"time"
)

// RefusedEvents counts the events of a tenant that were refused recently.
type RefusedEvents struct {
	Answer `json:"-"`

	Count   int             `json:"count"`
	Reasons []RefusalReason `json:"reasons"`
}

// RefusalReason counts the events that were refused for one reason.
type RefusalReason struct {
	Reason  string    `json:"reason"` // such as data, event_type or key
	Message string    `json:"message"`
	Count   int       `json:"count"`
	Since   time.Time `json:"since"`
	LastAt  time.Time `json:"last_at"`
}

// UnsentEvents counts the events that a webhook did not get because its filter or a plugin failed, or because it was
// switched off.
type UnsentEvents struct {
	Answer `json:"-"`

	Count   int       `json:"count"`
	Since   time.Time `json:"since"`
	Message string    `json:"message"`
}

// DismissedEvents counts the events that no longer need attention.
type DismissedEvents struct {
	Answer `json:"-"`

	Dismissed int `json:"dismissed"`
}

// Concern is something that is wrong with a tenant's events, or worth knowing.
type Concern struct {
	Answer `json:"-"`

	Kind      string `json:"kind"`     // such as receiver_down, late or silence
	Severity  string `json:"severity"` // problem, warning or notice; only a problem needs attention
	Message   string `json:"message"`
	Detail    string `json:"detail"` // further sentences, or ""
	Link      string `json:"link"`   // path of the page in the admin UI, or ""
	Remedy    string `json:"remedy"`
	Command   string `json:"command"` // a sentence that ends with a command line
	WebhookID string `json:"webhook_id"`
	DismissID string `json:"dismiss_id"` // for DismissConcern
}

// ListConcerns lists the tenant's concerns, the most severe first.
func (c *Client) ListConcerns(ctx context.Context) iter.Seq2[*Concern, error] {
	return unpaged[Concern](ctx, c, "/api/attention")
}

// DismissConcern dismisses a silence, until its flow has returned and stops again.
func (c *Client) DismissConcern(ctx context.Context, dismissID string) (*DismissedEvents, error) {
	path := "/api/attention/" + url.PathEscape(dismissID)
	return one[DismissedEvents](ctx, c, call{method: http.MethodDelete, path: path}, nil)
}

// GetRefusedEvents counts the refused events by reason.
func (c *Client) GetRefusedEvents(ctx context.Context) (*RefusedEvents, error) {
	return one[RefusedEvents](ctx, c, call{method: http.MethodGet, path: "/api/refused-events"}, nil)
}

// DismissRefusedEvents stops counting the events that were refused until now.
func (c *Client) DismissRefusedEvents(ctx context.Context) (*DismissedEvents, error) {
	return one[DismissedEvents](ctx, c, call{method: http.MethodDelete, path: "/api/refused-events"}, nil)
}

// GetUnsentEvents counts a webhook's unsent events.
func (c *Client) GetUnsentEvents(ctx context.Context, webhookID string) (*UnsentEvents, error) {
	return one[UnsentEvents](ctx, c, call{method: http.MethodGet, path: webhookPath(webhookID, "/unsent")}, nil)
}

// ResendUnsentEvents sends a webhook's unsent events, except those on which its filter still fails.
func (c *Client) ResendUnsentEvents(ctx context.Context, webhookID string) (*Replayed, error) {
	return one[Replayed](ctx, c, call{method: http.MethodPost, path: webhookPath(webhookID, "/unsent/resend")}, nil)
}

// DismissUnsentEvents stops counting a webhook's unsent events.
func (c *Client) DismissUnsentEvents(ctx context.Context, webhookID string) (*DismissedEvents, error) {
	return one[DismissedEvents](ctx, c, call{method: http.MethodDelete, path: webhookPath(webhookID, "/unsent")}, nil)
}
