package deliver

import (
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
	"github.com/omnisales/edgerelay/relay/internal/queue"
)

// orderQueue is the queue of one ordering key in an ordered lane (relay.OrderingGroup). One delivery at a time is
// active; the next starts when its outcome is committed. The order is: the head, those waiting in memory, those on
// disk. Guarded by Engine.mu.
type orderQueue struct {
	key uint64
	// head is the sequence of the active delivery, which waits, is in flight or will be retried. Without one it is 0,
	// headUnknown, headGathering, headCombining or headBehindJob.
	head    uint64
	started uint64                // equals head from the start of its attempt until the outcome is committed
	waiting queue.Ring[*delivery] // behind the head
	hasRows bool                  // more deliveries have rows behind these, and new ones get rows too
	// uncommitted has the deliveries that are getting a row, or are being recorded as superseded. Rows behind the first
	// of them must not be read yet.
	uncommitted []uint64
	written     uint64      // rows written since the queue exists; shows whether one was written during a read
	wantsRows   bool        // it is in one of the lists of orderQueues that wait for a read
	source      turn.Source // of its first row, as far as that is known: FromKey or FromResentKey
	readsAs     *group      // in whose turn its rows are read; nil: not known yet
	preceded    bool        // an event was resent that belongs before those in memory
	checkedIn   uint64      // the orderQueues.round in which the predecessors were last asked about it
	// failed is the sequence of the last head that waited for a retry, and failedAt since when: see noteFailed.
	failed   uint64
	failedAt time.Time

	// Only relay.LatestOnly needs these fields.
	combination  *combination // nil unless its deliveries are being combined, or winners of that are left
	combined     keyRows      // when replaceFailedHead last began a combination
	attempted    bool         // the outcome of an attempt was committed in this leader term
	unansweredAt time.Time    // when that attempt began, if it has timed out
}

// keyRows tells whether the rows of an ordering key have changed.
type keyRows struct{ head, written uint64 }

func (q *orderQueue) headHasFailed() bool { return q.head != 0 && q.failed == q.head }

// orderQueues has the queues of an ordered lane by ordering group. Engine.mu guards it. Dispatcher.Applied adds
// deliveries and outcomes, Dispatcher.run reads rows, and predecessorCheck.run confirms keys.
type orderQueues struct {
	lane  *lane
	byKey map[uint64]*orderQueue
	keyOf map[uint64]uint64 // key of each head and each uncommitted delivery, by sequence
	// These keys wait for a read of their next rows: those of new events, those of resent events, and those whose
	// next event the lane may not have taken from the log yet.
	wantRows, wantResentRows queue.Fair[*group, uint64] // by orderQueue.readsAs
	wantLog                  queue.Ring[uint64]
	// rowsSince is when the first event of the last key from wantRows was due, in unix ms.
	rowsSince int64
	// Partitions of older partition sets may have pending deliveries in order. Until they have confirmed that they have
	// none of a key, the key is in unconfirmed. clearIn is the round in which they had none.
	unconfirmed   []uint64
	clearIn       uint64
	getsResponses bool                   // see noteResponse
	resentByID    uint64                 // how many deliveries were
	behindJobs    map[*orderQueue]uint64 // the queues with headBehindJob, and their first sequences

	rowsUnknown   bool // the keys with rows are not known yet, so no delivery with a key may start
	startedBefore int  // how many deliveries were in flight when the lane became ordered

	latest        *relay.LatestOnly // nil: all deliveries are sent
	combining     int               // the number of queues with headCombining
	combiningTook time.Duration     // in the last combination that has skipped deliveries
	// distinctUnread has the keys of all events that the lane has left unread, while none of them can replace
	// another delivery. It is nil if one may.
	distinctUnread map[uint64]struct{}
}

// isOrdered reports whether deliveries of an ordering group must wait for each other.
func (l *lane) isOrdered(key uint64) bool { return l.ordering != nil && key != 0 }

// setOrdered switches ordering on or off. Attempts in flight at that moment are not waited for. Waiting deliveries get
// rows, which sorts them.
func (l *lane) setOrdered(ordered bool) {
	switch {
	case ordered == (l.ordering != nil):
		return
	case ordered:
		l.ordering = &orderQueues{
			lane:          l,
			byKey:         map[uint64]*orderQueue{},
			keyOf:         map[uint64]uint64{},
			rowsUnknown:   true,
			startedBefore: len(l.inFlight),
		}
		for _, dl := range l.spills {
			if dl.orderingGroup != 0 {
				l.ordering.markSpilling(dl.sequence, dl.orderingGroup)
			}
		}
		for _, dl := range l.dequeue(func(dl *delivery) bool { return dl.orderingGroup != 0 }) {
			l.spill(dl)
		}
		l.ordering.awaitRowsBeingWritten()
		l.d.wake()
	default:
		for _, q := range l.ordering.byKey {
			for q.waiting.Len() > 0 {
				dl := q.waiting.Pop()
				l.queue.Push(dl.source, l.placeOf(dl), dl)
			}
		}
		l.ordering = nil
		// Rows of ordering keys, and timers, were skipped before.
		l.backlog.exists, l.d.timers.reread = true, true
		l.backlog.restart = true
		l.d.wake()
	}
	l.listAgain()
}

