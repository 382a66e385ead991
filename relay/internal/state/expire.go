package state

import (
	"cmp"
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
)

// hourRow has the sequence and the log index at which an hour begins. It translates a time into a position.
type hourRow struct{ sequence, logIndex uint64 }

func (h hourRow) encode() []byte {
	return codec.AppendUints([]byte{0}, h.sequence, h.logIndex)
}

func decodeHour(v []byte) (h hourRow, err error) {
	d := codec.NewRow(v)
	h.sequence, h.logIndex = d.Uint(), d.Uint()
	return h, d.End()
}

const expiredError = "expired: held past the retention"

// expire never passes the cursor. All deliveries of the events up to the cursor have ended or have a row, and the rows
// decide which events stay.
func (a *applier) expire(c *Expire) {
	stamp := a.advance(c.Stamp)
	s := &a.fsm.status
	floor := min(c.Floor, s.Cursor)
	if floor >= c.From {
		held, freed := a.expireDeliveryRows(stamp, c.From, floor, c.FailedBefore)
		for _, sequence := range freed {
			if sequence <= s.ExpiredThrough && !held[sequence] {
				a.deleteEvents(sequence, sequence)
			}
		}
		if floor > s.ExpiredThrough && c.From <= s.ExpiredThrough+1 {
			a.deleteUnheld(s.ExpiredThrough+1, floor, held)
			s.ExpiredThrough = floor
		}
	}
	a.deleteRange([]byte{tableAttempt}, keyDay(tableAttempt, c.Day, 0))
	a.deleteRange([]byte{tableStats}, keyDay(tableStats, c.Day, 0))
	a.expireTotals(c.Day)
	a.deleteRange([]byte{tableHour}, keyHour(c.Day*24))
	a.expireJobResults(c.Day)
	a.dropDetails(c.Details)
	// Details is the log index at which an hour begins, so it never divides the attempts of one feed row.
	a.deleteRange([]byte{tableFeed}, keyByNumber(tableFeed, c.Details))
}

// dropDetails deletes the details of attempts below a log index.
func (a *applier) dropDetails(below uint64) {
	if s := &a.fsm.status; below > s.DetailsFrom {
		a.deleteRange(keyByNumber(tableDetails, s.DetailsFrom), keyByNumber(tableDetails, below))
		s.DetailsFrom = below
	}
}

// expireDeliveryRows turns the pending deliveries of a range of events into failures, and deletes old failures. held
// has the events that still have a failure. freed has the events that lost one.
func (a *applier) expireDeliveryRows(stamp int64, from, to uint64, failedBefore int64) (held map[uint64]bool, freed []uint64) {
	held = map[uint64]bool{}
	ends := finalOutcomes{}
	for _, r := range a.deliveryRowsIn(from, to) {
		if r.State != relay.Dead {
			if a.failPending(stamp, &r, expiredError, &ends) {
				held[r.sequence] = true
			} else {
				freed = append(freed, r.sequence)
			}
			continue
		}
		if f, ok := a.failureAt(r.webhook, r.Failure); ok && f.FailedAt >= failedBefore {
			held[r.sequence] = true
			continue
		}
		a.dropFailure(r.sequence, r.webhook, r.Failure)
		freed = append(freed, r.sequence)
	}
	a.writeFinalOutcomes(ends)
	return held, freed
}

// failPending ends a pending delivery that has a row with an error, and reports whether it became a failure. It is
// cancelled instead if its event was erased.
func (a *applier) failPending(stamp int64, r *storedDelivery, reason string, ends *finalOutcomes) bool {
	a.deleteDeliveryRow(r.sequence, r.webhook)
	a.fsm.status.LastAttempt++
	e, err := LoadHeader(a, r.sequence)
	if a.setErr(err); e == nil {
		return false
	}
	o := &relay.Outcome{
		Sequence:   r.sequence,
		Webhook:    r.webhook,
		EventType:  e.Type,
		AcceptedAt: r.Accepted,
		State:      relay.Dead,
		HadRow:     true,
		Attempt:    r.Attempts,
		Error:      reason,
		StartedAt:  stamp,
	}
	if e.ErasedAt != 0 { // the dispatcher has not cancelled it yet
		o.State = relay.Cancelled
		a.countState(r.sequence, r.webhook, r.Accepted, o.State, e.Type, 1)
	} else {
		a.deadLetter(stamp, o, r.DeliveryRow)
	}
	a.countResult(r.Job, o.State)
	ends.add(a.fsm.status.LastAttempt, o, o.Attempt) // still has the state if the failure is deleted before the event
	a.result.Outcomes = append(a.result.Outcomes, o)
	return o.State == relay.Dead
}

// storedDelivery is a delivery that has a row.
type storedDelivery struct {
	sequence uint64
	webhook  uint32
	DeliveryRow
}

// deliveryRowsIn returns the deliveries with a row of the events in [from, to].
func (a *applier) deliveryRowsIn(from, to uint64) (found []storedDelivery) {
	for k, p := range rows(a, keyByNumber(tableDelivery, from), keyByNumber(tableDelivery, to+1), false, decodeDeliveryRow, &a.err) {
		found = append(found, storedDelivery{be64(k[1:]), be32(k[9:]), p})
	}
	return found
}

