package partitionstate

import (
	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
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

const expiredError = string(relay.AttemptExpired) + ": held past the retention"

// expire never passes the cursor. All deliveries of the events up to the cursor have ended or have a row, and the rows
// decide which events stay.
func (a *applier) expire(c *Expire) {
	stamp := a.advance(c.Stamp)
	s := &a.fsm.status
	floor := min(c.Floor, s.Cursor)
	if floor >= c.From {
		held, freed := a.expireDeliveryRows(stamp, c, floor)
		a.deleteFreed(freed, held, s.ExpiredThrough)
		if floor > s.ExpiredThrough && c.From <= s.ExpiredThrough+1 {
			a.deleteUnheld(s.ExpiredThrough+1, floor, held)
			s.ExpiredThrough = floor
		}
	}
	a.deleteExisting([]byte{tableAttempt}, keyDay(tableAttempt, c.Day, 0))
	a.deleteExisting([]byte{tableStats}, keyDay(tableStats, c.Day, 0))
	a.expireTotals(c.Day)
	a.deleteExisting([]byte{tableHour}, keyHour(c.Day*24))
	a.expireJobResults(c.Day)
	a.dropDetails(c.Details)
	// Details is the log index at which an hour begins, so it never divides the attempts of one feed row.
	a.deleteExisting([]byte{tableFeed}, state.KeyByNumber(tableFeed, c.Details))
}

// dropDetails deletes the details and proofs of attempts below a log index.
func (a *applier) dropDetails(below uint64) {
	if s := &a.fsm.status; below > s.DetailsFrom {
		a.deleteRange(state.KeyByNumber(tableDetails, s.DetailsFrom), state.KeyByNumber(tableDetails, below))
		a.dropProofs(s.DetailsFrom, below)
		s.DetailsFrom = below
	}
}

// expireDeliveryRows turns the pending deliveries of a range of events into failures, and deletes old failures. held
// has the events that still have a failure or a replay. freed has the events that lost one.
func (a *applier) expireDeliveryRows(stamp int64, c *Expire, to uint64) (held map[uint64]bool, freed []uint64) {
	held = map[uint64]bool{}
	ends := finalOutcomes{}
	for _, r := range a.deliveryRowsIn(c.From, to) {
		if r.State != relay.Dead {
			if c.ReplaysBefore != 0 && a.failedSince(&r, c.ReplaysBefore) {
				held[r.sequence] = true
				continue
			}
			if a.failPending(stamp, &r, expiredError, &ends) {
				held[r.sequence] = true
			} else {
				freed = append(freed, r.sequence)
			}
			continue
		}
		a.cancelResend(r.sequence, r.webhook)
		if a.failedSince(&r, c.FailedBefore) {
			held[r.sequence] = true
			continue
		}
		a.dropFailure(r.sequence, r.webhook, r.Failure)
		freed = append(freed, r.sequence)
	}
	a.writeFinalOutcomes(ends)
	return held, freed
}

// failedSince reports whether a delivery last became a failure at or after a time.
func (a *applier) failedSince(r *storedDelivery, at int64) bool {
	if r.Failure == 0 {
		return false
	}
	f, ok := a.failureAt(r.webhook, r.Failure)
	return ok && f.FailedAt >= at
}

// failPending ends a pending delivery that has a row with an error, and reports whether it became a failure. It is
// cancelled instead if its event was erased.
func (a *applier) failPending(stamp int64, r *storedDelivery, reason string, ends *finalOutcomes) bool {
	a.deleteDeliveryRow(r.sequence, r.webhook)
	a.fsm.status.LastAttempt++
	e := a.header(r.sequence)
	if e == nil {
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
	// The final outcome still has the state if the failure is deleted before the event.
	ends.add(a.fsm.status.LastAttempt, o, o.Attempt, Drop{})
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
	for k, p := range state.Rows(a, state.KeyByNumber(tableDelivery, from), state.KeyByNumber(tableDelivery, to+1), false, decodeDeliveryRow, &a.err) {
		found = append(found, storedDelivery{be64(k[1:]), be32(k[9:]), p})
	}
	return found
}

// failureAt reads a failure by its position in the webhook's dead-letter queue.
func (a *applier) failureAt(webhook uint32, index uint64) (relay.Failure, bool) {
	f, ok, err := state.Load(a, state.KeyByWebhook(tableDead, webhook, index), decodeFailure)
	a.setErr(err)
	return f, ok
}

// dropFailure deletes a failure and the delivery's row.
func (a *applier) dropFailure(sequence uint64, webhook uint32, index uint64) {
	a.cancelResend(sequence, webhook)
	f, ok := a.failureAt(webhook, index)
	if ok {
		a.delete(keyFailure(f.ID))
	}
	a.delete(state.KeyByWebhook(tableDead, webhook, index))
	if was, _ := a.deliveryRow(sequence, webhook); was.openFailure() {
		a.countFailed(webhook, f.Error, -1)
		a.result.Dropped++
	}
	a.delete(keyDelivery(sequence, webhook))
}

// purgeWebhook deletes the failures, the failure streak and the recovery of a deleted webhook.
func (a *applier) purgeWebhook(c *PurgeWebhook) {
	a.advance(c.Stamp)
	a.endStreak(c.Webhook)
	a.delete(keyRecovery(c.Webhook))
	type failure struct{ index, sequence uint64 }
	var failures []failure
	for k, f := range state.Rows(a, state.KeyByWebhook(tableDead, c.Webhook, 0), state.KeyByWebhook(tableDead, c.Webhook, 1<<64-1), false, decodeFailure, &a.err) {
		failures = append(failures, failure{be64(k[5:]), f.Sequence})
	}
	for _, f := range failures {
		p, ok := a.deliveryRow(f.sequence, c.Webhook)
		if ok && p.State != relay.Dead {
			continue // it is being replayed; the dispatcher has to cancel it first
		}
		a.dropFailure(f.sequence, c.Webhook, f.index)
		if f.sequence <= a.fsm.status.ExpiredThrough && len(a.deliveryRowsIn(f.sequence, f.sequence)) == 0 {
			a.deleteEvents(a.headers(f.sequence, f.sequence))
		}
	}
}
