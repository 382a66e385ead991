package intake

import (
	"cmp"
	"context"
	"errors"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// anyData is a type without a schema.
var anyData = &catalogue.Type{}

// PublishInbound is PublishBatch for the events of one request to an inbound endpoint, whose sender can't correct them.
// Only their sizes are checked. A known id is a duplicate, with inbound.WarnOtherData if the data differs. If one event
// is too large, none is stored. It doesn't change the events, of which there must be at least one.
//
// kept is partitionstate.NewEvent.Kept of a single event, or nil.
func (i *Intake) PublishInbound(ctx context.Context, events []*relay.Event, kept []byte) []relay.PublishResult {
	results := make([]relay.PublishResult, len(events))
	checked := make([]partitionstate.NewEvent, len(events))
	for n, e := range events {
		p := parsedEvent{NewEvent: partitionstate.NewEvent{Event: new(*e), Kept: kept}, eventType: anyData}
		p.Event.CreatedAt = cmp.Or(e.CreatedAt, noTime)
		if err := i.finish(&p, nil); err != nil {
			return failAll(results, err)
		}

		checked[n] = p.NewEvent
		results[n] = relay.PublishResult{ID: p.Event.ID, Warnings: p.warnings}
	}

	for from := 0; from < len(events); from += MaxBatchEvents {
		to := min(from+MaxBatchEvents, len(events))
		if err := i.acceptInbound(ctx, checked[from:to], results[from:to]); err != nil {
			failAll(results[to:], err) // they must not overtake a failed event with their ordering key
			break
		}
	}
	return results
}

// DeliveredSize returns the size that counts against --max-event-bytes, also before the event has an id.
func (*Intake) DeliveredSize(e *relay.Event) int {
	if e.ID == "" {
		return e.BodySize() + newIDBytes
	}
	return e.BodySize()
}

// acceptInbound stores a batch and completes its results. If any event has failed, it returns the error of one.
func (i *Intake) acceptInbound(
	ctx context.Context, events []partitionstate.NewEvent, results []relay.PublishResult,
) (failed error) {
	accepted, err := i.opt.Acceptor.Accept(ctx, events)
	partial, isPartial := errors.AsType[*relay.PartialError](err)

	for n := range results {
		if isPartial {
			err = partial.Errs[n]
		}
		if err != nil {
			results[n].Err = withID(err, results[n].ID)
			failed = err
			continue
		}
		results[n].Duplicate = accepted[n].Duplicate || accepted[n].Conflict
		if accepted[n].Conflict && !relay.Reserved(events[n].Event.Type) {
			results[n].Warnings = append(results[n].Warnings, inbound.WarnOtherData)
		}
	}
	return failed
}

func failAll(results []relay.PublishResult, err error) []relay.PublishResult {
	for n := range results {
		results[n].Err = withID(err, results[n].ID)
	}
	return results
}
