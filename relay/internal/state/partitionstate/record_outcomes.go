package partitionstate

import (
	"encoding/binary"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// recordOutcomes records delivery outcomes. The outcome of a delivery without a row counts only if its event is after
// the cursor, that of a delivery with a row only if the row still exists. Deliveries that ended in the meantime, by
// expiry for example, stay as they are.
func (a *applier) recordOutcomes(c *RecordOutcomes) {
	stamp := a.advance(c.Stamp)
	if c.Term != a.term {
		return
	}
	ends, systemEvents := finalOutcomes{}, c.SystemEvents
	a.firstAttempt, a.lastEvent = a.fsm.status.LastAttempt+1, a.fsm.status.Sequence
	a.dropCauses = c.DropCauses
	if c.InRuns {
		a.runs = map[uint32]*attemptRun{}
	}
	for i, o := range c.Outcomes {
		effective := a.recordOutcome(stamp, o, &ends)
		for ; len(systemEvents) > 0 && systemEvents[0].Outcome == i; systemEvents = systemEvents[1:] {
			if effective && (o.Fails() && !o.WasFailed || systemEvents[0].Event.Type != deliveryDead) {
				a.acceptOne(stamp, &systemEvents[0].NewEvent)
			}
		}
		if effective && o.Response != nil {
			a.acceptOne(stamp, &NewEvent{Event: o.Response}) // without a digest, no published event is its duplicate
		}
	}
	for webhook, run := range a.runs {
		a.endRun(dayOf(stamp), webhook, run)
	}
	a.writeFeedRow(stamp)
	a.writeFinalOutcomes(ends)
	a.writeProofs(ends)
	a.fsm.status.Cursor = max(a.fsm.status.Cursor, min(c.Cursor, a.fsm.status.Sequence))
}

// finalOutcomes collects the final outcomes of a raft entry by event. So an event with many targets needs one row per
// entry, not one per delivery.
type finalOutcomes []eventOutcomes

type eventOutcomes struct {
	sequence, logIndex uint64
	value              []byte
}

func (f *finalOutcomes) add(logIndex uint64, o *relay.Outcome, attempts int, drop Drop) {
	i := len(*f) - 1
	for ; i >= 0 && (*f)[i].sequence != o.Sequence; i-- {
		if i < len(*f)-64 { // another row is cheaper than a longer search
			i = -1
			break
		}
	}
	if i < 0 {
		*f = append(*f, eventOutcomes{o.Sequence, logIndex, append(make([]byte, 0, 64), 0)})
		i = len(*f) - 1
	}

	b := binary.AppendUvarint((*f)[i].value, uint64(o.Webhook))
	stateAndCause := byte(o.State) | byte(drop.Cause)<<dropCauseShift
	if o.Response != nil {
		stateAndCause |= finalHasResponse
	}

	b = append(b, stateAndCause)
	b = codec.AppendUints(b, uint64(attempts), uint64(o.StatusCode))
	if drop.Cause == DropAfterError {
		b = binary.AppendVarint(b, drop.At)
	}
	if drop.Cause == DropByUser {
		b = codec.AppendBytes(b, drop.By)
	}
	if o.State == relay.Superseded {
		b = codec.AppendBytes(b, o.SupersededBy)
	}
	if o.Response != nil {
		b = codec.AppendBytes(b, o.Response.ID)
	}
	(*f)[i].value = b
}

// deliveryDead is the type of a dead letter's system event. It is not accepted if scrubErased has changed the outcome
// to cancelled.
const deliveryDead = "delivery.dead"

func (a *applier) writeFinalOutcomes(ends finalOutcomes) {
	for _, e := range ends {
		a.set(keyOutcome(e.sequence, e.logIndex), e.value)
	}
}

// recordOutcome records one outcome and reports whether it took effect.
func (a *applier) recordOutcome(stamp int64, o *relay.Outcome, ends *finalOutcomes) bool {
	mayHaveEnded := !o.Test && o.Sequence <= a.fsm.status.EndedThrough
	if mayHaveEnded && !a.stillWaits(stamp, o) {
		return false
	}

	var was DeliveryRow
	switch {
	case o.Test:
	case o.HadRow:
		var ok bool
		if was, ok = a.deleteDeliveryRow(o.Sequence, o.Webhook); !ok {
			return false
		}
	case o.Sequence <= a.fsm.status.Cursor:
		return false
	}
	if was.AwaitsResend() {
		a.beginResendOutcome(stamp, o, was)
	}
	a.scrubErased(o)
	a.fsm.status.LastAttempt++
	replay := was.Failure != 0
	a.logAttempt(stamp, o, replay)
	a.updateStreak(stamp, o)
	if o.Test {
		a.result.Outcomes = append(a.result.Outcomes, o)
		return true
	}
	attempts := o.Attempt // without a failed probe, which uses up no attempt
	if o.UncountedForDelivery {
		attempts--
	}
	job := was.Job
	if o.WasFailed {
		job = 0 // it has counted the failure
	}

	switch {
	case o.Fails():
		a.deadLetter(stamp, o, was)
		a.countResult(job, relay.Dead)
		if o.Attempt > 0 || !o.WasFailed {
			listed := *o
			listed.State = relay.Dead
			ends.add(a.fsm.status.LastAttempt, &listed, max(o.Attempt, was.Attempts), Drop{})
		}
	case !o.State.Terminal():
		p := DeliveryRow{
			State:         o.State,
			Attempts:      max(attempts, was.Attempts),
			Due:           o.NextAt,
			Failure:       was.Failure,
			Accepted:      o.AcceptedAt,
			Revision:      was.Revision,
			OrderingGroup: was.OrderingGroup,
			Job:           was.Job,
			Before:        was.Before,
		}
		if !o.HadRow {
			p.OrderingGroup = o.OrderingGroup
		}
		a.writeDeliveryRow(o.Sequence, o.Webhook, p)
	default:
		if replay {
			a.setFailure(o.Webhook, was.Failure, func(f *relay.Failure) { f.State = relay.Succeeded })
		}
		a.countState(o.Sequence, o.Webhook, o.AcceptedAt, o.State, o.EventType, 1)
		a.countResult(job, o.State)
		if o.NewestState {
			a.noteNewestState(o)
		}
		ends.add(a.fsm.status.LastAttempt, o, max(o.Attempt, was.Attempts), a.dropOf(stamp, o))
	}
	a.result.Outcomes = append(a.result.Outcomes, o)
	return true
}

// logAttempt writes the log row of an attempt and its details, and counts it in the statistics.
func (a *applier) logAttempt(stamp int64, o *relay.Outcome, replay bool) {
	if o.Attempt == 0 && !o.Test {
		return
	}
	logIndex := a.fsm.status.LastAttempt
	a.noteAttempt(o.Webhook)
	a.writeAttempt(dayOf(stamp), o, replay)
	if o.Details != nil {
		a.set(state.KeyByNumber(tableDetails, logIndex), o.Details)
	}
	if o.Test {
		return
	}
	a.noteProof(o)
	if o.Details != nil {
		a.set(keyDetailsIndex(o.Sequence, logIndex), encodeDetailsIndex(o.Webhook))
	}
	if o.State == relay.Filtered {
		return // no request was sent; counting it would make the receiver look faster
	}
	tenant := a.tenantOf(o.Sequence, o.Webhook)
	count := func(c Counter, n int64) {
		a.count(o.Webhook, stamp, c, n)
		a.countTotal(tenant, stamp, c, n)
	}
	count(Counter{Kind: CountAttempts}, 1)
	count(Counter{Kind: CountDuration}, o.DurationUS)
	count(Counter{Kind: CountCode, Arg: uint32(o.StatusCode)}, 1)
	count(Counter{Kind: CountLatency, Arg: latencyBucket(o.DurationUS)}, 1)
	switch {
	case !o.Judged:
	case o.Error == "" && !is2xx(o.StatusCode):
		count(Counter{Kind: CountOverruled}, 1)
	case o.Error != "" && is2xx(o.StatusCode):
		count(Counter{Kind: CountOverruled}, -1)
	}
}

// writeDeliveryRow writes the row of a delivery that will be attempted, and its timer or backlog entry.
func (a *applier) writeDeliveryRow(sequence uint64, webhook uint32, p DeliveryRow) {
	a.set(keyDelivery(sequence, webhook), p.encode())
	if p.OrderingGroup != 0 {
		a.set(keyOrderingGroup(webhook, p.OrderingGroup, sequence), nil)
	}
	if p.State == relay.Backlog {
		a.set(state.KeyByWebhook(tableBacklog, webhook, sequence), (&BacklogEntry{Attempts: p.Attempts, Revision: p.Revision, OrderingGroup: p.OrderingGroup}).encode())
		return
	}
	a.set(keyTimer(p.Due, sequence, webhook), nil)
	a.result.Timers = append(a.result.Timers, RetryTimer{p.Due, sequence, webhook})
}

// deleteDeliveryRow deletes the rows of a delivery that will be attempted. ok is false if it had none, or if it is a
// final failure.
func (a *applier) deleteDeliveryRow(sequence uint64, webhook uint32) (DeliveryRow, bool) {
	p, ok := a.deliveryRow(sequence, webhook)
	if !ok || !p.Waits() {
		return p, false
	}
	a.delete(keyDelivery(sequence, webhook))
	if p.OrderingGroup != 0 {
		a.delete(keyOrderingGroup(webhook, p.OrderingGroup, sequence))
	}
	if p.State == relay.Backlog {
		a.delete(state.KeyByWebhook(tableBacklog, webhook, sequence))
	} else {
		a.delete(keyTimer(p.Due, sequence, webhook))
	}
	return p, true
}

// deadLetter puts a delivery into the dead-letter queue. A delivery that was replayed gets its old position there.
func (a *applier) deadLetter(stamp int64, o *relay.Outcome, was DeliveryRow) {
	queueIndex := was.Failure
	if queueIndex == 0 {
		queueIndex = a.fsm.status.LastAttempt
		e := a.header(o.Sequence)
		if e == nil {
			return
		}
		f := relay.Failure{
			ID:        relay.FailureID(e.Tenant, e.OrderingKey, e.ID, o.Webhook),
			Sequence:  o.Sequence,
			EventID:   e.ID,
			EventType: e.Type,
			CreatedAt: e.CreatedAt,
			Outage:    o.Outage,
		}
		a.set(state.KeyByWebhook(tableDead, o.Webhook, queueIndex), encodeFailure(&f))
		a.set(keyFailure(f.ID), binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(nil, o.Webhook), queueIndex))
		if o.Outage {
			a.expectRecovery(stamp, o.Webhook)
		}
	}
	a.setFailure(o.Webhook, queueIndex, func(f *relay.Failure) {
		f.State = relay.Dead
		if !o.WasFailed {
			f.FailedAt = stamp
		}
		if o.WasFailed || o.AwaitsResend {
			f.Outage = o.AwaitsResend
		}
		if o.Attempt > 0 || f.Error == "" {
			f.Attempts, f.StatusCode, f.Error = o.Attempt, o.StatusCode, o.Error
		}
		a.countFailed(o.Webhook, f.Error, 1)
	})
	dead := DeliveryRow{State: relay.Dead, Attempts: o.Attempt, Failure: queueIndex, Accepted: o.AcceptedAt, Job: was.Job}
	if o.WasFailed {
		dead.Attempts = max(o.Attempt, was.Attempts)
	}
	if o.AwaitsResend {
		a.awaitResend(o, dead, was)
	} else {
		a.set(keyDelivery(o.Sequence, o.Webhook), dead.encode())
	}
	a.countState(o.Sequence, o.Webhook, o.AcceptedAt, relay.Dead, o.EventType, 1)
}

