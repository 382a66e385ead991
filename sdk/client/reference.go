package client

import (
	"context"
	"iter"
	"net/http"
	"slices"
)

// Reference is a value by which FindEvents finds an event, such as an order number.
type Reference struct {
	Field string `json:"field"`
	Value string `json:"value"`
}

// FindEvents lists the events that have the value ref in one of their type's references, and that f selects, newest
// first. An empty ref is an error. If warn is not nil, it gets each of the node's warnings once, even if no event is
// found. The warning references_missing means that older events can only be found with EventFilter.Text.
func (c *Client) FindEvents(
	ctx context.Context, ref string, f EventFilter, warn func(Warning),
) iter.Seq2[*Event, error] {
	q := f.query()
	q.Set("ref", ref)
	return listWithWarnings[Event](ctx, c, "/api/events", q, f.Limit, warn)
}

// EraseOptions are the options of EraseEvents.
type EraseOptions struct {
	// Field selects one reference, such as customer_id. Default: all.
	Field string
	// Anywhere also covers events that have the whole value in a field that is not a reference. It excludes Field.
	// Without Field, a node does that by itself for an e-mail address.
	Anywhere bool
	// DryRun only counts the events.
	DryRun bool
	// Progress, if not nil, gets the number of events so far before each further request.
	Progress func(events int)
}

// Erasure is the result of EraseEvents. Its Answer is that of the last request.
type Erasure struct {
	Answer `json:"-"`

	DryRun bool `json:"dry_run"`
	// Events is the number of events that were erased, or that a dry run has found. It lacks those of a request that had
	// to be repeated.
	Events  int            `json:"events"`
	ByEvent map[string]int `json:"by_event"` // by event type
	ByField map[string]int `json:"by_field"` // by the first reference that has the value
	// TypesWithoutReferences has the types whose stored events were not searched.
	TypesWithoutReferences []string `json:"types_without_references"`
	// OtherFields counts the events that EraseOptions.Field has left out, by the reference that has the value.
	OtherFields map[string]int `json:"other_fields,omitempty"`
	// Deliveries has the deliveries that the erasure cancels.
	Deliveries []CancelledDeliveries `json:"deliveries,omitempty"`
}

// CancelledDeliveries counts the deliveries of one event type to one webhook that an erasure cancels.
type CancelledDeliveries struct {
	WebhookID   string `json:"webhook_id"`
	WebhookName string `json:"webhook_name"`
	Event       string `json:"event"`
	Waiting     int    `json:"waiting"`
	Failed      int    `json:"failed"`
}

type erasureRequest struct {
	Ref      string `json:"ref"`
	Field    string `json:"field,omitzero"`
	Anywhere bool   `json:"anywhere,omitzero"`
	DryRun   bool   `json:"dry_run,omitzero"`
	Cursor   string `json:"cursor,omitzero"`
}

// erasureStep is the response to one erasureRequest.
type erasureStep struct {
	Erasure
	NextCursor string `json:"next_cursor"`
}

// EraseEvents erases the data of all events that have the value ref in one of their type's references. It sends as
// many requests as that takes. After an error, call it again until it succeeds, because data may still be on a disk.
func (c *Client) EraseEvents(ctx context.Context, ref string, opt EraseOptions) (*Erasure, error) {
	in := erasureRequest{Ref: ref, Field: opt.Field, Anywhere: opt.Anywhere, DryRun: opt.DryRun}
	total := &Erasure{
		DryRun: opt.DryRun, ByEvent: map[string]int{}, ByField: map[string]int{}, OtherFields: map[string]int{},
	}

	for {
		step, err := one[erasureStep](ctx, c, call{method: http.MethodPost, path: "/api/events/erase"}, in)
		if err != nil {
			return nil, err
		}

		total.add(&step.Erasure)
		if step.NextCursor == "" {
			return total, nil
		}

		in.Cursor = step.NextCursor
		if opt.Progress != nil {
			opt.Progress(total.Events)
		}
	}
}

func (e *Erasure) add(step *Erasure) {
	e.Answer = step.Answer
	e.TypesWithoutReferences = step.TypesWithoutReferences

	e.Events += step.Events
	for name, n := range step.ByEvent {
		e.ByEvent[name] += n
	}
	for name, n := range step.ByField {
		e.ByField[name] += n
	}
	for name, n := range step.OtherFields {
		e.OtherFields[name] += n
	}

	for _, more := range step.Deliveries {
		same := func(d CancelledDeliveries) bool { return d.WebhookID == more.WebhookID && d.Event == more.Event }
		if i := slices.IndexFunc(e.Deliveries, same); i >= 0 {
			e.Deliveries[i].Waiting += more.Waiting
			e.Deliveries[i].Failed += more.Failed
		} else {
			e.Deliveries = append(e.Deliveries, more)
		}
	}
}
