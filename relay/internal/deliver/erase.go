package deliver

import (
	"cmp"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// erasures has the deliveries of erased events that must be recorded as cancelled, and those that were given up.
// Engine.mu guards it.
type erasures struct {
	cancels []*delivery
	rows    []partitionstate.RetryTimer // an erasure has made them due, so that they are cancelled
	recent  map[uint64]bool             // events erased since the current round of reads began
}

// erase removes the deliveries of an erased event from memory, so that they are cancelled. Attempts in flight finish.
// Events that are read from the state after this call are marked as erased. Events that are being read at the moment
// are recognized by erasures.recent.
func (d *Dispatcher) erase(e *relay.Event) {
	d.erasures.recent[e.Sequence] = true
	if ev := d.window.events[e.Sequence]; ev != nil {
		d.window.release(ev)
		ev.erased = true
	}
	for _, t := range e.Targets {
		if l := d.lanes[t.Webhook]; l != nil {
			d.erasures.cancels = append(d.erasures.cancels, l.removeEvent(e.Sequence)...)
			l.hurryTo(e.Sequence)
			for _, dl := range l.inFlight {
				dl.erased = dl.erased || dl.sequence == e.Sequence // matters if its chain has not run yet
			}
		}
	}
	d.wake()
}

// giveUp removes a delivery that waits in memory, so that it is recorded as a failure. An attempt in flight continues.
func (d *Dispatcher) giveUp(sequence uint64, webhook uint32) {
	l := d.lanes[webhook]
	if l == nil {
		return
	}

	if l.position.mustTake(sequence) {
		if l.givenUp == nil {
			l.givenUp = map[uint64]bool{}
		}
		l.givenUp[sequence] = true
		l.hurryTo(sequence)
	}

	for _, dl := range l.removeEvent(sequence) {
		dl.givenUp = true
		d.erasures.cancel(dl)
	}
	d.wake()
}

// hurryTo lets the lane reach an unread event soon, by giving rows to the deliveries before it.
func (l *lane) hurryTo(sequence uint64) {
	if l.position.mustTake(sequence) {
		l.requireRows(sequence)
	}
}

// removeEvent removes an event's deliveries from the lane's queues and returns them.
func (l *lane) removeEvent(sequence uint64) []*delivery {
	if !l.hasInMemory(sequence) {
		return nil
	}
	return l.removeWaiting(func(dl *delivery) bool { return dl.sequence == sequence })
}

func (l *lane) hasInMemory(sequence uint64) bool {
	return l.position.find(sequence) != nil || l.parked[sequence] != nil
}

// removeEnded takes deliveries out of memory that the state has ended, which are ascending. Attempts in flight finish.
func (d *Dispatcher) removeEnded(ended []partitionstate.DeliveryKey) {
	affected := map[*lane]bool{}
	for _, key := range ended {
		d.ended[deliveryKey{key.Sequence, key.Webhook}] = true
		if l := d.lanes[key.Webhook]; l != nil && l.hasInMemory(key.Sequence) {
			affected[l] = true
		}
	}

	for l := range affected {
		hasEnded := func(dl *delivery) bool {
			_, found := slices.BinarySearchFunc(ended, dl, func(key partitionstate.DeliveryKey, dl *delivery) int {
				return cmp.Or(cmp.Compare(key.Sequence, dl.sequence), cmp.Compare(key.Webhook, l.webhook))
			})
			return found
		}

		l.removeWaiting(hasEnded)
		for _, dl := range l.inFlight {
			dl.endedEarly = dl.endedEarly || hasEnded(dl)
		}
		l.requestEvents()
	}

	if len(ended) > 0 {
		d.wake()
	}
}

// removeWaiting removes the deliveries that match from the lane's queues and returns them.
func (l *lane) removeWaiting(match func(*delivery) bool) (deliveries []*delivery) {
	l.spills = slices.DeleteFunc(l.spills, func(dl *delivery) bool {
		if !match(dl) {
			return false
		}
		l.d.spilling--
		deliveries = append(deliveries, dl)
		return true
	})

	queued := l.queue.Remove(match)
	if l.ordering != nil {
		for _, q := range l.ordering.byKey {
			queued = append(queued, q.waiting.Remove(match)...)
		}
	}
	for _, dl := range queued {
		l.countQueued(dl, -1)
	}

	return append(deliveries, queued...)
}

// readErasedRows has the rows of erased events cancelled at once, also in lanes that are paused or have much to do.
// After an error or a change of leader, they are cancelled when their lane comes to them.
func (d *Dispatcher) readErasedRows() error {
	d.engine.mu.Lock()
	rows := d.erasures.rows
	d.erasures.rows = nil
	d.engine.mu.Unlock()

	for _, row := range rows {
		if _, err := d.findLane(row.Webhook).queueRows([]uint64{row.Sequence}, turn.FromRetry); err != nil {
			return err
		}
	}
	return nil
}

// findLane is lane for a caller that doesn't hold Engine.mu.
func (d *Dispatcher) findLane(webhook uint32) *lane {
	d.engine.mu.Lock()
	defer d.engine.mu.Unlock()
	return d.lane(webhook)
}

// includes reports whether an event is erased, including since it was read.
func (e *erasures) includes(ev *windowEvent) bool {
	if e.recent[ev.sequence] {
		ev.erased, ev.body = true, nil
	}
	return ev.erased
}

// cancel lets the next round record a delivery of an erased event as cancelled.
func (e *erasures) cancel(dl *delivery) { e.cancels = append(e.cancels, dl) }

// cancelErased records the deliveries of erased events as cancelled, and those that were given up as failures.
func (d *Dispatcher) cancelErased() {
	d.engine.mu.Lock()
	deliveries := d.erasures.cancels
	d.erasures.cancels = nil
	d.engine.mu.Unlock()
	for _, dl := range deliveries {
		o := dl.newOutcome()
		o.State = relay.Cancelled
		o.HadRow = dl.parked
		if dl.givenUp {
			o.State, o.Error = relay.Dead, relay.GivenUp
		}
		d.partition.RecordOutcome(o)
	}
}
