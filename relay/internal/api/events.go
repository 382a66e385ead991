package api

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/registry"
)

// eventHandler serves accepted events. publishHandler accepts new ones.
type eventHandler struct{ *request }

// eventHeadJSON is the JSON of an event without its deliveries.
type eventHeadJSON struct {
	ID          string          `json:"id"`
	Event       string          `json:"event"`
	CreatedAt   string          `json:"created_at"`
	AcceptedAt  any             `json:"accepted_at"`
	Data        json.RawMessage `json:"data"` // null if it was erased or has expired
	OrderingKey *string         `json:"ordering_key"`
	Channels    []string        `json:"channels"`
	Customer    *string         `json:"customer"`
	ErasedAt    any             `json:"erased_at,omitempty"`
	Matched     int             `json:"matched"`
	TraceParent string          `json:"traceparent,omitempty"`
}

func newEventHeadJSON(e *relay.Event, matched int) eventHeadJSON {
	s := eventHeadJSON{
		ID: e.ID, Event: e.Type, CreatedAt: relay.FormatTime(e.CreatedAt), AcceptedAt: at(e.AcceptedAt),
		Data: e.Data, OrderingKey: orNull(e.OrderingKey), Channels: orEmpty(e.Channels),
		Customer: orNull(e.Customer), ErasedAt: at(e.ErasedAt), Matched: matched,
	}
	if e.Trace != nil {
		s.TraceParent = string(e.Trace.AppendParent(nil))
	}
	return s
}

type eventJSON struct {
	eventHeadJSON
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
	Attempts      int    `json:"attempts"`
	NextAttemptAt any    `json:"next_attempt_at"`
	ResponseCode  *int   `json:"response_code"` // of the last attempt
	*lastAttemptJSON
	// Plugins has the plugin results of the last attempt. It is not set in lists.
	Plugins []pluginRunJSON `json:"plugins,omitempty"`
}

func (h eventHandler) get() error {
	f, err := h.find()
	if err != nil {
		return err
	}
	deliveries, err := state.Deliveries(f.reader, f.event)
	if err != nil {
		return err
	}
	s, err := h.newJSON(f.event, deliveries, len(deliveries))
	if err != nil {
		return err
	}
	if f.event.ErasedAt != 0 {
		s.DataDeleted = "erased"
	} else if f.event.Data == nil {
		s.DataDeleted = relay.DeletedForSpace
	}
	if err := s.addLastAttempts(h.request, f, deliveries); err != nil {
		return err
	}
	if err := s.addFilterErrors(h.request, f.event); err != nil {
		return err
	}
	if err := h.addNotSent(s, f.event); err != nil {
		return err
	}
	return h.succeed(200, s, f.warnings...)
}

// eraseData deletes the data of every event that the request selects. The events themselves remain. An admin's request
// also selects in the deleted tenants of the same name.
func (h eventHandler) eraseData() error {
	var found []foundEvent
	var incomplete error
	for _, t := range append(h.principal.Deleted, h.principal.Tenant) {
		more, err := h.eventsToErase(t.Ordinal)
		if e, ok := relay.AsError(err); !ok || e.Code != relay.CodeNotFound {
			found, incomplete = append(found, more...), cmp.Or(incomplete, err)
		}
	}
	if len(found) == 0 {
		return cmp.Or(incomplete, errNoEvent())
	}
	if err := h.opt.Keys.RecordAudit(h.audited(h.id)); err != nil {
		return err
	}
	for _, f := range found {
		if err := h.opt.Partitions.Erase(context.Background(), f.partition, f.event.Sequence); err != nil {
			return err
		}
	}
	if incomplete != nil {
		return incomplete
	}
	return h.succeed(200, map[string]string{"id": h.id})
}

