package client

import (
	"context"
	"iter"
	"net/http"
	"time"
)

// Inbound is an inbound endpoint: a URL at which the webhooks of another system become events.
type Inbound struct {
	Answer `json:"-"`

	ID          string     `json:"id"`
	URL         string     `json:"url"` // to enter at the provider; an update doesn't change it
	Name        string     `json:"name"`
	Provider    string     `json:"provider"`
	Secret      string     `json:"secret"` // ***, or "" if none is set yet
	Signature   *Signature `json:"signature"`
	TokenHeader string     `json:"token_header"`
	Topic       string     `json:"topic"`
	EventID     string     `json:"event_id"`
	OrderingKey string     `json:"ordering_key"`
	EventTime   string     `json:"event_time"`

	Plugin       *InboundPlugin `json:"plugin"`
	KeptRequests int            `json:"kept_requests"` // see RetryInbound

	PreviousSecretExpiresAt time.Time       `json:"previous_secret_expires_at"` // zero: only one secret is valid
	LastRequest             *InboundRequest `json:"last_request"`               // nil: none since the nodes started
	CreatedAt               time.Time       `json:"created_at"`
	UpdatedAt               time.Time       `json:"updated_at"`
}

// InboundFields are the settable fields of an inbound endpoint. Zero fields don't change. A pointer to a zero value
// removes the setting.
type InboundFields struct {
	// Name is the first word of the endpoint's event types. It can't be changed.
	Name string `json:"name,omitzero"`
	// Provider is shopify, woocommerce, stripe, github, standard-webhooks or custom.
	Provider string `json:"provider,omitzero"`

	// Secret is the provider's signing secret, or a token. The one that it replaces is valid for 24 more hours.
	Secret string `json:"secret,omitzero"`
	// SecretLater allows a new endpoint without a Secret. The endpoint refuses all events until it has one.
	SecretLater bool `json:"-"`
	// PreviousSecretExpiresAt is when the replaced secret stops being valid. A time in the past ends it now.
	PreviousSecretExpiresAt time.Time `json:"previous_secret_expires_at,omitzero"`

	// The provider custom has a Signature, or else sends the secret as a token.
	Signature   *Signature `json:"signature,omitzero"`
	TokenHeader *string    `json:"token_header,omitzero"`

	// CEL expressions with the variables headers and body, which take the place of the provider's values.
	Topic       *string `json:"topic,omitzero"`
	EventID     *string `json:"event_id,omitzero"`
	OrderingKey *string `json:"ordering_key,omitzero"`
	EventTime   *string `json:"event_time,omitzero"` // gives the event's created_at

	// Plugin is replaced as a whole, with its config.
	Plugin *InboundPlugin `json:"plugin,omitzero"`
	// OnFailedTrial says what happens if a new Plugin fails on a request that the endpoint accepts now. save, the
	// default, gives a warning. reject saves nothing, and the error has CodeTrialFailed.
	OnFailedTrial string `json:"on_failed_trial,omitzero"`
}

// InboundRequest is a request that an inbound endpoint received.
type InboundRequest struct {
	Answer `json:"-"`

	At       time.Time `json:"at"`
	Result   string    `json:"result"`  // accepted, duplicate, ping, no_event, kept, or a refusal such as wrong_signature
	Status   int       `json:"status"`  // of the response
	Message  string    `json:"message"` // why the request was refused or kept, and what to do
	Warnings []string  `json:"warnings"`
	Event    string    `json:"event"`    // "": the request was not verified
	EventID  string    `json:"event_id"` // "": no event is stored
	Events   int       `json:"events"`   // how many the request has; Event and EventID are those of the first
	Bytes    int       `json:"bytes"`
	Address  string    `json:"address"` // of the sender
}

func inboundPath(id string) string { return "/api/inbound/" + segment(id) }

// CreateInbound creates an inbound endpoint. It needs Name, Provider, and Secret or SecretLater.
func (c *Client) CreateInbound(ctx context.Context, f InboundFields) (*Inbound, error) {
	type withNullSecret struct {
		InboundFields
		Secret *string `json:"secret"`
	}

	var body any = f
	if f.SecretLater && f.Secret == "" {
		body = withNullSecret{InboundFields: f}
	}
	return one[Inbound](ctx, c, call{method: http.MethodPost, path: "/api/inbound"}, body)
}

// ListInbound lists the inbound endpoints by name.
func (c *Client) ListInbound(ctx context.Context) iter.Seq2[*Inbound, error] {
	return list[Inbound](ctx, c, "/api/inbound", nil, 0)
}

// GetInbound returns the inbound endpoint with an id or name.
func (c *Client) GetInbound(ctx context.Context, id string) (*Inbound, error) {
	return one[Inbound](ctx, c, call{method: http.MethodGet, path: inboundPath(id)}, nil)
}

// UpdateInbound changes the inbound endpoint with an id or name.
func (c *Client) UpdateInbound(ctx context.Context, id string, f InboundFields) (*Inbound, error) {
	return one[Inbound](ctx, c, call{method: http.MethodPatch, path: inboundPath(id)}, f)
}

// DeleteInbound deletes the inbound endpoint with an id or name. Its URL stops working permanently. Its events and
// event types stay. It fails while the endpoint keeps requests.
func (c *Client) DeleteInbound(ctx context.Context, id string) error {
	return c.Do(ctx, http.MethodDelete, inboundPath(id), nil, nil)
}

// ListInboundRequests lists the last requests to the inbound endpoint with an id or name, newest first. A node forgets
// its requests when it restarts.
func (c *Client) ListInboundRequests(ctx context.Context, id string) iter.Seq2[*InboundRequest, error] {
	return unpaged[InboundRequest](ctx, c, inboundPath(id)+"/requests")
}
