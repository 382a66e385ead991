package api

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

type receiptJSON struct {
	ID        string          `json:"id,omitempty"`
	Event     string          `json:"event,omitempty"`
	CreatedAt string          `json:"created_at,omitempty"`
	Matched   *int            `json:"matched,omitempty"`
	Duplicate *bool           `json:"duplicate,omitempty"`
	Warnings  []relay.Warning `json:"warnings,omitempty"` // in a batch only
	Error     *errorJSON      `json:"error,omitempty"`
}

func newReceiptJSON(c *relay.PublishResult) receiptJSON {
	if c.Err != nil {
		return receiptJSON{ID: c.ID, Error: newErrorJSON(c.Err)}
	}
	return receiptJSON{ID: c.ID, Event: c.Event, CreatedAt: relay.FormatTime(c.CreatedAt), Matched: &c.Matched, Duplicate: &c.Duplicate}
}

func (r *request) publish() error {
	body, _, err := r.body()
	if err != nil {
		return err
	}
	c, err := r.opt.Intake.Publish(r.publishContext(), r.store, body, string(r.Request.Header.Peek("Idempotency-Key")))
	if err != nil {
		return err
	}
	r.countPublished(&c)
	if len(c.Warnings) > 0 {
		return r.succeed(202, newReceiptJSON(&c), c.Warnings...)
	}
	r.respond(202, appendReceipt(make([]byte, 0, 256), &c))
	return nil
}

// appendReceipt appends the response to a publish without warnings. The JSON encoder writes the same text for an
// envelope with newReceiptJSON, but takes longer. relay.ValidID and relay.ValidTypeName allow no characters that JSON
// would have to escape.
func appendReceipt(b []byte, c *relay.PublishResult) []byte {
	b = append(append(b, `{"success":true,"data":{"id":"`...), c.ID...)
	b = append(append(b, `","event":"`...), c.Event...)
	b = time.Unix(c.CreatedAt, 0).UTC().AppendFormat(append(b, `","created_at":"`...), relay.TimeFormat)
	b = strconv.AppendInt(append(b, `","matched":`...), int64(c.Matched), 10)
	b = strconv.AppendBool(append(b, `,"duplicate":`...), c.Duplicate)
	return append(b, "}}"...)
}

func (r *request) publishBatch() error {
	body, mediaType, err := r.body()
	if err != nil {
		return err
	}
	key := string(r.Request.Header.Peek("Idempotency-Key"))
	if len(key) > maxIdempotencyKey {
		return errLongKey
	}
	receipts, err := r.opt.Intake.PublishBatch(r.publishContext(), r.store, body, mediaType == "application/x-ndjson", key)
	if err != nil {
		return err
	}
	items := make([]receiptJSON, len(receipts))
	for i := range receipts {
		items[i] = newReceiptJSON(&receipts[i])
		items[i].Warnings = receipts[i].Warnings
		r.countPublished(&receipts[i])
	}
	return r.succeed(202, items)
}

// countPublished counts an event for measurePublish.
func (r *request) countPublished(c *relay.PublishResult) {
	switch {
	case c.Err != nil && r.opt.Publishes != nil:
		r.opt.Publishes.PublishFailed(c.Err.Code)
	case c.Err == nil && !c.Duplicate:
		r.published++
	}
}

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
	s := eventHeadJSON{ID: e.ID, Event: e.Type, CreatedAt: relay.FormatTime(e.CreatedAt), AcceptedAt: at(e.AcceptedAt), Data: e.Data, OrderingKey: orNull(e.OrderingKey),
		Channels: orEmpty(e.Channels), Customer: orNull(e.Customer), ErasedAt: at(e.ErasedAt), Matched: matched}
	if e.Trace != nil {
		s.TraceParent = string(e.Trace.AppendParent(nil))
	}
	return s
}

