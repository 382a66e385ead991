package state

import (
	"encoding/binary"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
)

// recordOutcomes records delivery outcomes. The outcome of a delivery without a row counts only if its event is after
// the cursor, that of a delivery with a row only if the row still exists. Deliveries that ended in the meantime, by
// expiry for example, stay as they are.
func (t *applier) recordOutcomes(term uint64, c *RecordOutcomes) {
	stamp := t.advance(c.Stamp)
	if c.Term != term {
		return
	}
	ends, notices := finalOutcomes{}, c.Notices
	t.firstAttempt, t.lastEvent = t.p.status.LastAttempt+1, t.p.status.Sequence
	if c.InRuns {
		t.runs = map[uint32]*attemptRun{}
	}
	for i, o := range c.Outcomes {
		effective := t.recordOutcome(stamp, o, &ends)
		for ; len(notices) > 0 && notices[0].Outcome == i; notices = notices[1:] {
			if effective && (o.State == relay.Dead || notices[0].Event.Type != deathNotice) {
				t.acceptOne(stamp, &notices[0].NewEvent)
			}
		}
	}
	for webhook, run := range t.runs {
		t.endRun(dayOf(stamp), webhook, run)
	}
	t.writeFeedRow(stamp)
	t.writeFinalOutcomes(ends)
	t.p.status.Cursor = max(t.p.status.Cursor, min(c.Cursor, t.p.status.Sequence))
}

// finalOutcomes collects the final outcomes of a raft entry by event. So an event with many targets needs one row per
// entry, not one per delivery.
type finalOutcomes []eventOutcomes

type eventOutcomes struct {
	sequence, logIndex uint64
	value              []byte
}

func (e *finalOutcomes) add(logIndex uint64, o *relay.Outcome, attempts int) {
	i := len(*e) - 1
	for ; i >= 0 && (*e)[i].sequence != o.Sequence; i-- {
		if i < len(*e)-64 { // another row is cheaper than a longer search
			i = -1
			break
		}
	}
	if i < 0 {
		*e = append(*e, eventOutcomes{o.Sequence, logIndex, append(make([]byte, 0, 64), 0)})
		i = len(*e) - 1
	}
	b := append(binary.AppendUvarint((*e)[i].value, uint64(o.Webhook)), byte(o.State))
	(*e)[i].value = codec.AppendUints(b, uint64(attempts), uint64(o.StatusCode))
}

// deathNotice is the system event of a dead letter. It is not accepted if scrubErased has changed the outcome to
// cancelled.
const deathNotice = "delivery.dead"

func (t *applier) writeFinalOutcomes(ends finalOutcomes) {
	for _, e := range ends {
		t.set(keyOutcome(e.sequence, e.logIndex), e.value)
	}
}

// recordOutcome records one outcome and reports whether it took effect.
func (t *applier) recordOutcome(stamp int64, o *relay.Outcome, ends *finalOutcomes) bool {
	var was DeliveryRow
	switch {
	case o.Test:
	case o.HadRow:
		var ok bool
		if was, ok = t.unpark(o.Sequence, o.Webhook); !ok {
			return false
		}
	case o.Sequence <= t.p.status.Cursor:
		return false
	}
	t.scrubErased(o)
	t.p.status.LastAttempt++
	replay := was.Failure != 0
	t.logAttempt(stamp, o, replay)
	t.updateStreak(stamp, o)
	if o.Test {
		t.result.Outcomes = append(t.result.Outcomes, o)
		return true
	}
	attempts := o.Attempt // without a failed probe, which uses up no attempt
	if o.Probe {
		attempts--
	}
	switch o.State {
	case relay.Retrying, relay.Backlog, relay.Replaying:
		p := DeliveryRow{State: o.State, Attempts: max(attempts, was.Attempts), Due: o.NextAt, Failure: was.Failure, Accepted: o.AcceptedAt, Revision: was.Revision, Line: was.Line}
		if !o.HadRow {
			p.Line = o.OrderingGroup
		}
		t.park(o.Sequence, o.Webhook, p)
	case relay.Dead:
		t.deadLetter(stamp, o, was)
		ends.add(t.p.status.LastAttempt, o, max(o.Attempt, was.Attempts))
	default:
		if replay {
			t.setFailure(o.Webhook, was.Failure, func(f *relay.Failure) { f.State = relay.Succeeded })
		}
		t.countState(o.Webhook, o.AcceptedAt, o.State, o.EventType, 1)
		ends.add(t.p.status.LastAttempt, o, max(o.Attempt, was.Attempts))
	}
	t.result.Outcomes = append(t.result.Outcomes, o)
	return true
}

// logAttempt writes the log row of an attempt and its details, and counts it in the statistics.
func (t *applier) logAttempt(stamp int64, o *relay.Outcome, replay bool) {
	if o.Attempt == 0 && !o.Test {
		return
	}
	logIndex := t.p.status.LastAttempt
	t.noteAttempt(o.Webhook)
	t.writeAttempt(dayOf(stamp), o, replay)
	if o.Evidence != nil {
		t.set(keyByNumber(tableEvidence, logIndex), o.Evidence)
	}
	if o.Test {
		return
	}
	if o.Evidence != nil {
		t.set(keyTrace(o.Sequence, logIndex), encodeTrace(o.Webhook))
	}
	if o.State == relay.Filtered {
		return // no request was sent; counting it would make the receiver look faster
	}
	t.count(o.Webhook, stamp, Counter{Kind: CountAttempts}, 1)
	t.count(o.Webhook, stamp, Counter{Kind: CountDuration}, o.DurationUS)
	t.count(o.Webhook, stamp, Counter{Kind: CountCode, Arg: uint32(o.StatusCode)}, 1)
	t.count(o.Webhook, stamp, Counter{Kind: CountLatency, Arg: latencyBucket(o.DurationUS)}, 1)
}

