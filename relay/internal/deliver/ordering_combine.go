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

// beginCombination has the deliveries of a key combined, from its active one on. The caller has returned that one to
// the waiting ones, or left it in its row. The winners take over its wait.
func (o *orderQueues) beginCombination(q *orderQueue, since time.Time, waitsSince int64) {
	head := q.head
	delete(o.keyOf, head)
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

// stepResult is what a step of a combination has done.
type stepResult struct {
	skips    []*relay.Outcome // the caller must record them
	combined int
	err      error
}

// takeSteps takes some of the steps that combinations have asked for. Unlike the other functions here, it takes
// Engine.mu.
func (d *Dispatcher) takeSteps() error {
	for done, found := 0, true; done < maxRun && found; {
		var result stepResult
		d.engine.withReads(func() *rowRead {
			found = d.steps.Len() > 0
			if !found {
				return nil
			}
			return d.steps.Pop().step(&result)
		})
		done += 1 + result.combined

		d.engine.stats.superseded.Add(uint64(len(result.skips)))
		for _, o := range result.skips {
			d.partition.RecordOutcome(o)
		}
		if result.err != nil {
			return result.err
		}
	}
	return nil
}

// step combines the next deliveries of the key, or starts its first winner.
func (c *combination) step(result *stepResult) *rowRead {
	l := c.queues.lane
	q := c.q
	latest := c.queues.latest

	switch {
	case l.ordering != c.queues || c.awaitsOutcomes(): // its deliveries may have got rows since the request
		c.queued = false
		return nil
	case c.decided:
		return c.endStep(nil, latest, result)
	case !q.hasRows || q.waiting.Len() >= maxRun:
		return c.endStep(c.runOf(nil, latest), latest, result)
	}

	after := c.firstWinner - 1
	if n := q.waiting.Len(); n > 0 {
		after = q.waiting.At(n - 1).sequence
	}
	before := q.firstGap()

	var rows []*delivery
	l.settledDuringRead = map[uint64]bool{}
	return &rowRead{
		load: func() { rows, result.err = l.readReplaceable(latest, q.key, after, before) },
		resume: func() *rowRead {
			run := c.runOf(rows, latest)
			l.settledDuringRead = nil
			return c.endStep(run, latest, result)
		},
	}
}

func (c *combination) endStep(run []*delivery, latest *relay.LatestOnly, result *stepResult) *rowRead {
	c.queued = false
	if result.err != nil || c.queues.lane.ordering != c.queues {
		c.requestStep()
		return nil
	}

	result.skips = c.supersede(run, latest)
	result.combined = len(run)
	if len(result.skips) > 0 {
		return nil
	}
	return c.startWinner(result)
}

// runOf returns the first deliveries of the key, up to one that can't be replaced. rows follow those in memory.
func (c *combination) runOf(rows []*delivery, latest *relay.LatestOnly) (run []*delivery) {
	l := c.queues.lane
	q := c.q

	// A delivery that has ended or will be cancelled must not win.
	ended := func(dl *delivery) bool {
		return l.settledDuringRead[dl.sequence] || l.d.erasures.includes(dl.windowEvent)
	}

	for i := range q.waiting.Len() {
		switch dl := q.waiting.At(i); {
		case ended(dl) || l.isExpired(dl):
		case len(run) == maxRun || !isReplaceable(latest, dl):
			return run
		default:
			run = append(run, dl)
		}
	}
	for _, dl := range slices.DeleteFunc(rows, ended) {
		startedUnordered := l.parked[dl.sequence] != nil
		if startedUnordered || l.mayFollowUnread(dl.sequence, q.key) {
			break
		}
		run = append(run, dl)
	}
	return run
}

// readReplaceable returns the deliveries of an ordering group's rows between two sequences, without their data. It stops
// at one that can't be replaced.
func (l *lane) readReplaceable(latest *relay.LatestOnly, key, after, before uint64) (found []*delivery, err error) {
	r := l.d.partition.Reader()
	for row := range partitionstate.OrderingGroupRows(r, l.webhook, key, after, &err) {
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
		if !isReplaceable(latest, dl) || l.isEarly(dl) {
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

// startWinner ends the combining.
func (c *combination) startWinner(result *stepResult) *rowRead {
	q := c.q
	q.head = 0
	if q.waiting.Len() > 0 || !q.hasRows {
		c.queues.startNext(q)
		c.end()
		return nil
	}

	q.wantsRows = true
	return c.queues.lane.readNextOfKey(q.key, func(err error) {
		result.err = err
		c.end()
	})
}

func (c *combination) end() {
	o := c.queues
	o.combining--
	if c.decided {
		o.combiningTook = time.Since(c.began)
	}
	for _, l := range o.lane.endpoint.lanes {
		l.d.engine.schedule(l)
	}
}