// setFailure changes a stored failure.
func (a *applier) setFailure(webhook uint32, queueIndex uint64, change func(*relay.Failure)) {
	if f, ok := a.failureAt(webhook, queueIndex); ok {
		change(&f)
		a.set(state.KeyByWebhook(tableDead, webhook, queueIndex), encodeFailure(&f))
	}
}

// replay queues failures for delivery, due immediately. It skips those that do not exist or are already being replayed.
func (a *applier) replay(c *Replay) {
	stamp := a.advance(c.Stamp)
	a.inOrder = c.InOrder
	for _, id := range c.Failures {
		f, err := LoadFailure(a, c.Webhook, id)
		a.setErr(err)
		switch {
		case f == nil:
		case f.State == relay.Dead:
			a.requeueFailure(stamp, c.Webhook, c.Revision, f.QueueIndex, f)
		case f.ResentAutomatically():
			a.repeatResend(stamp, c.Webhook, c.Revision, f.Sequence)
		}
	}
}

// requeueFailure queues one failure for delivery, due immediately.
func (a *applier) requeueFailure(stamp int64, webhook, revision uint32, queueIndex uint64, f *relay.Failure) {
	was, ok := a.deliveryRow(f.Sequence, webhook)
	if !ok {
		return
	}
	e := a.header(f.Sequence)
	if e == nil {
		return
	}
	group := a.takeOverResend(e, webhook)
	markReplaying(f)
	a.set(state.KeyByWebhook(tableDead, webhook, queueIndex), encodeFailure(f))
	a.queueAgain(f.Sequence, webhook, DeliveryRow{
		State:         relay.Replaying,
		Due:           stamp,
		Failure:       queueIndex,
		Accepted:      was.Accepted,
		Revision:      revision,
		OrderingGroup: group,
		Job:           a.job,
		Before:        a.resentFrom(was),
	})
	a.countState(f.Sequence, webhook, was.Accepted, relay.Dead, f.EventType, -1)
	if was.openFailure() {
		a.countFailed(webhook, f.Error, -1)
	}
}
