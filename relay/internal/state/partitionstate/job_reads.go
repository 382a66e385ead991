package partitionstate

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// This file has the reads with which jobs and the count of unsent events go through the log.

// EachHeader calls fn for the events from first to last that have not expired, without their data.
func EachHeader(r state.Reader, first, last uint64, fn func(*relay.Event) error) error {
	status, err := LoadStatus(r)
	first = max(first, status.ExpiredThrough+1)
	if err != nil || first > last {
		return err
	}

	for e := range eventsBetween(r, first, last+1, &err) {
		if err := fn(e); err != nil {
			return err
		}
	}
	return err
}

// FirstEventSince returns the sequence of the first event from a time on (unix ms), or that of the next new event.
func FirstEventSince(r state.Reader, at int64) (uint64, error) {
	status, err := LoadStatus(r)
	if err != nil {
		return 0, err
	}

	return FirstAcceptedSince(r, at, status.Sequence)
}

// HeadersBetween returns the first events from first to last, at most limit, without their data.
func HeadersBetween(r state.Reader, first, last uint64, limit int) ([]*relay.Event, error) {
	events, err := headersAfter(r, first-1, limit)
	return slices.DeleteFunc(events, func(e *relay.Event) bool { return e.Sequence > last }), err
}

// DeliveriesTo returns for each event its deliveries to some webhooks. Events and webhooks must be ascending.
func DeliveriesTo(r state.Reader, events []*relay.Event, webhooks []uint32) ([][]Delivery, error) {
	if len(events) == 0 {
		return nil, nil
	}

	narrowed := make([]*relay.Event, len(events))
	for i, e := range events {
		narrowed[i] = &relay.Event{Sequence: e.Sequence}
		for _, t := range e.Targets {
			if _, wanted := slices.BinarySearch(webhooks, t.Webhook); wanted {
				narrowed[i].Targets = append(narrowed[i].Targets, t)
			}
		}
	}
	return deliveriesOf(r, narrowed)
}

// EachFailure calls fn for the failures of some webhooks up to a position in the queue, in any state. The webhooks must
// be ascending.
func EachFailure(r state.Reader, webhooks []uint32, through uint64, fn func(*relay.Failure)) error {
	return failuresOf(r, webhooks, through+1, func(f *relay.Failure) bool {
		fn(f)
		return true
	})
}

// FirstUnfinished returns an event before which no delivery waits.
func FirstUnfinished(r state.Reader) (uint64, error) {
	status, err := LoadStatus(r) // first, because a delivery gets its row before the cursor passes it
	if err != nil {
		return 0, err
	}

	k, _, err := state.FirstRow(r, []byte{tableDelivery}, keyDelivery(status.Cursor+1, 0), false)
	if k == nil {
		return status.Cursor + 1, err
	}
	return be64(k[1:]), err
}
