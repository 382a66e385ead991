package client

import (
	"context"
	"iter"
	"net/http"
)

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
}

type erasureRequest struct {
	Ref    string `json:"ref"`
	Field  string `json:"field,omitzero"`
	DryRun bool   `json:"dry_run,omitzero"`
	Cursor string `json:"cursor,omitzero"`
}

// erasureStep is the response to one erasureRequest.
type erasureStep struct {
	Erasure
	NextCursor string `json:"next_cursor"`
}

// EraseEvents erases the data of all events that have the value ref in one of their type's references. It sends as
// many requests as that takes. After an error, call it again until it succeeds, because data may still be on a disk.
func (c *Client) EraseEvents(ctx context.Context, ref string, opt EraseOptions) (*Erasure, error) {
	in := erasureRequest{Ref: ref, Field: opt.Field, DryRun: opt.DryRun}
	total := &Erasure{DryRun: opt.DryRun, ByEvent: map[string]int{}, ByField: map[string]int{}}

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
}