type eventJSON struct {
	eventHeadJSON
	Deliveries []deliveryJSON `json:"deliveries"`
	// FilterErrors has the webhooks whose filter failed. It is not set in lists.
	FilterErrors []filterErrorJSON `json:"filter_errors,omitempty"`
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

func (r *request) getEvent() error {
	f, err := r.findEvent()
	if err != nil {
		return err
	}
	deliveries, err := state.Deliveries(f.reader, f.event)
	if err != nil {
		return err
	}
	s, err := r.newEventJSON(f.event, deliveries, len(deliveries))
	if err != nil {
		return err
	}
	if err := s.addLastAttempts(r, f, deliveries); err != nil {
		return err
	}
	if err := s.addFilterErrors(r, f.event); err != nil {
		return err
	}
	return r.succeed(200, s, f.warnings...)
}

// eraseData deletes the data of every event that the request selects. The events themselves remain.
func (r *request) eraseData() error {
	found, incomplete := r.eventsToErase()
	if len(found) == 0 {
		return incomplete
	}
	if err := r.opt.Keys.RecordAudit(r.audited(r.id)); err != nil {
		return err
	}
	for _, f := range found {
		if err := r.opt.Partitions.Erase(context.Background(), f.partition, f.event.Sequence); err != nil {
			return err
		}
	}
	if incomplete != nil {
		return incomplete
	}
	return r.succeed(200, map[string]string{"id": r.id})
}

// eventsToErase returns every event with the id in the path, or only the one that ?ordering_key= selects. If some
// partitions cannot be read, it returns an error and the events of the others.
func (r *request) eventsToErase() (found []foundEvent, err error) {
	if r.QueryArgs().Has("ordering_key") {
		f, err := r.findEvent()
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
	_, err = r.opt.Partitions.FindEvent(context.Background(), r.store, "", r.id, func(partition int, reader state.Reader) (bool, error) {
		sequences, err := state.AllEvents(reader, r.store, r.id)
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
		return nil, cmp.Or(err, errNoEvent())
	}
	// Start with the events that still have their data, so that a repeated request continues where the first one
	// failed.
	slices.SortStableFunc(found, func(a, b foundEvent) int { return cmp.Compare(a.event.ErasedAt, b.event.ErasedAt) })
	if _, ok := relay.AsError(err); ok {
		err = &relay.Error{Code: relay.CodeUnavailable, Message: "the event's data is erased, but another event with this id may be on nodes that are down; send the DELETE again, or add the event's ordering_key", RetryAfter: 1}
	}
	return found, err
}

// newEventJSON returns the JSON of an event with at most the given number of deliveries.
func (r *request) newEventJSON(e *relay.Event, deliveries []state.Delivery, maxDeliveries int) (*eventJSON, error) {
	s := &eventJSON{eventHeadJSON: newEventHeadJSON(e, len(deliveries)), Deliveries: []deliveryJSON{}}
	for _, d := range deliveries[:min(maxDeliveries, len(deliveries))] {
		item, err := r.newDeliveryJSON(e, d)
		if err != nil {
			return nil, err
		}
		s.Deliveries = append(s.Deliveries, item)
	}
	return s, nil
}

func errNoEvent() error {
	return relay.NotFound("no such event; it was never published to this store, or is past its retention")
}

// readers returns a reader for each partition that can be read now, and warnings about the others.
func (r *request) readers() ([]state.Reader, []relay.Warning, error) {
	all, warnings, err := r.opt.Partitions.ReadBestEffort(context.Background())
	return slices.DeleteFunc(all, func(reader state.Reader) bool { return reader == nil }), warnings, err
}

// foundEvent is an event with its partition.
type foundEvent struct {
	event     *relay.Event
	partition int
	reader    state.Reader
	warnings  []relay.Warning // about data that may be missing in reader
}

// findEvent returns the event in the path. If there are several events with this id, ?ordering_key= selects one.
func (r *request) findEvent() (foundEvent, error) {
	return r.lookUp(r.id, string(r.QueryArgs().Peek("ordering_key")), r.QueryArgs().Has("ordering_key"))
}

// lookUp searches the partition that the event hashes to, then all others.
func (r *request) lookUp(id, key string, keyed bool) (f foundEvent, err error) {
	warnings, err := r.opt.Partitions.FindEvent(context.Background(), r.store, key, id, func(partition int, reader state.Reader) (bool, error) {
		sequences, err := state.FindEvents(reader, r.store, id)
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
	})
	if err == nil && f.event == nil {
		err = errNoEvent()
	}
	f.warnings = warnings
	return f, err
}

// displayState returns the state of a delivery as users see it. Unfinished deliveries of a deleted webhook are
// cancelled, even if their rows do not say so yet.
func (r *request) displayState(d state.Delivery) relay.State {
	if !d.State.Terminal() && r.opt.Registry.Webhook(d.Webhook) == nil {
		return relay.Cancelled
	}
	return d.State
}

func (r *request) newDeliveryJSON(e *relay.Event, d state.Delivery) (s deliveryJSON, err error) {
	s = deliveryJSON{ID: relay.DeliveryID(e.Store, e.OrderingKey, e.ID, d.Webhook), Status: r.displayState(d).String(), Attempts: d.Attempts, NextAttemptAt: at(d.NextAt), ResponseCode: orNull(d.StatusCode)}
	if w := r.opt.Registry.Webhook(d.Webhook); w != nil {
		s.WebhookID = w.ID
		if t := r.opt.Receivers.OfWebhook(d.Webhook); !d.State.Terminal() && t.NextAt > d.NextAt && !w.DeliveriesPaused() {
			s.NextAttemptAt = at(t.NextAt)
		}
		return s, nil
	}
	s.NextAttemptAt = nil
	s.WebhookID, err = r.opt.Meta.DeletedWebhook(d.Webhook)
	return s, err
}
