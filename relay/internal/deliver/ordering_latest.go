package deliver

import (
	"math"
	"reflect"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
)

// This file decides when the waiting deliveries of an ordering key are combined (relay.LatestOnly), and
// ordering_combine.go does it. Callers hold Engine.mu.

// Like headUnknown, these mark a queue that must not start a delivery yet. Its first delivery stays among the waiting
// ones, so erasure, expiry and spilling need no special case for it.
const (
	headGathering = math.MaxUint64 - 1 // it waits for relay.LatestOnly.WaitMs
	headCombining = math.MaxUint64 - 2 // see combination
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
		o.lane.endpoint.withoutKeys = withoutKeys{}
	}
	if !changed && !w.DeliveriesPaused() {
		return
	}

	for _, q := range o.byKey {
		if q.head != headCombining {
			q.combination = nil // its winners may be outdated
		}
		if changed {
			o.stopGathering(q)
		}
	}
}

// sendsLatestOnly reports whether the lane combines deliveries.
func (l *lane) sendsLatestOnly() bool { return l.ordering != nil && l.ordering.latest != nil }

// withoutKeys describes a webhook's last new deliveries that have a type of relay.LatestOnly, but no ordering key.
type withoutKeys struct {
	inARow int
	lastAt time.Time
}

// countWithoutKey updates endpoint.withoutKeys for a new delivery.
func (l *lane) countWithoutKey(dl *delivery, now time.Time) {
	if !l.sendsLatestOnly() || !catalogue.AnyMatches(l.ordering.latest.Events, dl.eventType) {
		return
	}

	w := &l.endpoint.withoutKeys
	if dl.orderingGroup != 0 {
		w.inARow = 0
		return
	}
	w.inARow++
	w.lastAt = now
}

// areRecent reports whether two deliveries could have been combined lately, if they had had keys. That ends by itself,
// because the events that have got keys since may all go to other nodes.
func (w *withoutKeys) areRecent(now time.Time) bool {
	const forgetAfter = 10 * time.Minute
	return w.inARow >= 2 && now.Sub(w.lastAt) < forgetAfter
}

// hasWon reports whether a delivery was kept when its key had the turn. It is not replaced any more, because one of
// two alternating event types would otherwise never be sent.
func (q *orderQueue) hasWon(dl *delivery) bool {
	return q != nil && q.combination != nil && dl.sequence <= q.combination.lastWinner
}

// gatherTime returns how long a delivery that is due waits for newer ones.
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
	age := d.clock.now().Sub(time.UnixMilli(first.dueAt()))
	if age < 0 || age >= wait { // it is negative if the partition's time was set back
		return
	}

	q.head = headGathering
	o.after(wait-age, func() { o.stopGathering(q) })
}

