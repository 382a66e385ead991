package deliver

import (
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
)

// This file moves deliveries from memory to backlog rows, so that the cursor can pass them.

const (
	// holdLimit is how long a delivery stays in memory before it gets a row.
	holdLimit = time.Minute
	// spillAfter replaces holdLimit while something waits for the lane to release the cursor.
	spillAfter = time.Second
	// checkEvery is how often the lanes that hold the cursor are checked.
	checkEvery = spillAfter / 4
	// spillsPerRound lets retries and reads continue while many rows are written.
	spillsPerRound = 1024
)

// needsCheck reports whether checkLanes has anything to do.
func (d *Dispatcher) needsCheck() bool { return len(d.cursor.holders)+len(d.listings.changed) > 0 }

// checkLanes gives rows to the deliveries that have held the cursor for too long, stores the lanes' positions, and
// updates their listings.
func (d *Dispatcher) checkLanes() {
	e := d.engine
	e.mu.Lock()
	if time.Since(d.checkedAt) < checkEvery {
		e.mu.Unlock()
		return
	}
	d.checkedAt = time.Now()

	now := e.opt.Now()
	wanted := d.partition.WantedCursor()
	if d.closed { // later partition sets wait for the cursor, and read the events after it
		wanted = d.newest
	}

	var inFlight []*delivery
	d.cursor.dropSettled()
	for _, l := range d.cursor.holders {
		l.requireRows(wanted)
		l.throughput.measure(now)
		l.hurryToNewest()
		l.spillLongWaiting(now)
		l.requestEvents()
		inFlight = append(inFlight, l.slowAttempts(now)...)
	}
	d.savePositions()
	unread := d.checkListings()
	e.mu.Unlock()

	if unread != nil {
		d.listings.keys.sweep(unread.Contains)
	}
	for _, dl := range inFlight {
		d.spillInFlight(dl, dl.backlogOutcome())
	}
}

// overdue reports whether something waits for the lane to release the cursor.
func (l *lane) overdue() bool {
	oldest := l.position.oldest()
	return oldest != 0 && oldest <= l.rowsThrough
}

// heldTooLong reports whether a delivery in memory needs a row.
func (l *lane) heldTooLong(dl *delivery, now time.Time) bool {
	held := now.Sub(dl.since).Abs() // the clock may have been set back
	return held >= holdLimit || held > spillAfter && l.overdue()
}

// spillOverdueGroups gives rows to the new deliveries of the groups whose first one has waited for too long.
func (l *lane) spillOverdueGroups(now time.Time) {
	overdue := map[*group]bool{}
	for dl := range l.queue.FirstOfEach(turn.FromLog) {
		if l.heldTooLong(dl, now) {
			overdue[dl.group] = true
		}
	}

	if len(overdue) > 0 {
		l.spillQueued(func(dl *delivery) bool { return !dl.parked && overdue[dl.group] })
	}
}

// spillLongWaiting gives rows to the queues whose first delivery has waited for too long.
func (l *lane) spillLongWaiting(now time.Time) {
	switch {
	case l.queuedNew == 0:
		return
	case l.queue.LenOf(turn.FromLog) == 0:
	case l.waitsFor == relay.WaitBatch:
		l.d.engine.schedule(l) // an overdue lane waits less for a full batch
	default:
		l.spillOverdueGroups(now)
	}

	if l.ordering == nil || l.queuedNew == 0 {
		return
	}
	// Busy ordering keys must not take the room of the keys that are still unread.
	needsRoom := l.hasDueEvents() && l.lacksKeys() && !l.hasRoom()
	for _, q := range l.ordering.byKey {
		if q.waiting.Len() == 0 {
			continue
		}
		if first := q.waiting.At(0); needsRoom || l.isHeldUpByKeys(first.group) || l.heldTooLong(first, now) {
			l.ordering.spillWaiting(q)
		}
	}
}

// slowAttempts returns the attempts in flight that need a row.
func (l *lane) slowAttempts(now time.Time) (deliveries []*delivery) {
	for _, dl := range l.inFlight {
		if dl.stage == stageAttempting && !dl.parked && !dl.endedEarly && l.heldTooLong(dl, now) {
			dl.beginRow()
			l.park(dl)
			deliveries = append(deliveries, dl)
		}
	}
	return deliveries
}

// spillQueued gives rows to the deliveries in the queue that match, and to all that wait behind ordering keys.
func (l *lane) spillQueued(match func(*delivery) bool) {
	for _, dl := range l.dequeue(match) {
		l.spill(dl)
	}

	if l.ordering != nil {
		for _, q := range l.ordering.byKey {
			l.ordering.spillWaiting(q)
		}
	}
}

// spill lets Dispatcher.run write a row for a delivery that is in no queue.
func (l *lane) spill(dl *delivery) {
	if l.isOrdered(dl.orderingGroup) {
		l.ordering.markSpilling(dl.sequence, dl.orderingGroup)
	}
	if len(l.spills) == 0 {
		l.d.spillers = append(l.d.spillers, l)
	}
	l.spills = append(l.spills, dl)
	l.d.spilling++
}

// writeSpills writes the next backlog rows. The queues of paused lanes get them too.
func (d *Dispatcher) writeSpills() {
	d.engine.mu.Lock()
	for l := range d.needMaintenance {
		if l.paused {
			l.spillQueued(func(*delivery) bool { return true })
			l.rest()
		}
	}

	deliveries := d.takeSpills()
	d.engine.mu.Unlock()

	for _, dl := range deliveries {
		d.partition.RecordOutcome(dl.backlogOutcome())
	}
}

// takeSpills takes an equal part from each lane, so that no lane waits for the rows of another.
func (d *Dispatcher) takeSpills() (deliveries []*delivery) {
	for _, l := range d.spillers {
		n := min(len(l.spills), 1+spillsPerRound/len(d.spillers))
		deliveries = append(deliveries, l.spills[:n]...)
		clear(l.spills[:n])
		l.spills = l.spills[n:]
		if len(l.spills) == 0 {
			l.spills = nil
		}

		d.spilling -= n
		l.requestEvents()
		l.requestPassing()
	}

	d.spillers = slices.DeleteFunc(d.spillers, func(l *lane) bool { return len(l.spills) == 0 })
	return deliveries
}

// spillInFlight writes a row for a delivery that is being attempted, so that the cursor can pass it. The attempt's
// outcome is recorded after the row.
func (d *Dispatcher) spillInFlight(dl *delivery, row *relay.Outcome) {
	d.partition.RecordOutcome(row)
	d.engine.mu.Lock()
	held := dl.endRow()
	d.engine.mu.Unlock()
	if held != nil {
		d.partition.RecordOutcome(held)
	}
}

// backlogOutcome returns the outcome that gives a delivery a backlog row.
func (dl *delivery) backlogOutcome() *relay.Outcome {
	o := dl.newOutcome()
	o.State = relay.Backlog
	o.OrderingGroup = dl.orderingGroup
	o.HadRow = dl.parked
	return o
}
