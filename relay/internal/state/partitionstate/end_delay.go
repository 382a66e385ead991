package partitionstate

import (
	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// EndDelay turns deliveries that wait for their webhook's delay into resends, which are due at once. It skips those
// that have ended or were attempted.
type EndDelay struct {
	Stamp     int64
	Webhook   uint32
	Sequences []uint64 // ascending
}

// Encode writes the command.
func (e *EndDelay) Encode() []byte {
	b := codec.AppendUints(state.StampedCommand(kindEndDelay, e.Stamp, 15+3*len(e.Sequences)), uint64(e.Webhook))
	return appendSequences(b, e.Sequences)
}

func readEndDelay(d *codec.Reader) *EndDelay {
	return &EndDelay{Stamp: d.Sint(), Webhook: d.Uint32(), Sequences: readSequences(d)}
}

func (a *applier) endDelay(c *EndDelay) {
	stamp := a.advance(c.Stamp)

	for _, sequence := range c.Sequences {
		w, ok := a.waitingDelivery(DeliveryKey{sequence, c.Webhook})
		d := Delivery{State: w.row.State, Attempts: w.row.Attempts, Job: w.row.Job}
		if !ok || !d.untried() {
			continue
		}

		a.stopWaiting(w, relay.Cancelled) // the dispatcher may have taken it meanwhile
		a.queueAgain(sequence, c.Webhook, DeliveryRow{
			State:         relay.Replaying,
			Due:           stamp,
			Failure:       w.row.Failure,
			Accepted:      w.event.AcceptedAt,
			Revision:      w.row.Revision,
			OrderingGroup: relay.OrderingGroup(w.event.OrderingKey),
		})
	}
}

// untried reports whether a delivery waits for its first attempt, and was not resent by its id.
func (d *Delivery) untried() bool {
	isNew := (d.State == relay.Pending || d.State == relay.Backlog) && d.Job == 0
	queuedByJob := d.State == relay.Replaying && d.Job != 0
	return (isNew || queuedByJob) && d.Attempts == 0
}

// DelayedUntil returns when a delivery of an event is due, or 0 if the webhook's delay doesn't hold it back at a time.
// Times are unix ms.
func (d *Delivery) DelayedUntil(w *relay.Webhook, e *relay.Event, now int64) int64 {
	if due := w.DueAt(e.AcceptedAt); w.Delay() > 0 && due > now && d.untried() {
		return due
	}
	return 0
}

// EventsOfKey returns the events with an ordering key that go to a webhook, and were accepted in a range of time (unix
// ms, both included). No index has the keys, so it reads the headers of all events in the range.
func EventsOfKey(r state.Reader, webhook uint32, key string, since, until int64) (sequences []uint64, err error) {
	status, err := LoadStatus(r)
	if err != nil {
		return nil, err
	}
	first, err := FirstAcceptedSince(r, since, status.Sequence)
	if err != nil {
		return nil, err
	}

	for e := range eventsBetween(r, first, allEvents, &err) {
		if e.AcceptedAt > until {
			break
		}
		if e.OrderingKey == key && e.HasTarget(webhook) {
			sequences = append(sequences, e.Sequence)
		}
	}
	return sequences, err
}
