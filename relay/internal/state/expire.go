package state

import (
	"cmp"
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
)

// hourRow has the sequence and the log index at which an hour begins. It translates a time into a position.
type hourRow struct{ sequence, number uint64 }

func (h hourRow) encode() []byte {
	return codec.AppendUints([]byte{0}, h.sequence, h.number)
}

func decodeHour(v []byte) (h hourRow, err error) {
	d := codec.NewRow(v)
	h.sequence, h.number = d.Uint(), d.Uint()
	return h, d.End()
}

const expiredError = "expired: held past the retention"

// expire never passes the cursor. All deliveries of the events up to the cursor have ended or have a row, and the rows
// decide which events stay.
func (ap *applier) expire(c *Expire) {
	stamp := ap.advance(c.Stamp)
	s := &ap.p.status
	floor := min(c.Floor, s.Cursor)
	if floor >= c.From {
		held, freed := ap.expireParked(stamp, c.From, floor, c.FailedBefore)
		for _, sequence := range freed {
			if sequence <= s.ExpiredThrough && !held[sequence] {
				ap.deleteEvents(sequence, sequence)
			}
		}
		if floor > s.ExpiredThrough && c.From <= s.ExpiredThrough+1 {
			ap.deleteUnheld(s.ExpiredThrough+1, floor, held)
			s.ExpiredThrough = floor
		}
	}
	ap.deleteRange([]byte{tableAttempt}, keyDay(tableAttempt, c.Day, 0))
	ap.deleteRange([]byte{tableStats}, keyDay(tableStats, c.Day, 0))
	ap.deleteRange([]byte{tableHour}, keyHour(c.Day*24))
	ap.dropEvidence(c.Evidence)
	// Evidence is the log index at which an hour begins, so it never divides the attempts of one feed row.
	ap.deleteRange([]byte{tableOrder}, keyByNumber(tableOrder, c.Evidence))
}

// dropEvidence deletes the details of attempts below a log index.
func (ap *applier) dropEvidence(below uint64) {
	if s := &ap.p.status; below > s.DetailsFrom {
		ap.deleteRange(keyByNumber(tableEvidence, s.DetailsFrom), keyByNumber(tableEvidence, below))
		s.DetailsFrom = below
	}
}

// expireParked turns the pending deliveries of a range of events into failures, and deletes old failures. held has the
// events that still have a failure. freed has the events that lost one.
func (ap *applier) expireParked(stamp int64, from, to uint64, failedBefore int64) (held map[uint64]bool, freed []uint64) {
	held = map[uint64]bool{}
	ends := finalOutcomes{}
	for _, r := range ap.parkedIn(from, to) {
		if r.State != relay.Dead {
			ap.unpark(r.sequence, r.webhook)
			ap.p.status.LastAttempt++
			e, err := LoadHeader(ap, r.sequence)
			ap.setErr(err)
			if e == nil {
				continue
			}
			o := &relay.Outcome{Sequence: r.sequence, Webhook: r.webhook, EventType: e.Type, AcceptedAt: r.Accepted, State: relay.Dead, Attempt: r.Attempts, Error: expiredError, StartedAt: stamp}
			if e.ErasedAt != 0 { // the dispatcher has not cancelled it yet
				o.State = relay.Cancelled
				ap.countState(r.webhook, r.Accepted, o.State, e.Type, 1)
				freed = append(freed, r.sequence)
			} else {
				ap.deadLetter(stamp, o, r.DeliveryRow)
				held[r.sequence] = true
			}
			ends.add(ap.p.status.LastAttempt, o, o.Attempt) // still has the state if the failure is deleted before the event
			ap.result.Outcomes = append(ap.result.Outcomes, o)
			continue
		}
		if f, ok := ap.failureAt(r.webhook, r.Failure); ok && f.FailedAt >= failedBefore {
			held[r.sequence] = true
			continue
		}
		ap.dropFailure(r.sequence, r.webhook, r.Failure)
		freed = append(freed, r.sequence)
	}
	ap.writeFinalOutcomes(ends)
	return held, freed
}

// parkedDelivery is a delivery that has a row.
type parkedDelivery struct {
	sequence uint64
	webhook  uint32
	DeliveryRow
}

// parkedIn returns the deliveries with a row of the events in [from, to].
func (ap *applier) parkedIn(from, to uint64) (found []parkedDelivery) {
	for k, p := range rows(ap, keyByNumber(tableParked, from), keyByNumber(tableParked, to+1), false, decodeDeliveryRow, &ap.err) {
		found = append(found, parkedDelivery{be64(k[1:]), be32(k[9:]), p})
	}
	return found
}

// failureAt reads a failure by its position in the webhook's dead-letter queue.
func (ap *applier) failureAt(webhook uint32, index uint64) (relay.Failure, bool) {
	f, ok, err := load(ap, keyByWebhook(tableDead, webhook, index), decodeFailure)
	ap.setErr(err)
	return f, ok
}

