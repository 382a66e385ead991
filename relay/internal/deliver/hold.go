package deliver

import (
	"cmp"
	"errors"
	"slices"
	"time"
)

// This file keeps the right probe in the queue of a lane whose circuit breaker is open. A run of bad events opens the
// breaker as an outage does, and only a good event can show the difference. So the lane goes through all deliveries
// that could start, and sets them aside as candidates. Their rows don't change, so a new leader just starts again.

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
	holdStepsPerRound = 16
	// maxCandidates limits the time to sort them when a hold ends.
	maxCandidates = 1 << 20
	// fewKeys is how many failing ordering keys take turns across partitions. More would delay the turn of a good type.
	fewKeys = 5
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

	if !l.wantsAnyRows() {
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
		l.addCandidate(dl)
	}
}

// addCandidate leaves a delivery on disk until it is chosen or the hold ends. It stays the active one of its key.
func (l *lane) addCandidate(dl *delivery) {
	l.hold.candidates.add(dl)
	if l.isOrdered(dl.orderingGroup) {
		l.ordering.spillBehindHead(l.ordering.queue(dl.orderingGroup))
	}
}

// probeRank is waitingSince while the breaker is open. A lane with a type that has not failed is first. If few keys
// fail, they take turns. Otherwise the last failure of the type counts as much as the lane's last request, so that both
// take turns.
func (l *lane) probeRank() int64 {
	servedAt := max(l.queue.servedAt.UnixMilli(), 1)
	if l.hold == nil || l.hold.candidates.n == 0 {
		return servedAt
	}

	failures := &l.endpoint.failures
	eventType, failedAt := l.hold.candidates.bestType(failures)
	if failedAt == 0 {
		return 0
	}

	if len(failures.keys) == 0 || len(failures.keys) > fewKeys {
		return (failedAt + servedAt) / 2
	}

	// A key that has not failed waits for its lane's turn. If it came first, each node would try several bad ones.
	_, keyFailedAt := l.hold.candidates.byType[eventType].bestKey(failures)
	return cmp.Or(keyFailedAt, servedAt)
}

// chooseProbe replaces the probe if there is a better candidate. It releases Engine.mu while it reads.
func (l *lane) chooseProbe() error {
	h := l.hold
	eventType, sequence, ok := h.candidates.best(&l.endpoint.failures)
	if !ok || len(l.inFlight) > 0 || l.hasProbe() && h.probe.sequence == sequence {
		return nil
	}

	for _, dl := range l.dequeue(func(dl *delivery) bool { return dl == h.probe }) {
		l.unpark(dl.sequence) // it is still a candidate
	}

	l.d.engine.mu.Unlock()
	taken, err := l.queueRows([]uint64{sequence}, fromHold)
	l.d.engine.mu.Lock()

	h.probe = nil
	queued := l.queue.remove(func(dl *delivery) bool { return dl == l.parked[sequence] })
	if len(queued) > 0 {
		h.probe = queued[0]
		l.queue.pushFront(h.probe)
	} else if taken > 0 { // it has ended, or is not due
		h.candidates.remove(eventType, sequence)
	}
	return err
}

// endHold returns the candidates to the lane, in the order of their events. Resends take turns with new events again,
// and so do the deliveries of a type that may have caused the failures. All others come before new events.
func (l *lane) endHold() error {
	e := l.d.engine
	e.mu.Lock()
	defer e.mu.Unlock()

	var inTurns, first []uint64
	for eventType, c := range l.hold.candidates.byType {
		suspected := l.endpoint.failures.ofType[eventType] != 0 && l.endpoint.lastFailure.MayBeAboutEvent()
		for _, packed := range c.all.Peek(c.all.Len()) {
			if sequence, resent := unpackCandidate(packed); resent || suspected {
				inTurns = append(inTurns, sequence)
			} else {
				first = append(first, sequence)
			}
		}
	}

	e.mu.Unlock()
	slices.Sort(inTurns)
	slices.Sort(first)
	e.mu.Lock()

	for _, sequence := range inTurns {
		l.dueResends.Push(sequence)
	}
	for _, sequence := range first {
		l.backlog.held.Push(sequence)
		l.backlog.exists = true
	}

	l.hold = nil
	l.updateMaintenance()
	l.dropIfDeleted()
	l.d.wake()
	return nil
}
