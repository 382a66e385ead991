package deliver

import (
	"errors"
	"slices"
	"time"
)

// This file keeps the right probe in the queue of a lane whose circuit breaker is open. A run of bad events opens the
// breaker as an outage does, and only a good event can show the difference. So the lane goes through all deliveries that
// could start, and sets them aside as candidates. Their rows don't change, so a new leader needs to know nothing of it.

// hold is the state of that search. Engine.mu guards it. Only Dispatcher.run ends it.
type hold struct {
	candidates candidates
	probe      *delivery // the chosen candidate, until it starts
	listed     bool      // the lane is in Dispatcher.held
	nextStepAt time.Time
}

const (
	// holdStepEvery is how often a lane that has a probe looks at new deliveries.
	holdStepEvery = time.Second
	// holdStepsPerRound lets the reads of other lanes continue while many are on hold.
	holdStepsPerRound = 4
	// maxCandidates limits the time to sort them when a hold ends.
	maxCandidates = 1 << 20
)

// setBreakerOpen lets the endpoint's lanes begin or end their holds.
func (ep *endpoint) setBreakerOpen(open bool) {
	if !open && !ep.breakerOpen {
		return
	}

	ep.breakerOpen = open
	for _, l := range ep.lanes {
		l.updateHold()
	}
}

// needsHold reports whether it matters which delivery is the next probe.
func (l *lane) needsHold() bool {
	return l.endpoint.breakerOpen && !l.endpoint.lastFailure.Unreachable() && !l.paused && !l.deleted
}

// updateHold begins a hold if the lane needs one, and lets Dispatcher.run take the next step if there is any.
func (l *lane) updateHold() {
	if l.hold == nil && l.needsHold() {
		l.hold = &hold{}
	}
	h := l.hold
	if h == nil || h.listed {
		return
	}

	if l.needsHold() {
		hasProbe := l.hasProbe()
		needsProbe := !hasProbe && h.candidates.n+l.queue.Len() > 0
		hasNews := l.queue.Len() > 1 || l.hasAnyRows() && h.candidates.n < maxCandidates
		if !needsProbe && !hasNews || len(l.inFlight) > 0 { // the result of an attempt changes the choice
			return
		}

		wait := h.nextStepAt.Sub(l.d.engine.opt.Now())
		if hasProbe && wait > 0 && wait <= holdStepEvery { // after a longer wait, the clock was set back
			l.endpoint.wakeAt(h.nextStepAt)
			return
		}
	}

	h.listed = true
	l.d.held.Push(l)
	l.d.wake()
}

// hasProbe reports whether the chosen probe is the next delivery. The lane is on hold.
func (l *lane) hasProbe() bool { return l.queue.Len() > 0 && l.queue.at(0) == l.hold.probe }

// advanceHolds takes the next step of some holds.
func (d *Dispatcher) advanceHolds() (err error) {
	d.engine.mu.Lock()
	var steps []func() error
	for range min(d.held.Len(), holdStepsPerRound) {
		if l := d.held.Pop(); l.needsHold() {
			steps = append(steps, l.searchProbe)
		} else {
			steps = append(steps, l.endHold)
		}
	}
	d.engine.mu.Unlock()

	for _, step := range steps {
		err = errors.Join(err, step())
	}
	return err
}

// searchProbe adds the next deliveries to the candidates, and leaves only the best candidate in the queue.
func (l *lane) searchProbe() (err error) {
	e := l.d.engine
	e.mu.Lock()
	defer e.mu.Unlock()
	h := l.hold

	if h.candidates.n < maxCandidates {
		e.mu.Unlock()
		err = l.refill()
		e.mu.Lock()
	}
	l.setAside()
	if err == nil {
		err = l.chooseProbe()
	}

	if !l.hasAnyRows() {
		h.nextStepAt = e.opt.Now().Add(holdStepEvery)
	}
	h.listed = false
	l.updateMaintenance()
	return err
}

// setAside turns the deliveries in the queue into candidates, except the probe. New ones need a row first.
func (l *lane) setAside() {
	h := l.hold
	for _, dl := range l.dequeue(func(dl *delivery) bool { return dl != h.probe }) {
		if !dl.parked {
			l.spill(dl)
			continue
		}

		l.unpark(dl.sequence)
		h.candidates.add(dl, &l.failures)
		if l.isOrdered(dl.orderingGroup) { // it stays the active delivery of its key
			l.ordering.spillBehindHead(l.ordering.queue(dl.orderingGroup))
		}
	}
}

// chooseProbe replaces the probe if there is a better candidate. It releases Engine.mu while it reads.
func (l *lane) chooseProbe() error {
	h := l.hold
	eventType, sequence, ok := h.candidates.best(&l.failures)
	if !ok || len(l.inFlight) > 0 || l.hasProbe() && h.probe.sequence == sequence {
		return nil
	}

	for _, dl := range l.dequeue(func(dl *delivery) bool { return dl == h.probe }) {
		l.unpark(dl.sequence) // it is still a candidate
	}

	l.d.engine.mu.Unlock()
	taken, err := l.queueRows([]uint64{sequence}, fromDue)
	l.d.engine.mu.Lock()

	h.probe = l.parked[sequence]
	queued := l.queue.remove(func(dl *delivery) bool { return dl == h.probe })
	if len(queued) > 0 {
		l.queue.pushFront(h.probe)
	} else if taken > 0 { // it has ended, or is not due
		h.candidates.remove(eventType, sequence)
	}
	return err
}

// endHold returns the candidates to the lane, in the order of their events. If their type may be the cause of the
// failures, they take turns with new events instead of coming before them.
func (l *lane) endHold() error {
	e := l.d.engine
	e.mu.Lock()
	defer e.mu.Unlock()

	var suspected, others []uint64
	for eventType, c := range l.hold.candidates.byType {
		all := c.all.Peek(c.all.Len())
		if l.failures.ofType[eventType] != 0 && l.endpoint.lastFailure.MayBeAboutEvent() {
			suspected = append(suspected, all...)
		} else {
			others = append(others, all...)
		}
	}

	e.mu.Unlock()
	slices.Sort(suspected)
	slices.Sort(others)
	e.mu.Lock()

	for _, sequence := range suspected {
		l.due.Push(sequence)
	}
	for _, sequence := range others {
		l.backlog.late.Push(sequence)
		l.backlog.exists = true
	}

	l.hold = nil
	l.updateMaintenance()
	l.dropIfDeleted()
	l.d.wake()
	return nil
}