// eventsToErase returns a tenant's events with the id in the path, or only the one that ?ordering_key= selects. If some
// partitions cannot be read, it returns an error and the events of the others.
func (h eventHandler) eventsToErase(tenant uint32) (found []foundEvent, err error) {
	if query := h.QueryArgs(); query.Has("ordering_key") {
		f, err := lookUpEvent(h.opt.Partitions, tenant, h.id, string(query.Peek("ordering_key")), true)
		if err != nil {
			return nil, err
		}
		return []foundEvent{f}, nil
	}
	type position struct {
		partition int
		sequence  uint64
	}
	seen := map[position]bool{} // FindEvent may visit a partition twice
	_, err = h.opt.Partitions.FindEvent(context.Background(), tenant, "", h.id, func(partition int, reader state.Reader) (bool, error) {
		sequences, err := state.AllEvents(reader, tenant, h.id)
		if err != nil {
			return false, err
		}
		for _, sequence := range sequences {
			e, err := state.LoadHeader(reader, sequence)
			if err != nil {
				return false, err
			}
			if at := (position{partition, sequence}); e != nil && !seen[at] {
				seen[at] = true
				found = append(found, foundEvent{event: e, partition: partition})
			}
		}
		return false, nil
	})
	if len(found) == 0 {
		return nil, err
	}
	// Start with the events that still have their data, so that a repeated request continues where the first one
	// failed.
	slices.SortStableFunc(found, func(a, b foundEvent) int { return cmp.Compare(a.event.ErasedAt, b.event.ErasedAt) })
	if _, ok := relay.AsError(err); ok {
		err = &relay.Error{
			Code: relay.CodeUnavailable,
			Message: "the event's data is erased, but another event with this id may be on nodes that are down; " +
				"send the DELETE again, or add the event's ordering_key",
			RetryAfter: 1,
		}
	}
	return found, err
}

// newJSON returns the JSON of an event with at most the given number of deliveries.
func (h eventHandler) newJSON(e *relay.Event, deliveries []state.Delivery, maxDeliveries int) (*eventJSON, error) {
	s := &eventJSON{eventHeadJSON: newEventHeadJSON(e, len(deliveries)), Deliveries: []deliveryJSON{}}
	for _, d := range deliveries[:min(maxDeliveries, len(deliveries))] {
		item, err := h.newDeliveryJSON(e, d)
		if err != nil {
			return nil, err
		}
		s.Deliveries = append(s.Deliveries, item)
	}
	return s, nil
}

func errNoEvent() error {
	return relay.NotFound("no such event; it was never published to this tenant, or is past its retention")
}

// foundEvent is an event with its partition.
type foundEvent struct {
	event     *relay.Event
	partition int
	reader    state.Reader
	warnings  []relay.Warning // about data that may be missing in reader
}

// find returns the event in the path. If there are several events with this id, ?ordering_key= selects one.
func (h eventHandler) find() (foundEvent, error) {
	query := h.QueryArgs()
	return lookUpEvent(h.opt.Partitions, h.tenant, h.id, string(query.Peek("ordering_key")), query.Has("ordering_key"))
}

// lookUpEvent searches the partition that the event hashes to, then all others.
func lookUpEvent(partitions EventStore, tenant uint32, id, key string, keyed bool) (f foundEvent, err error) {
	search := func(partition int, reader state.Reader) (bool, error) {
		sequences, err := state.FindEvents(reader, tenant, id)
		if err != nil {
			return false, err
		}
		for _, sequence := range sequences {
			e, err := state.LoadEvent(reader, sequence)
			if err != nil {
				return false, err
			}
			if e != nil && (!keyed || e.OrderingKey == key) {
				f = foundEvent{event: e, partition: partition, reader: reader}
				return true, nil
			}
		}
		return false, nil
	}
	warnings, err := partitions.FindEvent(context.Background(), tenant, key, id, search)
	if err == nil && f.event == nil {
		err = errNoEvent()
	}
	f.warnings = warnings
	return f, err
}

// displayState returns the state of a delivery as users see it. Unfinished deliveries of a deleted webhook are
// cancelled, even if their rows do not say so yet.
func displayState(webhooks *registry.Registry, d state.Delivery) relay.State {
	if !d.State.Terminal() && webhooks.Webhook(d.Webhook) == nil {
		return relay.Cancelled
	}
	return d.State
}

func (h eventHandler) newDeliveryJSON(e *relay.Event, d state.Delivery) (s deliveryJSON, err error) {
	s = deliveryJSON{
		ID:            relay.DeliveryID(e.Store, e.OrderingKey, e.ID, d.Webhook),
		Status:        displayState(h.opt.Registry, d).String(),
		Attempts:      d.Attempts,
		NextAttemptAt: at(d.NextAt),
		ResponseCode:  orNull(d.StatusCode),
	}
	if w := h.opt.Registry.Webhook(d.Webhook); w != nil {
		s.WebhookID = w.ID
		if t := h.opt.Receivers.OfWebhook(d.Webhook); !d.State.Terminal() && t.NextAt > d.NextAt && !w.DeliveriesPaused() {
			s.NextAttemptAt = at(t.NextAt)
		}
		return s, nil
	}
	s.NextAttemptAt = nil
	s.WebhookID, err = h.opt.Meta.DeletedWebhook(d.Webhook)
	return s, err
}
