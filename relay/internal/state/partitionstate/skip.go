package partitionstate

import (
	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// This file ends waiting deliveries without the dispatcher. It may be attempting them, or have outcomes for them on the
// way, so later outcomes of these events are checked: see stillWaits.

// waiting is a delivery that the dispatcher will attempt.
type waiting struct {
	event   *relay.Event
	webhook uint32
	row     DeliveryRow // zero if it has none
}

// waitingDelivery returns a delivery if it waits.
func (a *applier) waitingDelivery(key DeliveryKey) (_ waiting, ok bool) {
	e, err := loadHeaderFor(a, key.Sequence, key.Webhook)
	a.setErr(err)
	if e == nil || !e.HasTarget(key.Webhook) {
		return waiting{}, false
	}

	if row, ok := a.deliveryRow(key.Sequence, key.Webhook); ok {
		return waiting{e, key.Webhook, row}, row.Waits()
	}
	return waiting{event: e, webhook: key.Webhook}, a.lastEnd(key) == relay.Pending
}

// lastEnd returns the state of a delivery's last final outcome, or relay.Pending.
func (a *applier) lastEnd(key DeliveryKey) (last relay.State) {
	for _, v := range state.Scan(a, keyOutcome(key.Sequence, 0), keyOutcome(key.Sequence+1, 0), false, &a.err) {
		a.setErr(eachFinalOutcome(v, func(d Delivery) {
			if d.Webhook == key.Webhook {
				last = d.State
			}
		}))
	}
	return last
}

// stopWaiting deletes the rows of a delivery, and returns the outcome that tells the dispatcher.
func (a *applier) stopWaiting(w waiting, end relay.State) *relay.Outcome {
	o := &relay.Outcome{
		Sequence:  w.event.Sequence,
		Webhook:   w.webhook,
		State:     end,
		HadRow:    w.row.State != relay.Pending,
		WasFailed: w.row.AwaitsResend(),
	}
	if o.HadRow {
		a.deleteDeliveryRow(o.Sequence, o.Webhook)
	}

	if o.WasFailed {
		f, _ := a.failureAt(o.Webhook, w.row.Failure)
		a.countFailed(o.Webhook, f.Error, -1)
		a.countState(o.Sequence, o.Webhook, w.event.AcceptedAt, relay.Dead, w.event.Type, -1)
	} else {
		a.countResult(w.row.Job, end)
	}

	a.fsm.status.EndedThrough = max(a.fsm.status.EndedThrough, o.Sequence)
	a.result.Ended = append(a.result.Ended, DeliveryKey{o.Sequence, o.Webhook})
	a.result.Outcomes = append(a.result.Outcomes, o)
	return o
}

// recordEnd stores and counts a result of stopWaiting as the delivery's final outcome.
func (a *applier) recordEnd(w waiting, o *relay.Outcome, drop Drop, ends *finalOutcomes) {
	a.fsm.status.LastAttempt++
	a.countState(o.Sequence, o.Webhook, w.event.AcceptedAt, o.State, w.event.Type, 1)
	ends.add(a.fsm.status.LastAttempt, o, w.row.Attempts, drop)
}

// skip cancels a delivery in the name of a user, or with "" in nobody's. A failure leaves the list of failures.
func (a *applier) skip(w waiting, by string, ends *finalOutcomes) {
	o := a.stopWaiting(w, relay.Cancelled)
	if w.row.Failure != 0 {
		a.dropFailure(o.Sequence, o.Webhook, w.row.Failure)
	}

	var drop Drop
	if by != "" {
		drop = Drop{Cause: DropByUser, By: by}
	}
	a.recordEnd(w, o, drop, ends)
}

// stillWaits reports whether an outcome applies to a delivery that may have ended since the dispatcher took it. If the
// delivery has ended, its attempt is only logged. But a success always counts, because the receiver has the event.
func (a *applier) stillWaits(stamp int64, o *relay.Outcome) bool {
	key := DeliveryKey{o.Sequence, o.Webhook}
	if row, ok := a.deliveryRow(o.Sequence, o.Webhook); ok && row.Waits() {
		o.HadRow = true // it may have been resent after it ended
		return true
	}

	end := a.lastEnd(key)
	if end == relay.Pending {
		return true
	}

	switch e := a.header(o.Sequence); {
	case e == nil:
		return false
	case o.State == relay.Succeeded:
		if end == relay.Succeeded { // two leaders have made the attempt, or its outcome was proposed twice
			o.Response = nil
		}

		a.sendAgain(stamp, &Resend{Webhook: o.Webhook, AsAccepted: true}, e)
		o.HadRow = true
		return true
	case o.Attempt == 0:
		return false
	}

	a.scrubErased(o)
	if !o.State.Terminal() {
		o.NextAt = 0
	}
	a.fsm.status.LastAttempt++
	a.logAttempt(stamp, o, false)
	return false
}

// Withdraw takes back deliveries that a job has queued and that still wait. Each gets the state that it had before. One
// that the job has created is skipped, and one that awaited an automatic resend keeps waiting without the job.
type Withdraw struct {
	Stamp      int64
	Job        uint64
	By         string
	Deliveries []DeliveryKey
}

// Encode writes the command.
func (w *Withdraw) Encode() []byte {
	b := codec.AppendUints(state.StampedCommand(kindWithdraw, w.Stamp, 16+len(w.By)+8*len(w.Deliveries)), w.Job)
	return appendDeliveryKeys(codec.AppendBytes(b, w.By), w.Deliveries)
}

func readWithdraw(d *codec.Reader) *Withdraw {
	return &Withdraw{Stamp: d.Sint(), Job: d.Uint(), By: d.String(), Deliveries: readDeliveryKeys(d)}
}

func (a *applier) withdraw(c *Withdraw) {
	a.advance(c.Stamp)

	ends := finalOutcomes{}
	for _, key := range c.Deliveries {
		w, ok := a.waitingDelivery(key)
		if !ok || !w.row.waitsIn(c.Job) {
			continue
		}

		switch before := a.lastEnd(key); {
		case w.row.Before == FromAwaitingResend: // later events of its key must not pass it
			a.countResult(c.Job, relay.Cancelled)
			w.row.Job = 0
			a.set(keyDelivery(key.Sequence, key.Webhook), w.row.encode())
		case before == relay.Pending:
			a.skip(w, c.By, &ends)
		default:
			a.restore(w, before)
		}
	}
	a.writeFinalOutcomes(ends)
}

// restore returns a resent delivery to the state of its last final outcome.
func (a *applier) restore(w waiting, before relay.State) {
	o := a.stopWaiting(w, relay.Cancelled)
	a.countState(o.Sequence, o.Webhook, w.event.AcceptedAt, before, w.event.Type, 1)

	a.setFailure(o.Webhook, w.row.Failure, func(f *relay.Failure) {
		if before != relay.Dead {
			f.State = relay.Succeeded
			return
		}

		f.State = relay.Dead
		f.Dismissed = w.row.Before == FromDismissed
		if f.Open() {
			a.countFailed(o.Webhook, f.Error, 1)
		}

		row := DeliveryRow{
			State: relay.Dead, Attempts: f.Attempts, Dismissed: f.Dismissed,
			Failure: w.row.Failure, Accepted: w.row.Accepted,
		}
		a.set(keyDelivery(o.Sequence, o.Webhook), row.encode())
	})
}

func (d *DeliveryRow) waitsIn(job uint64) bool { return d.Job == job && d.State != relay.Dead }

// WaitingInJob returns at most limit of the waiting deliveries that a job has queued, from an event on.
func WaitingInJob(r state.Reader, job, from uint64, limit int) (found []DeliveryKey, err error) {
	results, err := LoadJobResults(r, job)
	if err != nil || results.Waiting == 0 {
		return nil, err
	}

	for k, row := range state.Rows(r, keyDelivery(from, 0), []byte{tableDelivery + 1}, false, decodeDeliveryRow, &err) {
		if row.waitsIn(job) {
			found = append(found, DeliveryKey{be64(k[1:]), be32(k[9:])})
		}
		if len(found) == min(limit, results.Waiting) {
			break
		}
	}
	return found, err
}
