// Package events serves accepted events: it lists, explains, resends and erases them.
package events

import (
	"context"
	"encoding/json"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/events/reference"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
	"github.com/omnisales/edgerelay/relay/internal/api/jobs"
	"github.com/omnisales/edgerelay/relay/internal/api/waits"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/attention"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// Service has what the handlers need besides the request.
type Service struct {
	Partitions Store
	Jobs       *jobs.Service
	Judge      *attention.Judge
	Waits      *waits.Service
	Attempts   *attempts.Service
}

// Finder finds events by their ids. partition.Events implements it.
type Finder interface {
	query.Cluster
	// HashedTo returns the indexes of the partitions that would accept an event, one for each partition set.
	HashedTo(tenant uint32, orderingKey, id string) []int
}

// Store finds, resends and erases events. partition.Events implements it.
type Store interface {
	Finder
	// Resend sends an event to a webhook again. partition is an index, and sequence the event's number there.
	Resend(
		ctx context.Context, w *relay.Webhook, partition int, sequence uint64, opt partitionstate.ResendOptions,
	) (int, error)
	// GiveUp turns an unfinished delivery into a failure.
	GiveUp(ctx context.Context, webhook uint32, partition int, sequence uint64) error
	// TryOneNow makes a delivery that waits for its retry due now, without using up an attempt.
	TryOneNow(ctx context.Context, webhook uint32, partition int, sequence uint64) error
	EndDelay(ctx context.Context, w *relay.Webhook, partition int, event *relay.Event) error
	// Erase deletes an event's data and the details of its attempts, also from the disk.
	Erase(ctx context.Context, partition int, sequence uint64) error
	// EraseReference takes one step, of a few seconds, to erase or count the events with a reference.
	EraseReference(ctx context.Context, q partitionstate.ReferenceErasure) (*partitionstate.ErasureStep, error)
}

// Handler serves accepted events. publishing.Handler accepts new ones.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

// HeadJSON is the JSON of an event without its deliveries.
type HeadJSON struct {
	ID          string            `json:"id"`
	Event       string            `json:"event"`
	CreatedAt   string            `json:"created_at"`
	AcceptedAt  any               `json:"accepted_at"`
	Data        json.RawMessage   `json:"data"` // null if it was erased or has expired
	References  []reference.Shown `json:"references,omitempty"`
	OrderingKey *string           `json:"ordering_key"`
	Channels    []string          `json:"channels"`
	Customer    *string           `json:"customer"`
	ErasedAt    any               `json:"erased_at,omitempty"`
	Matched     int               `json:"matched"`
	TraceParent string            `json:"traceparent,omitempty"`

	FailedFilters int `json:"failed_filters,omitempty"`
	// ResponseTo is the id of the event whose delivery had this event as its response.
	ResponseTo string `json:"response_to,omitempty"`
	// SentBody is the request body in which a customer's search has found its value.
	SentBody string `json:"sent_body,omitempty"`
}

// NewHeadJSON returns the JSON of an event that has matched some webhooks. A new event has no known deliveries.
func NewHeadJSON(
	types *catalogue.Types, webhooks *registry.Registry, e *relay.Event, matched int, known ...partitionstate.Delivery,
) HeadJSON {
	s := HeadJSON{
		ID: e.ID, Event: e.Type, CreatedAt: relay.FormatTime(e.CreatedAt), AcceptedAt: web.TimeOfMS(e.AcceptedAt),
		Data: e.Data, OrderingKey: web.OrNull(e.OrderingKey), Channels: web.OrEmpty(e.Channels),
		Customer: web.OrNull(e.Customer), ErasedAt: web.TimeOfMS(e.ErasedAt), Matched: matched,
		References: types.Summary(e), FailedFilters: countFailedFilters(webhooks, e, known),
	}
	if e.Trace != nil {
		s.TraceParent = string(e.Trace.AppendParent(nil))
	}
	if e.Cause != nil {
		s.ResponseTo = e.Cause.EventID
	}
	return s
}

type eventJSON struct {
	HeadJSON
	Deliveries []deliveryJSON `json:"deliveries"`
	// DataDeleted is why the data is null: erased or disk_space. It is not set in lists.
	DataDeleted string `json:"data_deleted,omitempty"`
	// FilterErrors has the webhooks whose filter failed. It is not set in lists.
	FilterErrors []filterErrorJSON `json:"filter_errors,omitempty"`
	// NotSent has the webhooks that did not get the event, and NotListed counts those that it leaves out. They are not
	// set in lists, and not for keys that may only publish.
	NotSent   []notSentJSON           `json:"not_sent,omitzero"`
	NotListed map[registry.Reason]int `json:"not_sent_more,omitzero"`
}

type deliveryJSON struct {
	ID            string `json:"id"`
	WebhookID     string `json:"webhook_id"`
	Status        string `json:"status"`
	SkippedBy     string `json:"skipped_by,omitempty"`
	SupersededBy  string `json:"superseded_by,omitempty"`
	Dismissed     bool   `json:"dismissed,omitempty"`
	WillResend    bool   `json:"will_resend,omitempty"`
	PluginFailed  bool   `json:"plugin_failed,omitempty"`
	Attempts      int    `json:"attempts"`
	NextAttemptAt any    `json:"next_attempt_at"`
	ResponseCode  *int   `json:"response_code"` // of the last attempt
	*lastAttemptJSON
	DeletedWebhook *web.DeletedWebhookJSON `json:"deleted_webhook,omitempty"`
	// Plugins has the plugin results of the last attempt. It is not set in lists.
	Plugins []attempts.PluginRunJSON `json:"plugins,omitempty"`
	// ResponseEvents has the ids of the events that the responses have become. It is not set in lists.
	ResponseEvents []string `json:"response_event_ids,omitempty"`
}

// Get serves GET /api/events/{id}.
func (h Handler) Get() error {
	lookup := h.lookupInPath(h.Tenant)
	lookup.LastAttempts = true
	f, err := lookUpEvent(h.Partitions, lookup)
	if err != nil {
		return h.withReach(err)
	}

	head := NewHeadJSON(h.Node.Types, h.Node.Registry, f.Event, len(f.Deliveries), f.Deliveries...)
	s, err := h.newJSON(head, f.Event, f.Deliveries)
	if err != nil {
		return err
	}
	if f.Event.ErasedAt != 0 {
		s.DataDeleted = "erased"
	} else if f.Event.Data == nil {
		s.DataDeleted = relay.DeletedForSpace
	}
	if err := s.addLastAttempts(h, f); err != nil {
		return err
	}
	if err := s.addFilterErrors(h.Request, f.Event); err != nil {
		return err
	}
	if err := h.addNotSent(s, f); err != nil {
		return err
	}
	return h.Succeed(200, s, f.warnings...)
}

// newJSON returns the JSON of an event with some of its deliveries.
func (h Handler) newJSON(head HeadJSON, e *relay.Event, deliveries []partitionstate.Delivery) (*eventJSON, error) {
	s := &eventJSON{HeadJSON: head, Deliveries: []deliveryJSON{}}
	for _, d := range deliveries {
		item, err := h.newDeliveryJSON(e, d)
		if err != nil {
			return nil, err
		}
		s.Deliveries = append(s.Deliveries, item)
	}
	return s, nil
}

// displayState returns the state of a delivery as users see it. Unfinished deliveries of a deleted webhook are
// cancelled, even if their rows do not say so yet.
func displayState(webhooks *registry.Registry, d partitionstate.Delivery) relay.State {
	if !d.State.Terminal() && webhooks.Webhook(d.Webhook) == nil {
		return relay.Cancelled
	}
	return d.State
}

func (h Handler) newDeliveryJSON(e *relay.Event, d partitionstate.Delivery) (s deliveryJSON, err error) {
	s = deliveryJSON{
		ID:           relay.DeliveryID(e.Tenant, e.OrderingKey, e.ID, d.Webhook),
		Status:       displayState(h.Node.Registry, d).String(),
		SupersededBy: d.SupersededBy,
		Dismissed:    d.Dismissed,
		PluginFailed: d.Drop.Cause == partitionstate.DropAfterError,
		Attempts:     d.Attempts,
		ResponseCode: web.OrNull(d.StatusCode),
	}
	if h.Principal.Customer == "" {
		s.SkippedBy = d.Drop.By
	}

	if w := h.Node.Registry.Webhook(d.Webhook); w != nil {
		s.WebhookID = w.ID
		s.WillResend = d.AwaitsResend && w.AutoReplay
		d.NextAt = max(d.NextAt, d.DelayedUntil(w, e, h.Node.Now().UnixMilli()))
		s.NextAttemptAt = web.TimeOfMS(d.NextAt)
		if t := h.Judge.Receivers.OfWebhook(d.Webhook); !d.State.Terminal() && t.NextAt > d.NextAt && !w.DeliveriesPaused() {
			s.NextAttemptAt = web.TimeOfMS(t.NextAt)
		}
		return s, nil
	}
	s.WebhookID, err = h.Node.Deleted.DeletedWebhookID(d.Webhook)
	if err == nil {
		s.DeletedWebhook, err = h.DeletedWebhook(s.WebhookID)
	}
	return s, err
}
