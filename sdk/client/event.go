package client

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"net/http"
	"net/url"
	"time"
)

// NewEvent is an event to publish.
type NewEvent struct {
	// ID makes it safe to publish the event again, because the node accepts only the first event with an id. It must be
	// unique within the tenant, also across ordering keys, because receivers ignore a second event with the same id. If
	// it is "", the client generates one.
	ID string
	// Event is the event type, such as order.created.
	Event string
	// Data is any value that encoding/json encodes as an object. A json.RawMessage is sent unchanged.
	Data any
	// CreatedAt is when the event happened. Default: the time when the node accepts it.
	CreatedAt time.Time
	// OrderingKey groups events that must be delivered in order to webhooks that ask for ordering.
	OrderingKey string
	// Channels restricts the event to webhooks that have one of these channels, and to those without channels.
	Channels []string
	// Customer sends the event to the webhooks of this customer, in addition to those without a customer.
	Customer string
}

// MarshalJSON encodes the event for the API.
func (e NewEvent) MarshalJSON() ([]byte, error) { return encode(e.body()) }

// body returns the event with the names and formats of the API.
func (e NewEvent) body() any {
	return struct {
		ID          string   `json:"id,omitzero"`
		Event       string   `json:"event"`
		Data        any      `json:"data"`
		CreatedAt   string   `json:"created_at,omitzero"`
		OrderingKey string   `json:"ordering_key,omitzero"`
		Channels    []string `json:"channels,omitzero"`
		Customer    string   `json:"customer,omitzero"`
	}{e.ID, e.Event, e.Data, stamp(e.CreatedAt), e.OrderingKey, e.Channels, e.Customer}
}

// NewID returns an event id: evt_ and 32 hex digits. If you store the id together with the data that the event is
// about, you can safely publish it again after a crash.
//
// The digits are the time in µs and 9 random bytes, because a node stores ids that sort by time with less work.
func NewID() string { return fmt.Sprintf("evt_%014x%.18s", time.Now().UnixMicro(), random()) }

// Receipt is the response to a published event. The event has been stored on disk.
type Receipt struct {
	Answer `json:"-"`

	ID        string    `json:"id"`
	Event     string    `json:"event"`
	CreatedAt time.Time `json:"created_at"`
	Matched   int       `json:"matched"` // number of webhooks that get the event
	// Duplicate is set if an event with this id had already been accepted, possibly by an earlier try of this call.
	Duplicate bool      `json:"duplicate"`
	Warnings  []Warning `json:"warnings"`
}

func (r *Receipt) keep(a Answer) {
	r.Answer = a
	r.Warnings = append(r.Warnings, a.Warnings...)
}

// Publish publishes an event. If the event may have been accepted although there was no response, the Error has its id.
// Publish it again with that id.
func (c *Client) Publish(ctx context.Context, e NewEvent) (*Receipt, error) {
	if e.ID == "" {
		e.ID = NewID()
	}
	var r *Receipt
	k := call{method: http.MethodPost, path: "/api/events", idempotent: true, collector: c.collector, eventID: e.ID}
	k.fits = func(p *page) bool {
		r = new(Receipt)
		return p.Raw[0] == '{' && json.Unmarshal(p.Raw, r) == nil && (p.success || r.ID != "")
	}
	p, err := c.json(ctx, k, e)
	if err != nil {
		return nil, err
	}
	r.keep(p.Answer)
	return r, nil
}

// Event is an accepted event.
type Event struct {
	Answer `json:"-"`

	ID         string    `json:"id"`
	Event      string    `json:"event"`
	CreatedAt  time.Time `json:"created_at"`
	AcceptedAt time.Time `json:"accepted_at"`
	// Data is null after it was erased or has expired.
	Data json.RawMessage `json:"data"`
	// References has up to three references of the event, unless its data is gone or hidden.
	References []Reference `json:"references"`
	// DataDeleted is why Data is null: erased or disk_space. Only GetEvent returns it.
	DataDeleted string `json:"data_deleted"`
	// ErasedAt is zero if the event was not erased.
	ErasedAt    time.Time `json:"erased_at"`
	OrderingKey string    `json:"ordering_key"`
	Channels    []string  `json:"channels"`
	Customer    string    `json:"customer"`
	Matched     int       `json:"matched"` // number of webhooks that get the event
	// FailedFilters is the number of webhooks that lack the event because their filter failed.
	FailedFilters int `json:"failed_filters"`
	// ResponseTo is the id of the event whose delivery had this event as its response, or empty.
	ResponseTo string `json:"response_to"`
	// TraceParent has the event's trace (W3C Trace Context), or is empty.
	TraceParent string `json:"traceparent"`
	// Deliveries has all deliveries in GetEvent, the first ones in a list, and none in a stream.
	Deliveries []Delivery `json:"deliveries"`
	// FilterErrors has the webhooks that did not match because their filter failed. Only GetEvent returns it.
	FilterErrors []FilterError `json:"filter_errors"`
	// NotSent has the webhooks that did not get the event, at most 20 for each reason. NotSentMore counts the others by
	// reason. Only GetEvent and ExplainEvent return them.
	NotSent     []NotSent      `json:"not_sent"`
	NotSentMore map[string]int `json:"not_sent_more"`
	// SentBody is the request body in which a search with the key of a portal link has found its value.
	SentBody string `json:"sent_body"`
}