// park writes the row of a pending delivery, and its timer or backlog entry.
func (t *applier) park(sequence uint64, webhook uint32, p DeliveryRow) {
	t.set(keyParked(sequence, webhook), p.encode())
	if p.Line != 0 {
		t.set(keyOrderingGroup(webhook, p.Line, sequence), nil)
	}
	if p.State == relay.Backlog {
		t.set(keyByWebhook(tableBacklog, webhook, sequence), (&BacklogEntry{Attempts: p.Attempts, Revision: p.Revision, Line: p.Line}).encode())
		return
	}
	t.set(keyTimer(p.Due, sequence, webhook), nil)
	t.result.Timers = append(t.result.Timers, RetryTimer{p.Due, sequence, webhook})
}

// unpark deletes the rows of a pending delivery. ok is false if it had none, or if it is a dead letter.
func (t *applier) unpark(sequence uint64, webhook uint32) (DeliveryRow, bool) {
	p, ok, err := LoadParked(t, sequence, webhook)
	t.setErr(err)
	if !ok || p.State == relay.Dead {
		return p, false
	}
	t.delete(keyParked(sequence, webhook))
	if p.Line != 0 {
		t.delete(keyOrderingGroup(webhook, p.Line, sequence))
	}
	if p.State == relay.Backlog {
		t.delete(keyByWebhook(tableBacklog, webhook, sequence))
	} else {
		t.delete(keyTimer(p.Due, sequence, webhook))
	}
	return p, true
}

// deadLetter puts a delivery into the dead-letter queue. A delivery that was replayed gets its old position there.
func (t *applier) deadLetter(stamp int64, o *relay.Outcome, was DeliveryRow) {
	queueIndex := was.Failure
	if queueIndex == 0 {
		queueIndex = t.p.status.LastAttempt
		e, err := LoadHeader(t, o.Sequence)
		t.setErr(err)
		if e == nil {
			return
		}
		f := relay.Failure{ID: relay.FailureID(e.Store, e.OrderingKey, e.ID, o.Webhook), Sequence: o.Sequence, EventID: e.ID, EventType: e.Type, CreatedAt: e.CreatedAt, Outage: o.Outage}
		t.set(keyByWebhook(tableDead, o.Webhook, queueIndex), encodeFailure(&f))
		t.set(keyFailure(f.ID), binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(nil, o.Webhook), queueIndex))
		if o.Outage {
			t.expectRecovery(stamp, o.Webhook)
		}
	}
	t.setFailure(o.Webhook, queueIndex, func(f *relay.Failure) {
		f.State, f.FailedAt = relay.Dead, stamp
		if o.Attempt > 0 || f.Error == "" {
			f.Attempts, f.StatusCode, f.Error = o.Attempt, o.StatusCode, o.Error
		}
	})
	dead := DeliveryRow{State: relay.Dead, Attempts: o.Attempt, Failure: queueIndex, Accepted: o.AcceptedAt}
	t.set(keyParked(o.Sequence, o.Webhook), dead.encode())
	t.countFailed(o.Webhook, 1)
	t.countState(o.Webhook, o.AcceptedAt, relay.Dead, o.EventType, 1)
}

// setFailure changes a stored failure.
func (t *applier) setFailure(webhook uint32, queueIndex uint64, change func(*relay.Failure)) {
	if f, ok := t.failureAt(webhook, queueIndex); ok {
		change(&f)
		t.set(keyByWebhook(tableDead, webhook, queueIndex), encodeFailure(&f))
	}
}

// replay queues failures for delivery, due immediately. It skips those that do not exist or are already being replayed.
func (t *applier) replay(c *Replay) {
	stamp := t.advance(c.Stamp)
	for _, id := range c.Failures {
		f, err := LoadFailure(t, c.Webhook, id)
		t.setErr(err)
		if f != nil && f.State == relay.Dead {
			t.requeueFailure(stamp, c.Webhook, c.Revision, f.QueueIndex, f)
		}
	}
}

// requeueFailure queues one failure for delivery, due immediately.
func (t *applier) requeueFailure(stamp int64, webhook, revision uint32, queueIndex uint64, f *relay.Failure) {
	was, ok, err := LoadParked(t, f.Sequence, webhook)
	if t.setErr(err); !ok {
		return
	}
	e, err := LoadHeader(t, f.Sequence)
	t.setErr(err)
	if e == nil {
		return
	}
	f.State, f.Outage = relay.Replaying, false
	t.set(keyByWebhook(tableDead, webhook, queueIndex), encodeFailure(f))
	t.park(f.Sequence, webhook, DeliveryRow{State: relay.Replaying, Due: stamp, Failure: queueIndex, Accepted: was.Accepted, Revision: revision, Line: relay.OrderingGroup(e.OrderingKey, true)})
	t.countState(webhook, was.Accepted, relay.Dead, f.EventType, -1)
	t.countFailed(webhook, -1)
	t.result.countReplayed(f.Sequence)
}
