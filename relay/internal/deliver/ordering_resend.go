package deliver

import (
	"math"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// This file lets resent events take their original place among the deliveries of their ordering key. Callers hold
// Engine.mu.

// headBehindJob marks a queue that must not start yet, because a job may still queue an earlier event of its key.
const headBehindJob = math.MaxUint64 - 3

// jobPoll is how often such queues are checked.
const jobPoll = 100 * time.Millisecond

// addResent tells an ordered lane that one of its keys has another row, which may belong before its other deliveries.
func (d *Dispatcher) addResent(resent partitionstate.Resent) {
	l := d.lane(resent.Webhook)
	if !l.isOrdered(resent.OrderingGroup) {
		return
	}

	o := l.ordering
	if resent.Job == 0 { // the same request may have resent earlier events in an older partition
		o.resentByID++
	}

	q := o.queue(resent.OrderingGroup)
	if !q.wantsRows {
		q.source = turn.FromResentKey
	}
	if n := q.waiting.Len(); n > 0 && q.waiting.At(n-1).sequence > resent.Sequence {
		o.returnToRows(q)
	}

	switch {
	case q.head == headBehindJob:
		q.head = 0
		delete(o.behindJobs, q)
	case q.head > resent.Sequence:
		q.preceded = true
		o.yieldFailedHead(q)
	}
	o.addRow(q.key)
}

// returnToRows takes the deliveries that wait behind the active one out of memory.
func (o *orderQueues) returnToRows(q *orderQueue) {
	o.spillBehindHead(q)
	o.spillWaiting(q)
	o.lane.d.wake()
}

// queueHeadedBy returns the queue of which a delivery is the active one, or nil.
func (l *lane) queueHeadedBy(dl *delivery) *orderQueue {
	if !l.isOrdered(dl.orderingGroup) {
		return nil
	}
	if q := l.ordering.byKey[dl.orderingGroup]; q != nil && q.head == dl.sequence {
		return q
	}
	return nil
}

// yieldToEarlier returns the first delivery of the lane's queue to its key if an earlier event was resent, or may be.
// It reports whether it did.
func (l *lane) yieldToEarlier() bool {
	o := l.ordering
	dl := l.queue.At(0)
	q := l.queueHeadedBy(dl)
	if q == nil || l.isExpired(dl) || !q.preceded && !o.heldByJob(q, q.head) && !o.mustAskPredecessors(q) {
		return false
	}

	q.waiting.PushFront(l.popFirst())
	l.countQueued(dl, 1)
	o.deactivate(q)
	return true
}

// yieldFailedHead lets an earlier event go first if the active delivery waits for a retry. That may take long even if
// it is due, because the circuit breaker holds retries.
func (o *orderQueues) yieldFailedHead(q *orderQueue) {
	isBusy := q.started == q.head || slices.Contains(q.uncommitted, q.head)
	if q.preceded && q.headHasFailed() && !isBusy {
		o.lane.unpark(q.head)
		o.deactivate(q)
	}
}

// deactivate chooses the active delivery of a queue again. The former one has a row, or is the first that waits.
func (o *orderQueues) deactivate(q *orderQueue) {
	delete(o.keyOf, q.head)
	q.head = 0
	q.combination = nil

	if q.preceded {
		q.hasRows = true
		o.returnToRows(q)
	} else {
		o.spillBehindHead(q)
	}
	o.startNext(q)
}

func (o *orderQueues) heldByJob(q *orderQueue, sequence uint64) bool {
	l := o.lane
	return l.d.partition.HeldByJob(l.endpoint.owner.Tenant, l.webhook, q.key, sequence)
}

// holdBack holds a queue without an active delivery if events may come before its first one, and reports whether it
// did.
func (o *orderQueues) holdBack(q *orderQueue, first uint64) bool {
	if !o.heldByJob(q, first) {
		return o.awaitsPredecessors(q)
	}

	if o.behindJobs == nil {
		o.behindJobs = map[*orderQueue]uint64{}
		o.after(jobPoll, o.releaseFromJobs)
	}
	q.head = headBehindJob
	o.behindJobs[q] = first
	return true
}

// releaseFromJobs starts the queues that jobs have passed.
func (o *orderQueues) releaseFromJobs() {
	for q, first := range o.behindJobs {
		if !o.heldByJob(q, first) {
			delete(o.behindJobs, q)
			q.head = 0
			o.startNext(q)
		}
	}

	if len(o.behindJobs) == 0 {
		o.behindJobs = nil
		return
	}

	// The pause grows with the work, so that many held keys don't keep Engine.mu from the workers.
	const pausePerKey = 10 * time.Microsecond
	o.after(max(jobPoll, pausePerKey*time.Duration(len(o.behindJobs))), o.releaseFromJobs)
}

// Overtaking implements partitionstate.Dispatcher.
func (d *Dispatcher) Overtaking(webhooks []uint32) bool {
	d.engine.mu.Lock()
	defer d.engine.mu.Unlock()

	return slices.ContainsFunc(webhooks, func(webhook uint32) bool {
		l := d.lanes[webhook]
		if l == nil || l.ordering == nil {
			return false
		}

		for _, q := range l.ordering.byKey {
			if q.head != 0 && q.started == q.head && l.ordering.heldByJob(q, q.head) {
				return true
			}
		}
		return false
	})
}