// after calls fn later with Engine.mu held, unless the queues are no longer in use.
func (o *orderQueues) after(wait time.Duration, fn func()) {
	d := o.lane.d
	time.AfterFunc(wait, func() {
		d.engine.mu.Lock()
		defer d.engine.mu.Unlock()
		if o.lane.ordering == o && !d.stopped {
			fn()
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

// maxDistinctUnread limits orderQueues.distinctUnread. A key takes less memory there than it does with a row.
const maxDistinctUnread = 1 << 20

// noteUnreadKey updates orderQueues.distinctUnread for a new event, before the lane leaves it unread.
func (l *lane) noteUnreadKey(key uint64) {
	o := l.ordering
	if o == nil {
		return
	}
	if knowsAllKeys := !l.position.behind() && !l.d.cursor.restoring && !o.rowsUnknown; knowsAllKeys {
		o.distinctUnread = map[uint64]struct{}{}
	}

	_, repeated := o.distinctUnread[key]
	switch {
	case o.distinctUnread == nil || key == 0:
	case l.delays(): // its unread events must take no memory
		o.distinctUnread = nil
	case o.latest == nil || repeated || o.byKey[key] != nil || len(o.distinctUnread) == maxDistinctUnread:
		o.distinctUnread = nil
	default:
		o.distinctUnread[key] = struct{}{}
	}
}

// hurryToNewest gives rows to the lane's unread events, because they can't replace older ones otherwise. Rows about
// double the cost of a burst, so none are written if the lane will soon have sent the events, or if no key has two
// events, as in an import.
func (l *lane) hurryToNewest() {
	const soon = 10 // seconds

	p := &l.position
	mayReplace := l.sendsLatestOnly() && l.hasDueEvents() && l.ordering.distinctUnread == nil
	if mayReplace && !l.readsEarly() && p.lastUnread-p.firstUnread > uint64(soon*l.throughput.recent()) {
		l.rowsThrough = max(l.rowsThrough, p.lastUnread)
	}
}

// mustCombine reports whether a delivery in the lane's queue may have been replaced by one that waits behind it.
func (l *lane) mustCombine(dl *delivery) bool {
	if !l.sendsLatestOnly() || !isReplaceable(l.ordering.latest, dl) || l.isExpired(dl) {
		return false
	}

	q := l.ordering.byKey[dl.orderingGroup]
	hasOthers := q != nil && q.head == dl.sequence && (q.waiting.Len() > 0 || q.hasRows)
	return hasOthers && !q.hasWon(dl) && l.ordering.mayBeInProgressFor(q) <= 0
}

// noteAttempt records the committed outcome of an attempt. A winner that has failed can be replaced again.
func (q *orderQueue) noteAttempt(out *relay.Outcome) {
	q.attempted = true
	q.unansweredAt = time.Time{}
	if out.State != relay.Retrying || q.head != out.Sequence {
		return
	}

	q.combination = nil
	if out.TimedOut() {
		q.unansweredAt = time.UnixMilli(out.StartedAt)
	}
}

// mayBeInProgressFor returns for how much longer the receiver may work on a request of a key's active delivery, because
// it has timed out or an earlier leader may have sent it. If the delivery were skipped, that request could overwrite
// the newer state. So it is sent again first, and the receiver recognizes the other request as a duplicate.
func (o *orderQueues) mayBeInProgressFor(q *orderQueue) time.Duration {
	d := o.lane.d
	sentAt := q.unansweredAt
	if !q.attempted && q.head <= d.inherited {
		sentAt = d.startedAt
	}
	return sentAt.Add(2 * o.lane.endpoint.timeout).Sub(d.engine.opt.Now())
}

// replaceFailedHead has a key combined whose active delivery waits for a retry or a resend, unless that was done with
// the same rows. A delivery that is due is combined when its turn comes.
func (o *orderQueues) replaceFailedHead(q *orderQueue) {
	l := o.lane
	rows := keyRows{q.head, q.written}
	hasNews := q.waiting.Len() > 0 || q.hasRows && rows != q.combined
	if o.latest == nil || !q.headHasFailed() || !hasNews || l.parked[q.head] != nil {
		return
	}
	if wait := o.mayBeInProgressFor(q); wait > 0 {
		o.after(wait, func() { o.replaceFailedHead(q) })
		return
	}

	o.spillWaiting(q)
	l.d.wake()
	q.hasRows = true
	q.combined = rows
	now := l.d.engine.opt.Now()
	o.beginCombination(q, now, now.UnixMilli())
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
		perSecond += l.throughput.recent() / events
		ahead = max(ahead, 2*l.ordering.combiningTook)
		behind = behind || l.hasDueEvents()
	}

	if behind { // unread events may replace the winners, so reading them comes first
		return requests == 0
	}
	return float64(requests) <= float64(perSecond)*min(ahead, maxCombineAhead).Seconds()
}

// beginCombinations takes the deliveries that may have been replaced out of the lane's next request, and has their keys
// combined. It reports whether there were any. They use no permit of the webhook.
func (l *lane) beginCombinations() bool {
	o := l.ordering
	first := l.queue.At(0)
	if o.byKey[first.orderingGroup].hasWon(first) {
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

	l.throughput.measure(l.d.engine.opt.Now())
	l.queue.Served(first.source)

	var unchanged []*delivery
	for range n {
		if dl := l.popFirst(); l.mustCombine(dl) {
			q := o.byKey[dl.orderingGroup]
			q.waiting.PushFront(dl)
			l.countQueued(dl, 1)
			o.beginCombination(q, dl.since, dl.waitsSince)
		} else {
			unchanged = append(unchanged, dl)
		}
	}
	for _, dl := range slices.Backward(unchanged) {
		l.pushFront(dl)
	}
	return true
}
