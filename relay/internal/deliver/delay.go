package deliver

import (
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// This file applies relay.Webhook.DelayMS. A lane reads its log and its backlog rows only up to the first delivery that
// is not due. Both are in the order of acceptance, so that delivery's time stands for all behind it. Callers hold
// Engine.mu, unless a function says otherwise.

// delayStep is the shortest wait for a delayed delivery. So the events of a steady stream share reads.
const delayStep = 100 * time.Millisecond

// delay is what a lane knows about the deliveries that are not due.
type delay struct {
	ms atomic.Int64 // the webhook's setting; read without a lock

	// logUntil and rowsUntil are when the first unread event and the first unread backlog row are due, in unix ms. They
	// are 0 if that time has come or is not known.
	logUntil, rowsUntil int64
	// rowsThrough is the part of lane.rowsThrough that also applies to deliveries that are not due.
	rowsThrough uint64
	// keysInBacklog is set while the backlog may have rows of ordering keys that have no orderQueue.
	keysInBacklog bool
}

func (l *lane) delays() bool { return l.delay.ms.Load() > 0 }

// dueAt returns when a delivery could first be attempted, in unix ms. It needs no lock.
func (dl *delivery) dueAt() int64 {
	if dl.replayed || dl.lane == nil { // a test event has no lane
		return dl.acceptedAt
	}
	return dl.acceptedAt + dl.lane.delay.ms.Load()
}

// dueSince is dueAt for the event of a delivery that was attempted. That may have been early, as a resend.
func (l *lane) dueSince(acceptedAt int64) int64 {
	return min(acceptedAt+l.delay.ms.Load(), l.d.clock.now().UnixMilli())
}

// isEarly reports whether the delay still holds a delivery back. It needs no lock.
func (l *lane) isEarly(dl *delivery) bool {
	return l.delays() && !dl.replayed && !dl.retried && dl.dueAt() > l.d.clock.now().UnixMilli()
}

// setDelay applies the webhook's setting, also to the deliveries that wait.
func (l *lane) setDelay(ms int64) {
	was := l.delay.ms.Swap(ms)
	if ms == was {
		return
	}

	l.delay.logUntil = 0
	l.delay.rowsUntil = 0
	l.listAgain()
	l.requestEvents()
	if ms > was {
		l.spillQueued(l.isEarly)
	}
}

// stopsAt reports whether an event must stay in the log. If so, the lane reads on when the event is due.
func (l *lane) stopsAt(ev *windowEvent) bool {
	if !l.delays() || ev.sequence <= l.delay.rowsThrough {
		return false
	}

	due := ev.acceptedAt + l.delay.ms.Load()
	if due <= l.d.clock.now().UnixMilli() {
		return false
	}

	l.delay.logUntil = due
	l.rowsThrough = min(l.rowsThrough, ev.sequence-1) // the lane has caught up
	l.wakeWhenDue(due)
	return true
}

// lastDue returns the latest acceptance of an event that the lane would take now, in unix ms.
func (l *lane) lastDue() int64 {
	if l.position.isUnread(l.delay.rowsThrough) {
		return partitionstate.AnyTime
	}
	return l.dueThrough()
}

// dueThrough returns the latest acceptance of an event that is due, in unix ms.
func (l *lane) dueThrough() int64 {
	if !l.delays() {
		return partitionstate.AnyTime
	}
	return l.d.clock.now().UnixMilli() - l.delay.ms.Load()
}

// requireRows makes the lane give rows to its deliveries up to an event, even if they are not due.
func (l *lane) requireRows(through uint64) {
	l.rowsThrough = max(l.rowsThrough, through)
	l.delay.rowsThrough = max(l.delay.rowsThrough, through)
	if l.position.isUnread(through) {
		l.delay.logUntil = 0
	}
}

// leaveInBacklog lets a later scan of the backlog find the row of a delivery that is not due.
func (l *lane) leaveInBacklog(dl *delivery) {
	b := &l.backlog
	b.exists = true
	b.restart = b.restart || dl.sequence <= b.readUpTo || b.duringScan != nil
	l.delay.keysInBacklog = l.delay.keysInBacklog || dl.orderingGroup != 0
	l.updateMaintenance()
}

// dueRows returns those of the next backlog rows that come before the first one that is not due. If there is such a
// row, the lane reads on when it is due. The caller doesn't hold Engine.mu.
func (l *lane) dueRows(rows []partitionstate.BacklogEntry) ([]partitionstate.BacklogEntry, error) {
	ms := l.delay.ms.Load()
	if ms == 0 {
		return rows, nil
	}

	now := l.d.clock.now().UnixMilli()
	for i, entry := range rows {
		row, _, err := partitionstate.LoadDeliveryRow(l.d.partition.Reader(), entry.Sequence, l.webhook)
		if err != nil {
			return nil, err
		}

		if due := row.Accepted + ms; due > now && !isResent(row) && !isRetry(row) {
			l.stopRowsUntil(due, ms)
			return rows[:i], nil
		}
	}
	return rows, nil
}

func (l *lane) stopRowsUntil(due, delayMS int64) {
	l.d.engine.mu.Lock()
	defer l.d.engine.mu.Unlock()

	if delayMS == l.delay.ms.Load() { // it may have changed during the read
		l.delay.rowsUntil = due
		l.wakeWhenDue(due)
	}
}

// wakeWhenDue has resumeIfDue called at a time of the partition, or earlier.
func (l *lane) wakeWhenDue(due int64) {
	wait := time.UnixMilli(due).Sub(l.d.clock.now())
	wait = min(max(wait, delayStep), holdLimit) // a timer doesn't notice when the clock is set
	l.endpoint.wakeAt(l.d.engine.opt.Now().Add(wait))
}

// resumeIfDue lets the lane read on where the next delivery has become due.
func (l *lane) resumeIfDue() {
	for _, until := range []*int64{&l.delay.logUntil, &l.delay.rowsUntil} {
		switch {
		case *until == 0:
		case *until > l.d.clock.now().UnixMilli():
			l.wakeWhenDue(*until)
		default:
			*until = 0
			l.requestEvents()
		}
	}
}

// hasDueEvents reports whether the lane has unread events that may be due.
func (l *lane) hasDueEvents() bool { return l.position.behind() && l.delay.logUntil == 0 }

// hasDueBacklog reports whether the lane has unread backlog rows that may be due.
func (l *lane) hasDueBacklog() bool {
	b := &l.backlog
	return b.exists && (l.delay.rowsUntil == 0 || b.restart || b.late.Len() > 0)
}