// NotSent says why an event was not sent to a webhook.
type NotSent struct {
	WebhookID   string `json:"webhook_id"`
	WebhookName string `json:"webhook_name"`
	// Reason is one of switched_off, filter_failed, filter, customer_filter, channel, event_type, hidden_type,
	// created_later, customer and unknown.
	Reason  string `json:"reason"`
	Message string `json:"message"` // the reason in a sentence
}

// FilterError reports that a webhook's filter failed for an event.
type FilterError struct {
	WebhookID string `json:"webhook_id"`
	Error     string `json:"error"` // "" if the current filter does not fail
}

// Delivery is the delivery of an event to a webhook.
type Delivery struct {
	ID            string    `json:"id"`
	WebhookID     string    `json:"webhook_id"`
	Status        string    `json:"status"`        // pending retrying succeeded dead filtered cancelled superseded
	SupersededBy  string    `json:"superseded_by"` // the id of the event that has replaced this one
	SkippedBy     string    `json:"skipped_by"`    // the name of the key or user that has cancelled it
	Dismissed     bool      `json:"dismissed"`
	WillResend    bool      `json:"will_resend"`   // it is dead, and edgerelay will resend it by itself
	PluginFailed  bool      `json:"plugin_failed"` // it is filtered because a plugin had an error
	Attempts      int       `json:"attempts"`
	NextAttemptAt time.Time `json:"next_attempt_at"`
	ResponseCode  int       `json:"response_code"` // of the last attempt; 0 without a response
	// DeletedWebhook is nil unless the webhook was deleted.
	DeletedWebhook *DeletedWebhook `json:"deleted_webhook"`
	// The following fields are set by GetEvent only.
	ResponseEventIDs []string  `json:"response_event_ids"` // of the events that the responses have become
	LastAttemptAt    time.Time `json:"last_attempt_at"`
	Error            string    `json:"error"`            // of the last attempt
	ResponseExcerpt  string    `json:"response_excerpt"` // start of the response, if it is text
	Waiting          *Waiting  `json:"waiting"`          // nil if the delivery is finished
	// Plugins has the plugin results of the last attempt. Only GetEvent returns it.
	Plugins []PluginRun `json:"plugins"`
}

// Waiting says why a delivery isn't finished.
type Waiting struct {
	// Reason is one of: queued delayed retry in_order on_hold retry_after paused inactive plugin_stopped all_paused.
	Reason  string    `json:"reason"`
	Message string    `json:"message"` // the reason in a sentence
	Since   time.Time `json:"since"`   // zero if it is not known
}

// EventFilter selects events. The zero value selects all.
type EventFilter struct {
	Event     string
	Status    string // of a delivery: pending retrying succeeded failed filtered cancelled superseded
	WebhookID string
	Customer  string
	// Text selects events whose data contains it, or whose id or ordering key it is, ignoring case. The client requests
	// pages until it has searched all events since Since.
	Text         string
	Since, Until time.Time
	Limit        int // maximum number of results; 0: no limit
	// Summary is delivered, waiting, failed or skipped. It replaces Status, and also finds events without a delivery.
	Summary string
}

// ListEvents lists accepted events, newest first. FindEvents searches them by a reference.
func (c *Client) ListEvents(ctx context.Context, f EventFilter) iter.Seq2[*Event, error] {
	return list[Event](ctx, c, "/api/events", f.query(), f.Limit)
}

func (f EventFilter) query() url.Values {
	return filters("event", f.Event, "status", f.Status, "webhook_id", f.WebhookID, "customer", f.Customer,
		"summary", f.Summary, "text", f.Text, "since", stamp(f.Since), "until", stamp(f.Until))
}

// GetEvent returns an event and all its deliveries. orderingKey selects one of several events with the same id; ""
// selects any.
func (c *Client) GetEvent(ctx context.Context, id, orderingKey string) (*Event, error) {
	return c.ExplainEvent(ctx, id, orderingKey, "")
}

// ExplainEvent is GetEvent, but NotSent has only the given webhook, whatever it is subscribed to.
func (c *Client) ExplainEvent(ctx context.Context, id, orderingKey, webhookID string) (*Event, error) {
	q := filters("ordering_key", orderingKey, "webhook_id", webhookID)
	return one[Event](ctx, c, call{method: http.MethodGet, path: "/api/events/" + segment(id), query: q}, nil)
}

// EraseEvent deletes an event's data and the details of its attempts. The id remains in use. orderingKey selects one of
// several events with the same id; "" erases all of them.
func (c *Client) EraseEvent(ctx context.Context, id, orderingKey string) error {
	_, err := c.do(ctx, call{method: http.MethodDelete, path: "/api/events/" + segment(id) + "/data", query: filters("ordering_key", orderingKey), fits: isObject})
	return err
}