// awaitRowsBeingWritten lets keys wait for the deliveries that have left the lane's queue, but whose outcome is not
// committed yet. A read of a key's rows would miss the new ones among them, and skip the parked ones.
func (o *orderQueues) awaitRowsBeingWritten() {
	inFlight := map[uint64]bool{}
	for _, dl := range o.lane.inFlight {
		inFlight[dl.sequence] = true
	}

	await := func(sequence, key uint64) {
		_, known := o.keyOf[sequence]
		if key != 0 && !known && !inFlight[sequence] {
			o.markSpilling(sequence, key)
		}
	}

	for _, open := range o.lane.position.open {
		if open.event != nil {
			await(open.sequence, open.event.orderingGroup)
		}
	}
	for _, dl := range o.lane.parked {
		await(dl.sequence, dl.orderingGroup)
	}
}

// queue returns the queue of an ordering group, and creates it if needed.
func (o *orderQueues) queue(key uint64) *orderQueue {
	q := o.byKey[key]
	if q == nil {
		q = &orderQueue{key: key, source: turn.FromKey}
		o.byKey[key] = q
		o.awaitsPredecessors(q)
	}
	return q
}

// enqueue adds a new delivery to the queue of its ordering key.
func (o *orderQueues) enqueue(dl *delivery) {
	dl.lane = o.lane
	q := o.queue(dl.orderingGroup)
	q.hasRows = q.hasRows || o.lane.delay.keysInBacklog
	o.lane.lendFirstAttempt(q)
	if !q.hasRows && !o.rowsUnknown {
		o.gather(q, dl)
	}

	switch {
	case q.hasRows:
		o.lane.spill(dl)
	case o.rowsUnknown || q.head != 0:
		o.wait(q, dl)
		o.replaceFailedHead(q)
	default:
		o.makeHead(q, dl)
	}
}

func (o *orderQueues) wait(q *orderQueue, dl *delivery) {
	dl.lane, dl.since = o.lane, o.lane.d.engine.opt.Now()
	if dl.parked {
		o.lane.park(dl)
		o.lane.noteBody(dl)
	}
	q.waiting.Push(dl)
	o.lane.countQueued(dl, 1)
	if o.lane.paused {
		o.lane.updateMaintenance()
	}
}

// takeWaiting removes and returns the first delivery that waits in memory.
func (o *orderQueues) takeWaiting(q *orderQueue) *delivery {
	dl := q.waiting.Pop()
	o.lane.countQueued(dl, -1)
	return dl
}

// makeHead makes a delivery the active one of its ordering key and queues it in the lane.
func (o *orderQueues) makeHead(q *orderQueue, dl *delivery) {
	// The next event of a key may be much newer than the unread keys that it passes. It takes over their wait, or they
	// would all wait for the other partitions.
	if dl.source == turn.FromKey && o.wantRows.Len() > 0 {
		dl.waitsSince = min(dl.waitsSince, o.rowsSince)
	}

	o.setHead(q, dl.sequence)
	if !q.hasWon(dl) {
		q.combination = nil
	}
	if !q.keepsTurn() {
		o.lane.add(dl)
		return
	}

	q.combination.started++
	dl.since = q.combination.since
	dl.waitsSince = q.combination.waitsSince
	if dl.parked {
		o.lane.park(dl)
	}
	o.lane.pushFront(dl)
	o.lane.d.engine.schedule(o.lane)
}

func (o *orderQueues) setHead(q *orderQueue, sequence uint64) {
	q.head = sequence
	o.keyOf[sequence] = q.key
}

// markSpilling records that a row is being written for a delivery.
func (o *orderQueues) markSpilling(sequence, key uint64) {
	q := o.queue(key)
	q.hasRows = true
	o.awaitOutcome(q, sequence)
}

// awaitOutcome adds a delivery to orderQueue.uncommitted.
func (o *orderQueues) awaitOutcome(q *orderQueue, sequence uint64) {
	q.uncommitted = append(q.uncommitted, sequence)
	o.keyOf[sequence] = q.key
}

// spillWaiting gives rows to the deliveries that wait in memory.
func (o *orderQueues) spillWaiting(q *orderQueue) {
	for q.waiting.Len() > 0 {
		if dl := o.takeWaiting(q); !o.lane.isExpired(dl) {
			o.lane.spill(dl)
		}
	}
}

