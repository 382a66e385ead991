package state

import (
	"encoding/binary"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
)

// recordOutcomes records delivery outcomes. The outcome of a delivery without a row counts only if its event is after
// the cursor, that of a delivery with a row only if the row still exists. Deliveries that ended in the meantime, by
// expiry for example, stay as they are.
func (ap *applier) recordOutcomes(term uint64, c *RecordOutcomes) {
	stamp := ap.advance(c.Stamp)
	if c.Term != term {
		return
	}
	ends, notices := finalOutcomes{}, c.Notices
	ap.firstAttempt, ap.lastEvent = ap.p.status.LastAttempt+1, ap.p.status.Sequence
	if c.InRuns {
		ap.runs = map[uint32]*attemptRun{}
	}
	for i, o := range c.Outcomes {
		effective := ap.recordOutcome(stamp, o, &ends)
		for ; len(notices) > 0 && notices[0].Outcome == i; notices = notices[1:] {
			if effective && (o.State == relay.Dead || notices[0].Event.Type != deathNotice) {
				ap.acceptOne(stamp, &notices[0].NewEvent)
			}
		}
	}
	for webhook, run := range ap.runs {
		ap.endRun(dayOf(stamp), webhook, run)
	}
	ap.writeFeedRow(stamp)
	ap.writeFinalOutcomes(ends)
	ap.p.status.Cursor = max(ap.p.status.Cursor, min(c.Cursor, ap.p.status.Sequence))
}

// finalOutcomes collects the final outcomes of a raft entry by event. So an event with many targets needs one row per
// entry, not one per delivery.
type finalOutcomes []eventOutcomes

type eventOutcomes struct {
	sequence, logIndex uint64
	value              []byte
}

func (f *finalOutcomes) add(logIndex uint64, o *relay.Outcome, attempts int) {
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
	b := append(binary.AppendUvarint((*f)[i].value, uint64(o.Webhook)), byte(o.State))
	(*f)[i].value = codec.AppendUints(b, uint64(attempts), uint64(o.StatusCode))
}

// deathNotice is the system event of a dead letter. It is not accepted if scrubErased has changed the outcome to
// cancelled.
const deathNotice = "delivery.dead"

func (ap *applier) writeFinalOutcomes(ends finalOutcomes) {
	for _, e := range ends {
		ap.set(keyOutcome(e.sequence, e.logIndex), e.value)
	}
}

// recordOutcome records one outcome and reports whether it took effect.
func (ap *applier) recordOutcome(stamp int64, o *relay.Outcome, ends *finalOutcomes) bool {
	var was DeliveryRow
	switch {
	case o.Test:
	case o.HadRow:
		var ok bool
		if was, ok = ap.unpark(o.Sequence, o.Webhook); !ok {
			return false
		}
	case o.Sequence <= ap.p.status.Cursor:
		return false
	}
	ap.scrubErased(o)
	ap.p.status.LastAttempt++
	replay := was.Failure != 0
	ap.logAttempt(stamp, o, replay)
	ap.updateStreak(stamp, o)
	if o.Test {
		ap.result.Outcomes = append(ap.result.Outcomes, o)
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
		ap.park(o.Sequence, o.Webhook, p)
	case relay.Dead:
		ap.deadLetter(stamp, o, was)
		ends.add(ap.p.status.LastAttempt, o, max(o.Attempt, was.Attempts))
	default:
		if replay {
			ap.setFailure(o.Webhook, was.Failure, func(f *relay.Failure) { f.State = relay.Succeeded })
		}
		ap.countState(o.Webhook, o.AcceptedAt, o.State, o.EventType, 1)
		ends.add(ap.p.status.LastAttempt, o, max(o.Attempt, was.Attempts))
	}
	ap.result.Outcomes = append(ap.result.Outcomes, o)
	return true
}

// logAttempt writes the log row of an attempt and its details, and counts it in the statistics.
func (ap *applier) logAttempt(stamp int64, o *relay.Outcome, replay bool) {
	if o.Attempt == 0 && !o.Test {
		return
	}
	logIndex := ap.p.status.LastAttempt
	ap.noteAttempt(o.Webhook)
	ap.writeAttempt(dayOf(stamp), o, replay)
	if o.Evidence != nil {
		ap.set(keyByNumber(tableEvidence, logIndex), o.Evidence)
	}
	if o.Test {
		return
	}
	if o.Evidence != nil {
		ap.set(keyTrace(o.Sequence, logIndex), encodeTrace(o.Webhook))
	}
	if o.State == relay.Filtered {
		return // no request was sent; counting it would make the receiver look faster
	}
	ap.count(o.Webhook, stamp, Counter{Kind: CountAttempts}, 1)
	ap.count(o.Webhook, stamp, Counter{Kind: CountDuration}, o.DurationUS)
	ap.count(o.Webhook, stamp, Counter{Kind: CountCode, Arg: uint32(o.StatusCode)}, 1)
	ap.count(o.Webhook, stamp, Counter{Kind: CountLatency, Arg: latencyBucket(o.DurationUS)}, 1)
}