// failureAt reads a failure by its position in the webhook's dead-letter queue.
func (a *applier) failureAt(webhook uint32, index uint64) (relay.Failure, bool) {
	f, ok, err := load(a, keyByWebhook(tableDead, webhook, index), decodeFailure)
	a.setErr(err)
	return f, ok
}

// dropFailure deletes a failure and the delivery's row.
func (a *applier) dropFailure(sequence uint64, webhook uint32, index uint64) {
	if f, ok := a.failureAt(webhook, index); ok {
		a.delete(keyFailure(f.ID))
	}
	a.delete(keyByWebhook(tableDead, webhook, index))
	if was, _, err := LoadDeliveryRow(a, sequence, webhook); was.State == relay.Dead { // it was not replayed
		a.countFailed(webhook, -1)
		a.result.Dropped++
	} else {
		a.setErr(err)
	}
	a.delete(keyDelivery(sequence, webhook))
}

// deleteUnheld deletes the events in [from, to], except the held ones.
func (a *applier) deleteUnheld(from, to uint64, held map[uint64]bool) {
	start := from
	for sequence := from; sequence <= to; sequence++ {
		if held[sequence] {
			a.deleteEvents(start, sequence-1)
			start = sequence + 1
		}
	}
	a.deleteEvents(start, to)
}

// deleteEvents deletes the events in [from, to], with everything that belongs to them.
func (a *applier) deleteEvents(from, to uint64) {
	if from > to {
		return
	}
	events := a.headers(from, to)
	for _, e := range events {
		a.delete(keyID(e.Store, e.OrderingKey, e.ID))
	}
	a.deleteReplayedFailures(from, to, events)
	for _, table := range []byte{tableEvent, tableBody, tableOutcome, tableDetailsIndex} {
		a.deleteRange(keyByNumber(table, from), keyByNumber(table, to+1))
	}
	a.unindex(events)
}

// deleteReplayedFailures deletes the failures of events that were replayed successfully. Their deliveries have no row
// that leads to them.
func (a *applier) deleteReplayedFailures(from, to uint64, events []*relay.Event) {
	for _, d := range a.deadDeliveries(from, to) {
		i, ok := slices.BinarySearchFunc(events, d.sequence, func(e *relay.Event, s uint64) int { return cmp.Compare(e.Sequence, s) })
		if !ok {
			continue
		}
		e := events[i]
		id := keyFailure(relay.FailureID(e.Store, e.OrderingKey, e.ID, d.webhook))
		if v, ok := a.get(id); ok && len(v) == 12 {
			a.delete(id)
			a.delete(keyByWebhook(tableDead, d.webhook, be64(v[4:])))
		}
	}
}

type deadDelivery struct {
	sequence uint64
	webhook  uint32
}

// deadDeliveries returns all deliveries of the events in [from, to] that have ever become a dead letter.
func (a *applier) deadDeliveries(from, to uint64) (found []deadDelivery) {
	for k, v := range scan(a, keyByNumber(tableOutcome, from), keyByNumber(tableOutcome, to+1), false, &a.err) {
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

// evict deletes details of attempts, and the data of events whose deliveries have all ended. Ids, pending deliveries
// and failures stay.
func (a *applier) evict(c *Evict) {
	a.advance(c.Stamp)
	a.dropDetails(c.Details)
	s := &a.fsm.status
	to := min(c.Bodies, s.Cursor)
	if to <= s.BodiesEvictedThrough {
		return
	}
	start := s.BodiesEvictedThrough + 1
	for _, r := range a.deliveryRowsIn(start, to) {
		if r.sequence >= start {
			if r.sequence > start {
				a.deleteRange(keyByNumber(tableBody, start), keyByNumber(tableBody, r.sequence))
			}
			start = r.sequence + 1
		}
	}
	if start <= to {
		a.deleteRange(keyByNumber(tableBody, start), keyByNumber(tableBody, to+1))
	}
	s.BodiesEvictedThrough = to
}

// purgeWebhook deletes the failures, the failure streak and the recovery of a deleted webhook.
func (a *applier) purgeWebhook(c *PurgeWebhook) {
	a.advance(c.Stamp)
	a.endStreak(c.Webhook)
	a.delete(keyRecovery(c.Webhook))
	type failure struct{ index, sequence uint64 }
	var failures []failure
	for k, f := range rows(a, keyByWebhook(tableDead, c.Webhook, 0), keyByWebhook(tableDead, c.Webhook, 1<<64-1), false, decodeFailure, &a.err) {
		failures = append(failures, failure{be64(k[5:]), f.Sequence})
	}
	for _, f := range failures {
		p, ok, err := LoadDeliveryRow(a, f.sequence, c.Webhook)
		if a.setErr(err); ok && p.State != relay.Dead {
			continue // it is being replayed; the dispatcher has to cancel it first
		}
		a.dropFailure(f.sequence, c.Webhook, f.index)
		if f.sequence <= a.fsm.status.ExpiredThrough && len(a.deliveryRowsIn(f.sequence, f.sequence)) == 0 {
			a.deleteEvents(f.sequence, f.sequence)
		}
	}
}
