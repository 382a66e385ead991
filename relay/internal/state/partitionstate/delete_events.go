package partitionstate

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// minRangeDeletion is the number of neighbouring events from which one deletion of their range is cheaper than a
// deletion of each row. Range deletions slow down all reads until they are flushed.
const minRangeDeletion = 64

// deleteUnheld deletes the events in [from, to], except the held ones. It returns the deleted events.
func (a *applier) deleteUnheld(from, to uint64, held map[uint64]bool) []*relay.Event {
	events := slices.DeleteFunc(a.headers(from, to), func(e *relay.Event) bool { return held[e.Sequence] })
	return a.deleteEvents(events)
}

// deleteFreed deletes some events, unless they are held or come after the sequence through. sequences must be
// ascending, and may have repetitions.
func (a *applier) deleteFreed(sequences []uint64, held map[uint64]bool, through uint64) {
	var events []*relay.Event
	for _, sequence := range slices.Compact(sequences) {
		if sequence <= through && !held[sequence] {
			events = append(events, a.headers(sequence, sequence)...)
		}
	}
	a.deleteEvents(events)
}

// deleteEvents deletes events with everything that belongs to them, except their attempts. events must be ascending.
// Events with a kept request stay, and it returns the others.
//
// It reads before it deletes ranges, because each read after a range deletion sorts all of them again.
func (a *applier) deleteEvents(events []*relay.Event) []*relay.Event {
	events = slices.DeleteFunc(events, a.hasKept)

	a.forgetNewestStates(events)

	var keys [][]byte
	var spans []Span
	var bodies []sequenceRange
	for _, run := range consecutiveRuns(events) {
		from := run[0].Sequence
		to := run[len(run)-1].Sequence
		a.deleteReplayedFailures(from, to, run)
		bodies = append(bodies, sequenceRange{from - 1, to})

		if len(run) >= minRangeDeletion {
			spans = append(spans, EventSpans(from-1, to)...)
			continue
		}
		for _, span := range EventSpans(from-1, to) {
			for k := range state.Scan(a, span.Lower, span.Upper, false, &a.err) {
				keys = append(keys, bytes.Clone(k))
			}
		}
	}

	for _, e := range events {
		keys = append(keys, keyID(e.Tenant, e.OrderingKey, e.ID))
	}
	slices.SortFunc(keys, bytes.Compare) // the database inserts sorted keys faster
	for _, k := range keys {
		a.delete(k)
	}

	a.deleteBodies(bodies...)
	for _, span := range spans {
		a.deleteRange(span.Lower, span.Upper)
	}
	a.unindex(events)
	return events
}

// consecutiveRuns splits ascending events wherever a sequence is missing.
func consecutiveRuns(events []*relay.Event) (runs [][]*relay.Event) {
	start := 0
	for i, e := range events {
		if i+1 == len(events) || events[i+1].Sequence != e.Sequence+1 {
			runs = append(runs, events[start:i+1])
			start = i + 1
		}
	}
	return runs
}

// deleteExisting is deleteRange for a range that earlier entries may have deleted, wholly or at its start.
func (a *applier) deleteExisting(lower, upper []byte) {
	first, _, err := state.FirstRow(a, lower, upper, false)
	a.setErr(err)
	if first != nil {
		a.deleteRange(first, upper)
	}
}

// deleteReplayedFailures deletes the failures of events that were replayed successfully. Their deliveries have no row
// that leads to them. It returns their keys in tableDead.
func (a *applier) deleteReplayedFailures(from, to uint64, events []*relay.Event) (keys [][]byte) {
	bySequence := func(e *relay.Event, s uint64) int { return cmp.Compare(e.Sequence, s) }
	for _, d := range a.deadDeliveries(from, to) {
		i, ok := slices.BinarySearchFunc(events, d.sequence, bySequence)
		if !ok {
			continue
		}
		e := events[i]
		id := keyFailure(relay.FailureID(e.Tenant, e.OrderingKey, e.ID, d.webhook))
		if v, ok := a.get(id); ok && len(v) == 12 {
			key := state.KeyByWebhook(tableDead, d.webhook, be64(v[4:]))
			a.delete(id)
			a.delete(key)
			keys = append(keys, key)
		}
	}
	return keys
}

type deadDelivery struct {
	sequence uint64
	webhook  uint32
}

// deadDeliveries returns all deliveries of the events in [from, to] that have ever become a dead letter.
func (a *applier) deadDeliveries(from, to uint64) (found []deadDelivery) {
	for k, v := range state.Scan(a, state.KeyByNumber(tableOutcome, from), state.KeyByNumber(tableOutcome, to+1), false, &a.err) {
		a.setErr(eachFinalOutcome(v, func(d Delivery) {
			if d.State == relay.Dead {
				found = append(found, deadDelivery{be64(k[1:]), d.Webhook})
			}
		}))
	}
	return found
}

// headers reads the events in [from, to] without their data, ascending.
func (a *applier) headers(from, to uint64) []*relay.Event {
	return slices.Collect(eventsBetween(a, from, to+1, &a.err))
}
