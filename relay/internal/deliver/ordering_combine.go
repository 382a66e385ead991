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

// combination is the choice among the waiting deliveries of an ordering key. Dispatcher.run records the replaced
// ones as superseded. When that is committed, the others, the winners, go from the front of the lane's queue, one after
// the other. Engine.mu guards it.
type combination struct {
	queues *orderQueues
	q      *orderQueue

	// The winners inherit these from the delivery whose turn it was.
	since      time.Time
	waitsSince int64

	began   time.Time
	started int // winners so far

	newest      uint64 // the partition's last event when it began; a steady stream can't prolong it
	firstWinner uint64 // sequences, as far as the deliveries have been combined
	lastWinner  uint64
	awaited     uint64 // the next step waits for the key's outcomes up to this sequence
	queued      bool   // it is in Dispatcher.steps
	decided     bool   // the next step ends the combining
}

// beginCombination has the deliveries of a key combined, from its active one on. The caller has returned that one to the
// waiting ones, or left it in its row. The winners take over its wait.
func (o *orderQueues) beginCombination(q *orderQueue, since time.Time, waitsSince int64) {
	head := q.head
	delete(o.groupOf, head)
	q.head = headCombining

	o.combining++
	q.combination = &combination{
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
	q.combination.requestStep()
}

// keepsTurn reports whether the key's next winner goes before the other keys.
func (q *orderQueue) keepsTurn() bool {
	return q.combination != nil && q.combination.started < maxWinnersInARow
}

// awaitsOutcomes reports whether the key's rows are about to change, so that they must not be read yet.
func (c *combination) awaitsOutcomes() bool {
	return slices.ContainsFunc(c.q.uncommitted, func(sequence uint64) bool { return sequence <= c.awaited })
}

// requestStep has Dispatcher.run take the next step, unless outcomes must be committed first.
func (c *combination) requestStep() {
	if c.queued || c.awaitsOutcomes() {
		return
	}

	c.queued = true
	l := c.queues.lane
	l.d.steps.Push(l.webhook, c)
	l.d.wake()
}

// step combines the next deliveries of the key, or starts its first winner. It returns the outcomes that the caller
// must record, and releases Engine.mu meanwhile.
func (c *combination) step() (skips []*relay.Outcome, combined int, err error) {
	o := c.queues
	if o.lane.ordering != o || c.awaitsOutcomes() { // its deliveries may have got rows since the request
		c.queued = false
		return nil, 0, nil
	}

	var run []*delivery
	latest := o.latest
	if !c.decided {
		run, err = c.readRun(latest)
	}

	c.queued = false
	if err != nil || o.lane.ordering != o {
		c.requestStep()
		return nil, 0, err
	}

	skips = c.supersede(run, latest)
	if len(skips) == 0 {
		err = c.startWinner()
	}
	return skips, len(run), err
}

// readRun returns the first deliveries of the key, up to one that can't be replaced. Those from rows have no data. It
// releases Engine.mu meanwhile.
func (c *combination) readRun(latest *relay.LatestOnly) (run []*delivery, err error) {
	l := c.queues.lane
	q := c.q

	var rows []*delivery
	l.settledDuringRead = map[uint64]bool{}
	defer func() { l.settledDuringRead = nil }()

	if q.hasRows && q.waiting.Len() < maxRun {
		after := c.firstWinner - 1
		if n := q.waiting.Len(); n > 0 {
			after = q.waiting.At(n - 1).sequence
		}
		before := c.queues.firstGap(q)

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
func (c *combination) supersede(run []*delivery, latest *relay.LatestOnly) (skips []*relay.Outcome) {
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

	o := c.queues
	replaced := map[*delivery]bool{}
	last := run[len(run)-1].sequence
	c.firstWinner = last
	for _, dl := range run {
		winner := winners[dl.subject()]
		if dl == winner {
			c.firstWinner = min(c.firstWinner, dl.sequence)
			c.lastWinner = dl.sequence
			continue
		}

		skips = append(skips, supersededOutcome(dl, winner.id))
		replaced[dl] = true
		o.awaitOutcome(c.q, dl.sequence)
	}

	if len(skips) == 0 {
		return nil
	}

	for _, dl := range c.q.waiting.Remove(func(dl *delivery) bool { return replaced[dl] }) {
		o.lane.countQueued(dl, -1)
	}
	o.lane.requestEvents()

	// Each step reads the winners again, so it is repeated only while most deliveries are replaced.
	c.decided = len(skips) < maxRun/2 || last >= c.newest
	c.awaited = max(c.awaited, last)
	return skips
}

// startWinner ends the combining. It releases Engine.mu meanwhile.
func (c *combination) startWinner() (err error) {
	o := c.queues
	q := c.q

	q.head = 0
	if q.waiting.Len() == 0 && q.hasRows {
		q.wantsRows = true
		err = o.lane.readNextOfGroup(q.group)
	} else {
		o.startNext(q)
	}

	o.combining--
	if c.decided {
		o.combiningTook = time.Since(c.began)
	}
	for _, l := range o.lane.endpoint.lanes {
		l.d.engine.schedule(l)
	}
	return err
}
