package deliver

import (
	"math"
	"reflect"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// This file decides when the waiting deliveries of an ordering key are combined (relay.LatestOnly), and
// ordering_combine.go does it. Callers hold Engine.mu.

// Like headUnknown, these mark a queue that must not start a delivery yet. Its first delivery stays among the waiting
// ones, so erasure, expiry and spilling need no special case for it.
const (
	headGathering = math.MaxUint64 - 1 // it waits for relay.LatestOnly.WaitMs
	headCombining = math.MaxUint64 - 2 // see keyTurn
)

// configureLatest applies the webhook's setting.
func (o *orderQueues) configureLatest(w *relay.Webhook) {
	was := o.latest
	o.latest = w.LatestOnly
	if was == nil {
		return
	}

	changed := !reflect.DeepEqual(was, o.latest)
	if changed {
		o.successors = nil
	} else if !w.DeliveriesPaused() {
		return
	}

	for _, q := range o.byGroup {
		if q.head != headCombining {
			q.turn = nil // its winners may be outdated
		}
		if changed {
			o.stopGathering(q)
		}
	}
}

// sendsLatestOnly reports whether the lane combines deliveries.
func (l *lane) sendsLatestOnly() bool { return l.ordering != nil && l.ordering.latest != nil }

// hasWon reports whether a delivery was kept when its key had the turn. It is not replaced any more, because one of
// two alternating event types would otherwise never be sent.
func (q *orderQueue) hasWon(dl *delivery) bool {
	return q != nil && q.turn != nil && dl.sequence <= q.turn.lastWinner
}

// gatherTime returns how long after its acceptance a delivery waits for newer ones.
func (o *orderQueues) gatherTime(dl *delivery) time.Duration {
	if !isReplaceable(o.latest, dl) {
		return 0
	}
	return time.Duration(o.latest.WaitMs) * time.Millisecond
}

// gather holds a queue without an active delivery while its first delivery waits for newer ones.
func (o *orderQueues) gather(q *orderQueue, first *delivery) {
	wait := o.gatherTime(first)
	if wait == 0 || q.head != 0 || q.hasWon(first) {
		return
	}

	d := o.lane.d
	age := d.clock.now().Sub(time.UnixMilli(first.acceptedAt))
	if age < 0 || age >= wait { // it is negative if the partition's time was set back
		return
	}

	q.head = headGathering
	time.AfterFunc(wait-age, func() {
		d.engine.mu.Lock()
		defer d.engine.mu.Unlock()
		if o.lane.ordering == o && !d.stopped {
			o.stopGathering(q)
		}
	})
}

// stopGathering starts a queue that gathers, unless the current setting lets it wait longer.
func (o *orderQueues) stopGathering(q *orderQueue) {
	if q.head == headGathering {
		q.head = 0
		o.startNext(q)
	}
}

// hurryToNewest gives rows to the lane's unread events, because they can't replace older ones otherwise. Rows about
// double the cost of a burst, so none are written if the lane will soon have sent the events.
func (l *lane) hurryToNewest() {
	const soon = 10 // seconds

	p := &l.position
	if l.sendsLatestOnly() && p.behind() && p.lastUnread-p.firstUnread > uint64(soon*l.pace.recent()) {
		l.hurryTo(p.lastUnread)
	}
}

// mustCombine reports whether a delivery in the lane's queue may have been replaced by one that waits behind it.
func (l *lane) mustCombine(dl *delivery) bool {
	if !l.sendsLatestOnly() || !isReplaceable(l.ordering.latest, dl) || l.isExpired(dl) {
		return false
	}

	q := l.ordering.byGroup[dl.orderingGroup]
	return q != nil && q.head == dl.sequence && !q.hasWon(dl) && (q.waiting.Len() > 0 || q.hasRows)
}

// awaitsWinners reports whether the lane's next request waits until some keys are combined.
func (l *lane) awaitsWinners() bool {
	switch {
	case !l.sendsLatestOnly() || l.queue.Ready() == 0:
		return false
	case l.batching.limits != nil && l.ordering.combining > 0: // the first winner would go alone
		return true
	case !l.mustCombine(l.queue.At(0)) || l.endpoint.mayCombine():
		return false
	}

	l.endpoint.wakeAt(l.d.engine.opt.Now().Add(leaseRetry)) // the lane that combines may lose its partition
	return true
}

// Keys are combined for the requests of about two commits, within these limits. With fewer, requests would wait for
// the commits. With more, winners would become outdated in the queue.
const (
	minCombineAhead = time.Second / 8
	maxCombineAhead = time.Second
)

// mayCombine reports whether the keys of another request may be combined now.
func (ep *endpoint) mayCombine() bool {
	var requests, perSecond int
	ahead := minCombineAhead
	behind := false
	for _, l := range ep.lanes {
		if !l.sendsLatestOnly() || l.d.stopped || !l.d.partition.HasLease() {
			continue
		}

		events := l.batching.maxEvents()
		requests += (l.ordering.combining + events - 1) / events
		perSecond += l.pace.recent() / events
		ahead = max(ahead, 2*l.ordering.combiningTook)
		behind = behind || l.position.behind()
	}

	if behind { // unread events may replace the winners, so reading them comes first
		return requests == 0
	}
	return float64(requests) <= float64(perSecond)*min(ahead, maxCombineAhead).Seconds()
}

// beginTurns takes the deliveries that may have been replaced out of the lane's next request, and has their keys
// combined. It reports whether there were any. They use no permit of the webhook.
func (l *lane) beginTurns() bool {
	o := l.ordering
	first := l.queue.At(0)
	if o.byGroup[first.orderingGroup].hasWon(first) {
		return false
	}

	n := min(l.queue.Ready(), l.batching.maxEvents())
	found := false
	for i := 0; i < n && !found; i++ {
		found = l.mustCombine(l.queue.At(i))
	}
	if !found {
		return false
	}

	l.pace.measure(l.d.engine.opt.Now())
	l.queue.Served(first.source)

	var unchanged []*delivery
	for range n {
		if dl := l.popFirst(); l.mustCombine(dl) {
			o.beginTurn(dl)
		} else {
			unchanged = append(unchanged, dl)
		}
	}
	for _, dl := range slices.Backward(unchanged) {
		l.pushFront(dl)
	}
	return true
}

// latestStep is work for relay.LatestOnly that reads the state. keyTurn and successors implement it.
type latestStep interface {
	// step returns the outcomes that the caller must record, and how many events it has looked at. It releases
	// Engine.mu meanwhile.
	step() (skips []*relay.Outcome, work int, err error)
}

func (l *lane) requestStep(s latestStep) {
	l.d.steps.Push(l.webhook, s)
	l.d.wake()
}

// takeSteps takes some of the steps that lanes have asked for. Unlike the other functions here, it takes Engine.mu.
func (d *Dispatcher) takeSteps() (err error) {
	e := d.engine
	e.mu.Lock()
	defer e.mu.Unlock()

	for done := 0; done < maxRun && d.steps.Len() > 0 && err == nil; {
		var skips []*relay.Outcome
		var work int
		skips, work, err = d.steps.Pop().step()
		done += 1 + work

		e.mu.Unlock()
		e.stats.superseded.Add(uint64(len(skips)))
		for _, o := range skips {
			d.partition.RecordOutcome(o)
		}
		e.mu.Lock()
	}
	return err
}