// park writes the row of a pending delivery, and its timer or backlog entry.
func (ap *applier) park(sequence uint64, webhook uint32, p DeliveryRow) {
	ap.set(keyParked(sequence, webhook), p.encode())
	if p.Line != 0 {
		ap.set(keyOrderingGroup(webhook, p.Line, sequence), nil)
	}
	if p.State == relay.Backlog {
		ap.set(keyByWebhook(tableBacklog, webhook, sequence), (&BacklogEntry{Attempts: p.Attempts, Revision: p.Revision, Line: p.Line}).encode())
		return
	}
	ap.set(keyTimer(p.Due, sequence, webhook), nil)
	ap.result.Timers = append(ap.result.Timers, RetryTimer{p.Due, sequence, webhook})
}

// unpark deletes the rows of a pending delivery. ok is false if it had none, or if it is a dead letter.
func (ap *applier) unpark(sequence uint64, webhook uint32) (DeliveryRow, bool) {
	p, ok, err := LoadParked(ap, sequence, webhook)
	ap.setErr(err)
	if !ok || p.State == relay.Dead {
		return p, false
	}
	ap.delete(keyParked(sequence, webhook))
	if p.Line != 0 {
		ap.delete(keyOrderingGroup(webhook, p.Line, sequence))
	}
	if p.State == relay.Backlog {
		ap.delete(keyByWebhook(tableBacklog, webhook, sequence))
	} else {
		ap.delete(keyTimer(p.Due, sequence, webhook))
	}
	return p, true
}

// deadLetter puts a delivery into the dead-letter queue. A delivery that was replayed gets its old position there.
func (ap *applier) deadLetter(stamp int64, o *relay.Outcome, was DeliveryRow) {
	queueIndex := was.Failure
	if queueIndex == 0 {
		queueIndex = ap.p.status.LastAttempt
		e, err := LoadHeader(ap, o.Sequence)
		ap.setErr(err)
		if e == nil {
			return
		}
		f := relay.Failure{ID: relay.FailureID(e.Store, e.OrderingKey, e.ID, o.Webhook), Sequence: o.Sequence, EventID: e.ID, EventType: e.Type, CreatedAt: e.CreatedAt, Outage: o.Outage}
		ap.set(keyByWebhook(tableDead, o.Webhook, queueIndex), encodeFailure(&f))
		ap.set(keyFailure(f.ID), binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(nil, o.Webhook), queueIndex))
		if o.Outage {
			ap.expectRecovery(stamp, o.Webhook)
		}
	}
	ap.setFailure(o.Webhook, queueIndex, func(f *relay.Failure) {
		f.State, f.FailedAt = relay.Dead, stamp
		if o.Attempt > 0 || f.Error == "" {
			f.Attempts, f.StatusCode, f.Error = o.Attempt, o.StatusCode, o.Error
		}
	})
	dead := DeliveryRow{State: relay.Dead, Attempts: o.Attempt, Failure: queueIndex, Accepted: o.AcceptedAt}
	ap.set(keyParked(o.Sequence, o.Webhook), dead.encode())
	ap.countFailed(o.Webhook, 1)
	ap.countState(o.Webhook, o.AcceptedAt, relay.Dead, o.EventType, 1)
}

// setFailure changes a stored failure.
func (ap *applier) setFailure(webhook uint32, queueIndex uint64, change func(*relay.Failure)) {
	if f, ok := ap.failureAt(webhook, queueIndex); ok {
		change(&f)
		ap.set(keyByWebhook(tableDead, webhook, queueIndex), encodeFailure(&f))
	}
}

// replay queues failures for delivery, due immediately. It skips those that do not exist or are already being replayed.
func (ap *applier) replay(c *Replay) {
	stamp := ap.advance(c.Stamp)
	for _, id := range c.Failures {
		f, err := LoadFailure(ap, c.Webhook, id)
		ap.setErr(err)
		if f != nil && f.State == relay.Dead {
			ap.requeueFailure(stamp, c.Webhook, c.Revision, f.QueueIndex, f)
		}
	}
}

// requeueFailure queues one failure for delivery, due immediately.
func (ap *applier) requeueFailure(stamp int64, webhook, revision uint32, queueIndex uint64, f *relay.Failure) {
	was, ok, err := LoadParked(ap, f.Sequence, webhook)
	if ap.setErr(err); !ok {
		return
	}
	e, err := LoadHeader(ap, f.Sequence)
	ap.setErr(err)
	if e == nil {
		return
	}
	f.State, f.Outage = relay.Replaying, false
	ap.set(keyByWebhook(tableDead, webhook, queueIndex), encodeFailure(f))
	ap.park(f.Sequence, webhook, DeliveryRow{State: relay.Replaying, Due: stamp, Failure: queueIndex, Accepted: was.Accepted, Revision: revision, Line: relay.OrderingGroup(e.OrderingKey, true)})
	ap.countState(webhook, was.Accepted, relay.Dead, f.EventType, -1)
	ap.countFailed(webhook, -1)
	ap.result.countReplayed(f.Sequence)
}