// spillBehindHead moves deliveries back to their rows if they wait behind one that will be retried later. They would
// otherwise take the memory that other ordering keys need.
func (o *orderQueues) spillBehindHead(q *orderQueue) {
	moved := false
	for range q.waiting.Len() {
		dl := o.takeWaiting(q)
		switch {
		case o.lane.isExpired(dl):
		case dl.parked:
			o.lane.unpark(dl.sequence)
			q.hasRows, moved = true, true
		case moved:
			o.lane.spill(dl)
		default:
			q.waiting.Push(dl)
			o.lane.countQueued(dl, 1)
		}
	}
	if moved {
		o.lane.d.wake()
	}
}

// isHead reports whether a delivery is the active one of its ordering key.
func (o *orderQueues) isHead(dl *delivery) bool {
	q := o.byKey[dl.orderingGroup]
	return q != nil && q.head == dl.sequence
}

// addRow records that an ordering group has another row.
func (o *orderQueues) addRow(key uint64) {
	o.distinctUnread = nil // an unread event may replace the row
	q := o.queue(key)
	q.hasRows = true
	q.written++
	if q.head == 0 {
		o.startNext(q)
	}
}

// outcomeCommitted starts the next delivery of an ordering key if the committed outcome allows it. dl is the delivery
// if it was parked in memory. A delivery that expires or is cancelled during its attempt stays active until the attempt
// ends.
func (o *orderQueues) outcomeCommitted(out *relay.Outcome, dl *delivery) {
	if dl != nil && o.lane.inFlight.has(dl) && out.State.Terminal() {
		dl.endedEarly = true
		return
	}
	key, ok := o.keyOf[out.Sequence]
	if !ok {
		if !out.State.Terminal() && out.OrderingGroup != 0 && o.lane.parked[out.Sequence] == nil {
			o.addRow(out.OrderingGroup) // its attempt started before the lane was ordered
		}
		return
	}
	q := o.byKey[key]
	if out.Attempt > 0 {
		q.noteAttempt(out)
	}
	if q.started == out.Sequence && o.lane.parked[out.Sequence] == nil {
		q.started = 0
	}

	switch {
	case out.State == relay.Retrying && q.head == out.Sequence:
		if out.Attempt == 1 {
			q.noteFailed(out.StartedAt)
		} else {
			q.noteFailed(o.lane.dueSince(out.AcceptedAt))
		}
		o.spillBehindHead(q)
		o.yieldFailedHead(q)
		o.replaceFailedHead(q)
		return // it stays the active delivery
	case out.State == relay.Backlog && o.lane.parked[out.Sequence] != nil:
		return // it got a row during its attempt and stays active
	}
	delete(o.keyOf, out.Sequence)
	if at := slices.Index(q.uncommitted, out.Sequence); at >= 0 {
		q.uncommitted[at] = q.uncommitted[0] // it is usually the first, and a long list must not be copied for each
		q.uncommitted = q.uncommitted[1:]
		if len(q.uncommitted) == 0 {
			q.uncommitted = nil
		}
	}
	if q.head == out.Sequence {
		q.head = 0
		if out.State == relay.Backlog { // deliveries behind it must not overtake
			o.spillWaiting(q)
		} else if q.combination != nil && out.Sequence >= q.combination.lastWinner {
			q.combination = nil
		}
	}
	if !out.State.Terminal() {
		q.hasRows = true
		q.written++
	}

	switch q.head {
	case 0:
		o.startNext(q)
	case headCombining:
		q.combination.requestStep()
	default:
		o.replaceFailedHead(q)
	}
}

// releaseEnded starts the next delivery of an ordering key after an attempt whose delivery had already ended.
func (o *orderQueues) releaseEnded(dl *delivery) {
	q := o.byKey[dl.orderingGroup]
	if q == nil || q.head != dl.sequence {
		return
	}
	if o.keyOf[dl.sequence] == q.key {
		delete(o.keyOf, dl.sequence)
	}
	q.head = 0
	q.started = 0
	o.startNext(q)
}

// startNext starts the next delivery of a queue that has no active one.
func (o *orderQueues) startNext(q *orderQueue) {
	for q.waiting.Len() > 0 && o.lane.isExpired(q.waiting.At(0)) {
		o.takeWaiting(q)
	}
	switch {
	case o.rowsUnknown:
	case q.waiting.Len() > 0:
		o.holdBack(q, q.waiting.At(0).sequence)
		o.gather(q, q.waiting.At(0))
		if q.head == 0 {
			o.makeHead(q, o.takeWaiting(q))
		}
	case !q.hasRows && len(q.uncommitted) == 0:
		delete(o.byKey, q.key)
	case !q.wantsRows:
		o.requestRows(q)
		o.lane.d.wake()
	}
}

// requestRows lets the next round read a queue's rows.
func (o *orderQueues) requestRows(q *orderQueue) {
	q.wantsRows = true
	if wanting := o.wanting(q.source); q.keepsTurn() {
		wanting.PushFront(q.readsAs, q.key)
	} else {
		wanting.Push(q.readsAs, q.key)
	}
	o.lane.updateMaintenance()
}