// dropFailure deletes a failure and the delivery's row.
func (ap *applier) dropFailure(sequence uint64, webhook uint32, index uint64) {
	if f, ok := ap.failureAt(webhook, index); ok {
		ap.delete(keyFailure(f.ID))
	}
	ap.delete(keyByWebhook(tableDead, webhook, index))
	if was, _, err := LoadParked(ap, sequence, webhook); was.State == relay.Dead { // it was not replayed
		ap.countFailed(webhook, -1)
	} else {
		ap.setErr(err)
	}
	ap.delete(keyParked(sequence, webhook))
	ap.result.Dropped++
}

// deleteUnheld deletes the events in [from, to], except the held ones.
func (ap *applier) deleteUnheld(from, to uint64, held map[uint64]bool) {
	start := from
	for sequence := from; sequence <= to; sequence++ {
		if held[sequence] {
			ap.deleteEvents(start, sequence-1)
			start = sequence + 1
		}
	}
	ap.deleteEvents(start, to)
}

// deleteEvents deletes the events in [from, to], with everything that belongs to them.
func (ap *applier) deleteEvents(from, to uint64) {
	if from > to {
		return
	}
	events := ap.headers(from, to)
	for _, e := range events {
		ap.delete(keyID(e.Store, e.OrderingKey, e.ID))
	}
	ap.deleteReplayedFailures(from, to, events)
	for _, table := range []byte{tableEvent, tableBody, tableOutcome, tableTrace} {
		ap.deleteRange(keyByNumber(table, from), keyByNumber(table, to+1))
	}
	ap.unindex(events)
}

// deleteReplayedFailures deletes the failures of events that were replayed successfully. Their deliveries have no row
// that leads to them.
func (ap *applier) deleteReplayedFailures(from, to uint64, events []*relay.Event) {
	for _, d := range ap.deadDeliveries(from, to) {
		i, ok := slices.BinarySearchFunc(events, d.sequence, func(e *relay.Event, s uint64) int { return cmp.Compare(e.Sequence, s) })
		if !ok {
			continue
		}
		e := events[i]
		id := keyFailure(relay.FailureID(e.Store, e.OrderingKey, e.ID, d.webhook))
		if v, ok := ap.get(id); ok && len(v) == 12 {
			ap.delete(id)
			ap.delete(keyByWebhook(tableDead, d.webhook, be64(v[4:])))
		}
	}
}

type deadDelivery struct {
	sequence uint64
	webhook  uint32
}

// deadDeliveries returns all deliveries of the events in [from, to] that have ever become a dead letter.
func (ap *applier) deadDeliveries(from, to uint64) (found []deadDelivery) {
	for k, v := range scan(ap, keyByNumber(tableOutcome, from), keyByNumber(tableOutcome, to+1), false, &ap.err) {
		ap.setErr(eachFinalOutcome(v, func(d Delivery) {
			if d.State == relay.Dead {
				found = append(found, deadDelivery{be64(k[1:]), d.Webhook})
			}
		}))
	}
	return found
}

// headers reads the events in [from, to] without their data, ascending.
func (ap *applier) headers(from, to uint64) []*relay.Event {
	return slices.Collect(eventsBetween(ap, from, to+1, &ap.err))
}

// evict deletes details of attempts, and the data of events whose deliveries have all ended. Ids, pending deliveries
// and failures stay.
func (ap *applier) evict(c *Evict) {
	ap.advance(c.Stamp)
	ap.dropEvidence(c.Evidence)
	s := &ap.p.status
	to := min(c.Bodies, s.Cursor)
	if to <= s.BodiesEvictedThrough {
		return
	}
	start := s.BodiesEvictedThrough + 1
	for _, r := range ap.parkedIn(start, to) {
		if r.sequence >= start {
			if r.sequence > start {
				ap.deleteRange(keyByNumber(tableBody, start), keyByNumber(tableBody, r.sequence))
			}
			start = r.sequence + 1
		}
	}
	if start <= to {
		ap.deleteRange(keyByNumber(tableBody, start), keyByNumber(tableBody, to+1))
	}
	s.BodiesEvictedThrough = to
}

// purgeWebhook deletes the failures, the failure streak and the recovery of a deleted webhook.
func (ap *applier) purgeWebhook(c *PurgeWebhook) {
	ap.advance(c.Stamp)
	ap.endStreak(c.Webhook)
	ap.delete(keyRecovery(c.Webhook))
	type failure struct{ index, sequence uint64 }
	var failures []failure
	for k, f := range rows(ap, keyByWebhook(tableDead, c.Webhook, 0), keyByWebhook(tableDead, c.Webhook, 1<<64-1), false, decodeFailure, &ap.err) {
		failures = append(failures, failure{be64(k[5:]), f.Sequence})
	}
	for _, f := range failures {
		p, ok, err := LoadParked(ap, f.sequence, c.Webhook)
		if ap.setErr(err); ok && p.State != relay.Dead {
			continue // it is being replayed; the dispatcher has to cancel it first
		}
		ap.dropFailure(f.sequence, c.Webhook, f.index)
		if f.sequence <= ap.p.status.ExpiredThrough && len(ap.parkedIn(f.sequence, f.sequence)) == 0 {
			ap.deleteEvents(f.sequence, f.sequence)
		}
	}
}
