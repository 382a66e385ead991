package partitionstate

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// PendingSummary has the number of a webhook's pending deliveries, and when the event of the oldest was accepted (unix
// ms; 0: there is none).
type PendingSummary struct {
	Pending int64
	Since   int64
	// First is the sequence of that event; 0: the event was not found.
	First uint64
}

// Add adds Pending and Since of another partition.
func (p *PendingSummary) Add(other PendingSummary) {
	p.Pending += other.Pending
	p.Since = relay.Earliest(p.Since, other.Since)
}

// DueSince returns since when the oldest delivery has been due, or 0 if none is due now. Times are unix ms.
func (p *PendingSummary) DueSince(w *relay.Webhook, now int64) int64 {
	if p.Since == 0 || w.Delay() > 0 && w.DueAt(p.Since) > now {
		return 0
	}
	return w.DueAt(p.Since)
}

const (
	// maxOldestRows bounds the rows, and the events after the cursor, that are read to find the oldest delivery.
	maxOldestRows = 5000
	// oldestChunks is how many times as many OldestPending reads.
	oldestChunks = 4
	// oldestChunk is how many events after the cursor are read at a time.
	oldestChunk = 64
)

// SummarizePending summarizes a webhook's pending deliveries in a partition. If finding the oldest one takes too many
// reads, Since is too early: it is the time up to which none was found.
func SummarizePending(r state.Reader, webhook uint32) (w PendingSummary, err error) {
	status, err := LoadStatus(r)
	if err != nil {
		return w, err
	}
	err = eachStoredBucket(r, webhook, func(start int64, v []byte) error {
		n, err := countPending(v)
		if w.Pending += n; n > 0 && w.Since == 0 {
			w.Since = max(start, 1)
		}
		return err
	})
	if err == nil && w.Since > 0 {
		w.Since, w.First, err = oldestPendingSince(r, webhook, w.Since, status)
	}
	return w, err
}

// countPending returns how many deliveries of an encoded statistics bucket are pending.
func countPending(bucket []byte) (n int64, err error) {
	err = eachCounter(bucket, func(key []byte, count int64) {
		switch key[0] {
		case CountCreated:
			n += count
		case CountState:
			n -= count
		}
	})
	return n, err
}

// OldestPending returns when the first event with a pending delivery was accepted (unix ms; 0: there is none). The
// search begins at the event from. No event from there to next has a pending delivery, so the next search can begin at
// next. It must, if complete is false: then the search has ended early, because it took too many reads.
func OldestPending(r state.Reader, from uint64) (next uint64, at int64, complete bool, err error) {
	status, err := LoadStatus(r)
	from = max(from, 1)
	for chunk := 0; chunk < oldestChunks && err == nil; chunk++ {
		next, complete, err = firstPending(r, 0, from, status.Cursor)
		switch {
		case err != nil:
		case next == 0:
			return max(from, status.Sequence+1), 0, true, nil
		case complete || next <= from: // an event with very many failed deliveries counts as pending
			e, err := LoadHeader(r, next)
			if e == nil || err != nil {
				return from, 0, true, err
			}
			return next, e.AcceptedAt, true, nil
		}
		from = next
	}
	return from, 0, false, err
}

// firstPending returns the first event from a sequence on with a pending delivery, or 0. webhook 0 means any. complete
// is false if the search stopped at the returned event because it took too many reads.
func firstPending(r state.Reader, webhook uint32, from, cursor uint64) (sequence uint64, complete bool, err error) {
	sequence, complete, err = firstPendingRow(r, webhook, from, cursor+1)
	if err == nil && sequence == 0 {
		return firstPendingAfter(r, webhook, max(from-1, cursor))
	}
	return sequence, complete, err
}

// oldestPendingSince returns when the event of a webhook's first pending delivery was accepted, and its sequence.
// start is the start of the statistics bucket in which the event is known to be.
func oldestPendingSince(
	r state.Reader, webhook uint32, start int64, status Status,
) (at int64, sequence uint64, err error) {
	first, _, err := searchEventsByTime(r, start, status.Sequence+1)
	if err != nil {
		return 0, 0, err
	}
	position, err := positionOf(r, webhook, status.Cursor)
	if err != nil {
		return 0, 0, err
	}

	found, _, err := firstPending(r, webhook, first, position)
	switch {
	case err != nil:
		return 0, 0, err
	case found == 0:
		return max(start, status.Stamp), 0, nil // it has ended since it was counted
	}
	e, err := LoadHeader(r, found)
	if e == nil || err != nil {
		return start, 0, err
	}
	return max(start, e.AcceptedAt), found, nil
}

// firstPendingRow returns the first event in [from, to) with a pending delivery that has a row, or 0. complete is false
// if the search stopped at the returned event because it took too many reads.
func firstPendingRow(r state.Reader, webhook uint32, from, to uint64) (sequence uint64, complete bool, err error) {
	scanned := 0
	for k, p := range state.Rows(r, state.KeyByNumber(tableDelivery, from), state.KeyByNumber(tableDelivery, to), false, decodeDeliveryRow, &err) {
		scanned++
		other := webhook != 0 && be32(k[9:]) != webhook
		if scanned > maxOldestRows || !other && p.State != relay.Dead {
			return be64(k[1:]), scanned <= maxOldestRows, nil
		}
	}
	return 0, true, err
}

// firstPendingAfter is like firstPendingRow for the events after a sequence, whose pending deliveries may have no row.
func firstPendingAfter(r state.Reader, webhook uint32, after uint64) (sequence uint64, complete bool, err error) {
	for scanned := 0; ; {
		if webhook != 0 {
			next, ok, err := nextEventBlock(r, webhook, BlockOf(after+1))
			if !ok || err != nil {
				return 0, true, err
			}
			if next > after+1 {
				after = next - 1
			}
		}
		events, err := headersAfter(r, after, oldestChunk)
		if len(events) == 0 || err != nil {
			return 0, true, err
		}
		after = events[len(events)-1].Sequence
		scanned += len(events)
		if webhook != 0 {
			events = onlyTarget(events, webhook)
		}
		if len(events) > 0 {
			deliveries, err := deliveriesOf(r, events)
			if err != nil {
				return 0, false, err
			}
			for i := range events {
				if slices.ContainsFunc(deliveries[i], func(d Delivery) bool { return !d.State.Terminal() }) {
					return events[i].Sequence, true, nil
				}
			}
		}
		if scanned >= maxOldestRows {
			return after, false, nil
		}
	}
}

// nextEventBlock returns the first sequence of the next block, from a given one on, that has events of a webhook.
func nextEventBlock(r state.Reader, webhook uint32, block uint64) (first uint64, ok bool, err error) {
	x := indexTerm{indexWebhook, webhook, ""}
	k, _, err := state.FirstRow(r, x.key(block), x.key(1<<64-1), false)
	if err != nil || k == nil {
		return 0, false, err
	}
	first, _ = blockSpan(be64(k[len(k)-8:]))
	return first, true, nil
}

// onlyTarget returns the events that go to a webhook, without their other targets.
func onlyTarget(events []*relay.Event, webhook uint32) (found []*relay.Event) {
	for _, e := range events {
		if i, ok := e.TargetIndex(webhook); ok {
			found = append(found, &relay.Event{Sequence: e.Sequence, Targets: e.Targets[i : i+1]})
		}
	}
	return found
}
