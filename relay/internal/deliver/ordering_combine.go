package deliver

import (
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// maxRun is how many deliveries of a key are combined in one step, and about how many in one round of Dispatcher.run.
const maxRun = 1000

// maxWinnersInARow is how many winners of a key pass the other keys. A key may have the events of many customers.
const maxWinnersInARow = 8

// keyTurn is the turn of an ordering key whose waiting deliveries are combined. Dispatcher.run records the replaced
// ones as superseded. When that is committed, the others, the winners, go from the front of the lane's queue, one after
// the other. Engine.mu guards it.
type keyTurn struct {
	queues *orderQueues
	q      *orderQueue

	// The winners inherit these from the delivery whose turn it was.
	since      time.Time
	waitsSince int64

	began   time.Time
	started int // winners so far

	newest      uint64 // the partition's last event when the turn began; a steady stream can't prolong the turn
	firstWinner uint64 // sequences, as far as the deliveries have been combined
	lastWinner  uint64
	awaited     uint64 // the next step waits for the key's outcomes up to this sequence
	queued      bool   // it is in Dispatcher.steps
	decided     bool   // the next step ends the combining
}

// beginTurn has the deliveries of a key combined, from its active one on. The caller has returned that one to the
// waiting ones, or left it in its row. The winners take over its wait.
func (o *orderQueues) beginTurn(q *orderQueue, since time.Time, waitsSince int64) {
	head := q.head
	delete(o.groupOf, head)
	q.head = headCombining

	o.combining++
	q.turn = &keyTurn{
		queues:      o,
		q:           q,
		since:       since,
		waitsSince:  waitsSince,
		began:       time.Now(),
		newest:      o.lane.d.newest,
		firstWinner: head,
		lastWinner:  head,
		awaited:     o.lane.d.newest,
	}
	q.turn.requestStep()
}

// keepsTurn reports whether the key's next winner goes before the other keys.
func (q *orderQueue) keepsTurn() bool { return q.turn != nil && q.turn.started < maxWinnersInARow }

// awaitsOutcomes reports whether the key's rows are about to change, so that they must not be read yet.
func (t *keyTurn) awaitsOutcomes() bool {
	return slices.ContainsFunc(t.q.uncommitted, func(sequence uint64) bool { return sequence <= t.awaited })
}

// requestStep has Dispatcher.run take the next step, unless outcomes must be committed first.
func (t *keyTurn) requestStep() {
	if t.queued || t.awaitsOutcomes() {
		return
	}

	t.queued = true
	l := t.queues.lane
	l.d.steps.Push(l.webhook, t)
	l.d.wake()
}

// step combines the next deliveries of the key, or starts its first winner. It returns the outcomes that the caller
// must record, and releases Engine.mu meanwhile.
func (t *keyTurn) step() (skips []*relay.Outcome, combined int, err error) {
	o := t.queues
	if o.lane.ordering != o || t.awaitsOutcomes() { // its deliveries may have got rows since the request
		t.queued = false
		return nil, 0, nil
	}

	var run []*delivery
	latest := o.latest
	if !t.decided {
		run, err = t.readRun(latest)
	}

	t.queued = false
	if err != nil || o.lane.ordering != o {
		t.requestStep()
		return nil, 0, err
	}

	skips = t.supersede(run, latest)
	if len(skips) == 0 {
		err = t.startWinner()
	}
	return skips, len(run), err
}

// readRun returns the first deliveries of the key, up to one that can't be replaced. Those from rows have no data. It
// releases Engine.mu meanwhile.
func (t *keyTurn) readRun(latest *relay.LatestOnly) (run []*delivery, err error) {
	l := t.queues.lane
	q := t.q

	var rows []*delivery
	l.settledDuringRead = map[uint64]bool{}
	defer func() { l.settledDuringRead = nil }()

	if q.hasRows && q.waiting.Len() < maxRun {
		after := t.firstWinner - 1
		if n := q.waiting.Len(); n > 0 {
			after = q.waiting.At(n - 1).sequence
		}
		before := t.queues.firstGap(q)

		l.d.engine.mu.Unlock()
		rows, err = l.readReplaceable(latest, q.group, after, before)
		l.d.engine.mu.Lock()
		if err != nil {
			return nil, err
		}
	}

	// A delivery that has ended or will be cancelled must not win.
	ended := func(dl *delivery) bool {
		return l.settledDuringRead[dl.sequence] || l.d.erasures.includes(dl.windowEvent)
	}

	for i := range q.waiting.Len() {
		switch dl := q.waiting.At(i); {
		case ended(dl) || l.isExpired(dl):
		case len(run) == maxRun || !isReplaceable(latest, dl):
			return run, nil
		default:
			run = append(run, dl)
		}
	}
	for _, dl := range slices.DeleteFunc(rows, ended) {
		if l.parked[dl.sequence] != nil { // it is in flight since before the lane was ordered
			break
		}
		run = append(run, dl)
	}
	return run, nil
}

// readReplaceable returns the deliveries of an ordering group's rows between two sequences, without their data. It stops
// at one that can't be replaced.
func (l *lane) readReplaceable(latest *relay.LatestOnly, group, after, before uint64) (found []*delivery, err error) {
	r := l.d.partition.Reader()
	for row := range partitionstate.OrderingGroupRows(r, l.webhook, group, after, &err) {
		if row.Sequence >= before || len(found) == maxRun {
			break
		}

		events, err := partitionstate.LoadHeaders(r, []uint64{row.Sequence}, l.webhook)
		if err != nil {
			return nil, err
		}
		if len(events) == 0 || events[0].ErasedAt != 0 {
			continue
		}

		dl := l.newParked(events[0], row.DeliveryRow, turn.FromKey)
		if !isReplaceable(latest, dl) {
			break
		}
		found = append(found, dl)
	}
	return found, err
}

// supersede keeps the newest delivery of each subject in a run, and returns the outcomes of the others.
func (t *keyTurn) supersede(run []*delivery, latest *relay.LatestOnly) (skips []*relay.Outcome) {
	if len(run) == 0 {
		return nil
	}

	winners := map[subject]*delivery{}
	for _, dl := range run {
		best := winners[dl.subject()]
		if best == nil || latest.Replaces(dl.order(), best.order()) {
			winners[dl.subject()] = dl
		}
	}

	o := t.queues
	replaced := map[*delivery]bool{}
	last := run[len(run)-1].sequence
	t.firstWinner = last
	for _, dl := range run {
		winner := winners[dl.subject()]
		if dl == winner {
			t.firstWinner = min(t.firstWinner, dl.sequence)
			t.lastWinner = dl.sequence
			continue
		}

		skips = append(skips, supersededOutcome(dl, winner.id))
		replaced[dl] = true
		o.awaitOutcome(t.q, dl.sequence)
	}

	if len(skips) == 0 {
		return nil
	}

	for _, dl := range t.q.waiting.Remove(func(dl *delivery) bool { return replaced[dl] }) {
		o.lane.countQueued(dl, -1)
	}
	o.lane.requestEvents()

	// Each step reads the winners again, so it is repeated only while most deliveries are replaced.
	t.decided = len(skips) < maxRun/2 || last >= t.newest
	t.awaited = max(t.awaited, last)
	return skips
}

// startWinner ends the combining. It releases Engine.mu meanwhile.
func (t *keyTurn) startWinner() (err error) {
	o := t.queues
	q := t.q

	q.head = 0
	if q.waiting.Len() == 0 && q.hasRows {
		q.wantsRows = true
		err = o.lane.readNextOfGroup(q.group)
	} else {
		o.startNext(q)
	}

	o.combining--
	if t.decided {
		o.combiningTook = time.Since(t.began)
	}
	for _, l := range o.lane.endpoint.lanes {
		l.d.engine.schedule(l)
	}
	return err
}
