package deliver

import (
	"math"
	"slices"

	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
	"github.com/omnisales/edgerelay/relay/internal/queue"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// sourceOf returns the source of a row of an ordering group.
func sourceOf(row partitionstate.DeliveryRow) turn.Source {
	if isResent(row) {
		return turn.FromResentKey
	}
	return turn.FromKey
}

// wanting returns the keys of a source whose next rows must be read.
func (o *orderQueues) wanting(s turn.Source) *queue.Fair[*group, uint64] {
	if s == turn.FromResentKey {
		return &o.wantResentRows
	}
	return &o.wantRows
}

// positionMoved has the keys read again that have waited for the lane to take events from the log.
func (o *orderQueues) positionMoved() {
	for o.wantLog.Len() > 0 {
		if q := o.byKey[o.wantLog.Pop()]; q != nil {
			o.wanting(q.source).Push(q.readsAs, q.key)
			o.lane.d.wake()
		}
	}
	o.lane.updateMaintenance()
}

// readKeys reads the next rows of at most n ordering groups.
func (l *lane) readKeys(n int, s turn.Source) (err error) {
	for wanted := true; n > 0 && wanted && err == nil; n-- {
		l.d.engine.withReads(func() *rowRead {
			wanted = l.hasRows(s) && l.hasMemoryFor(s)
			if !wanted {
				return nil
			}
			return l.readNextOfKey(l.ordering.wanting(s).Pop(), func(readErr error) { err = readErr })
		})
	}
	return err
}

// findOrderedRows finds the ordering groups that have rows. Deliveries that were accepted meanwhile for such a key
// get rows too, because they may belong before or behind the existing ones.
func (l *lane) findOrderedRows() (err error) {
	l.d.engine.withReads(func() *rowRead {
		o := l.ordering
		var keys []uint64
		return &rowRead{
			load: func() { keys, err = partitionstate.OrderingGroups(l.d.partition.Reader(), l.webhook) },
			resume: func() *rowRead {
				// If ordering was switched off and on meanwhile, rows may have been written that the new queues don't know.
				if err == nil && o != nil && o == l.ordering {
					l.adoptOrderedRows(keys)
				}
				return nil
			},
		}
	})
	return err
}

func (l *lane) adoptOrderedRows(keys []uint64) {
	o := l.ordering
	o.rowsUnknown = false

	// The oldest key asks for its rows first. Neighbouring events are compressed together, so reading them in a
	// random order would decompress each many times.
	for _, key := range keys {
		q := o.queue(key)
		q.hasRows = true
		if q.head == 0 && q.waiting.Len() == 0 {
			o.startNext(q)
		}
	}

	for _, q := range o.byKey {
		if q.hasRows {
			o.spillWaiting(q)
		}
		if q.head == 0 {
			o.startNext(q)
		}
	}
	l.updateMaintenance()
	l.d.wake()
	l.d.engine.schedule(l)
	l.dropIfDeleted()
}

// keyRowsAtOnce is how many rows of a queue one read returns, in addition to the number of attempts in flight.
const keyRowsAtOnce = 8

// lowThroughput is the number of attempts per second below which a lane can afford a read for each.
const lowThroughput = 20

// firstRows are the first rows of an ordering group.
type firstRows struct {
	deliveries    []*delivery // they may start now
	later         uint64      // sequence of the one behind them that waits for a retry; 0: none
	laterAccepted int64       // when its event was accepted, unix ms
	laterIsDue    bool        // it is a failure that waits only for the next probe
	whole         bool        // there are no more rows
	nextSource    turn.Source // of the row behind them; FromKey if that is not known
}

// readNextOfKey reads the next rows of an ordering group into memory. Then it calls done, with Engine.mu.
func (l *lane) readNextOfKey(key uint64, done func(error)) *rowRead {
	o := l.ordering
	if o.byKey[key] == nil || !o.byKey[key].wantsRows {
		done(nil)
		return nil
	}
	written := o.byKey[key].written
	l.settledDuringRead = map[uint64]bool{}

	limit := min(keyRowsAtOnce+l.endpoint.inFlight, 1+bytesPerLoad/max(l.typicalBody, 1))
	othersWaitLong := l.throughput.recent() < lowThroughput && o.wanting(o.byKey[key].source).Len() > keyRowsAtOnce
	if othersWaitLong {
		limit = 1 // further rows would pass the unread keys
	}
	limit += min(len(l.inFlight), l.ordering.startedBefore) // the rows of these are skipped

	var rows firstRows
	var err error
	return &rowRead{
		load: func() { rows, err = l.readKey(key, limit) },
		resume: func() *rowRead {
			settled := l.settledDuringRead
			l.settledDuringRead = nil
			if q := o.byKey[key]; l.ordering == o && q != nil {
				o.useRows(q, rows, settled, q.written != written, err != nil)
			}
			done(err)
			return nil
		},
	}
}

// useRows continues a queue with the rows that were read. outdated means that it has got a row meanwhile, which may
// belong before them.
func (o *orderQueues) useRows(q *orderQueue, rows firstRows, settled map[uint64]bool, outdated, failed bool) {
	q.wantsRows = false

	first := rows.later
	if len(rows.deliveries) > 0 {
		first = rows.deliveries[0].sequence
	}

	switch {
	case q.head != 0:
	case outdated:
		o.startNext(q)
	case first != 0 && o.holdBack(q, first):
	case len(rows.deliveries) > 0 && rows.deliveries[0].source != q.source:
		// Each source reads only what it has room for.
		q.source = rows.deliveries[0].source
		o.startNext(q)
	default:
		q.preceded = false
		q.source = rows.nextSource // a new event must not wait among the resent ones of other keys
		o.admitRows(q, rows, settled, failed)
	}
}

// firstGap returns the sequence from which a queue's rows may be incomplete, because some are being written. Events
// that are still unread may be missing too: see lane.mayFollowUnread.
func (q *orderQueue) firstGap() uint64 {
	if len(q.uncommitted) == 0 {
		return math.MaxUint64
	}
	return slices.Min(q.uncommitted)
}

// admitRows adds deliveries that were read from their rows to a queue without an active delivery. settled has those
// that became final meanwhile.
func (o *orderQueues) admitRows(q *orderQueue, rows firstRows, settled map[uint64]bool, failed bool) {
	d := o.lane.d
	gap := q.firstGap()
	mayBeNext := func(sequence uint64) bool { return sequence < gap && !o.lane.mayFollowUnread(sequence, q.key) }

	next := rows.later // the first delivery that is not taken
	for _, dl := range rows.deliveries {
		// The latter is in flight since before the lane was ordered.
		if settled[dl.sequence] || o.lane.parked[dl.sequence] != nil {
			continue
		}
		if o.lane.isEarly(dl) && !d.erasures.includes(dl.windowEvent) {
			o.lane.leaveInBacklog(dl)
			rows = firstRows{whole: true} // until then, the key needs no memory
			next = 0
			break
		}

		mayWait := !d.erasures.includes(dl.windowEvent) && o.lane.hasMemoryFor(dl.source)
		if !mayBeNext(dl.sequence) || o.lane.paused || q.head != 0 && !mayWait {
			next = dl.sequence
			rows.whole = false // the rest is read again
			break
		}

		o.gather(q, dl)
		if q.head == headGathering {
			return // its rows are read again after the wait, so they need no memory
		}
		o.admitRow(q, dl)
	}
	if q.head == 0 && rows.whole && rows.later != 0 && mayBeNext(rows.later) && !settled[rows.later] {
		o.setHead(q, rows.later)
		q.noteFailed(o.lane.dueSince(rows.laterAccepted))
		o.replaceFailedHead(q)
		if rows.laterIsDue { // its timer may have been read while it was not the head
			o.lane.dueFailures.Push(rows.later)
			o.lane.updateMaintenance()
		}
	}
	if rows.whole && rows.later == 0 && len(q.uncommitted) == 0 {
		q.hasRows = false
	}
	switch {
	case q.head == 0 && failed:
		o.requestRows(q) // the next round reads it again
	case q.head == 0 && len(q.uncommitted) == 0 && o.lane.mayFollowUnread(next, q.key):
		q.wantsRows = true
		o.wantLog.Push(q.key)
	case q.head == 0 && len(q.uncommitted) == 0:
		o.startNext(q)
		o.lane.dropIfDeleted()
	}
}

func (o *orderQueues) admitRow(q *orderQueue, dl *delivery) {
	switch {
	case q.head != 0:
		o.wait(q, dl)
	case o.lane.d.erasures.includes(dl.windowEvent):
		o.setHead(q, dl.sequence)
		o.lane.park(dl)
		o.lane.d.erasures.cancel(dl)
	default:
		if dl.source == turn.FromKey {
			o.rowsSince = dl.dueAt()
		}
		o.makeHead(q, dl)
	}
}

// readKey reads the first rows of an ordering group.
func (l *lane) readKey(key uint64, limit int) (found firstRows, err error) {
	r, now := l.d.partition.Reader(), l.d.clock.now().UnixMilli()
	rows, err := partitionstate.ReadOrderingGroup(r, l.webhook, key, limit+1)
	if err != nil {
		return firstRows{nextSource: turn.FromKey}, err
	}

	found.nextSource = turn.FromKey
	more := len(rows) > limit
	if more {
		found.nextSource = sourceOf(rows[limit].DeliveryRow)
		rows = rows[:limit]
	}

	for _, row := range rows {
		if waits := waitsForTimer(row.DeliveryRow, now); waits || row.AwaitsResend() {
			found.laterIsDue = !waits
			found.later, found.laterAccepted, found.whole = row.Sequence, row.Accepted, true
			return found, nil
		}
		e, err := partitionstate.LoadEvent(r, row.Sequence)
		if err != nil {
			return firstRows{nextSource: turn.FromKey}, err
		}
		if e != nil {
			found.deliveries = append(found.deliveries, l.newParked(e, row.DeliveryRow, sourceOf(row.DeliveryRow)))
		}
	}
	found.whole = !more
	return found, nil
}
