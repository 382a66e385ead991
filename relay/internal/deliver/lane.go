package deliver

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
	"github.com/omnisales/edgerelay/relay/internal/deliver/pluginchain"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
	"github.com/omnisales/edgerelay/relay/internal/queue"
)

// lane is the queue of one webhook in one partition. Guarded by Engine.mu, unless a field says otherwise.
type lane struct {
	d          *Dispatcher
	webhook    uint32
	endpoint   *endpoint
	queued     bool       // it is in workers.ready
	awaitsPass bool       // it is in burstRest.lanes
	wokenBy    *semaphore // has scheduled it, and wakes its next endpoint after the lane's turn; nil: none has
	paused     bool       // the webhook is paused, off or quarantined
	waitsFor   relay.Wait // the last result of obstacle
	deleted    bool       // the webhook was deleted

	position      position
	isHolder      bool            // it is in cursor.holders
	readRequested bool            // it is in catchUp.wanting
	rowsThrough   uint64          // deliveries up to this event get rows instead of waiting
	givenUp       map[uint64]bool // unread deliveries that a user has given up, by sequence
	delay         delay

	groups        groups
	listing       *listing // nil: nothing is listed
	listsRows     bool     // it is in listings.ofRows
	passRequested bool     // it is in listings.passing
	queuedPassing int      // the part of queuedNew that has passed unread events

	spills []*delivery // they are in no queue and need a backlog row

	queue     turn.Queue[*delivery]
	queuedNew int // deliveries without a row that wait in memory, also behind their ordering key
	inFlight  inFlightSet
	// parked has the deliveries in memory that have a row, by sequence. It prevents reading a row twice.
	parked      map[uint64]*delivery
	parkedBytes int64
	typicalBody int // moving average of the sizes of bodies, in bytes
	backlog     backlog
	// The sequences of the deliveries that are due and have not been read.
	dueUnheld, dueDoubtful, dueRetries, dueResends, dueResendRetries, dueFailures queue.Numbers
	// settledDuringRead has the deliveries that became final while Dispatcher.run reads rows of the lane, because the
	// read may still return them. It is nil at other times.
	settledDuringRead map[uint64]bool
	ordering          *orderQueues // nil: the webhook is not ordered
	throughput        throughput
	batching          batching
	holdsEnded        [maxReleases + 1]int64 // the last ones, the oldest first, unix ms

	chains     pluginchain.Queue     // has a lock of its own
	chainsDone queue.Ring[*delivery] // in flight; their chain has run and they wait for a worker

	prepared      atomic.Pointer[sender.Webhook] // used without a lock
	badVersion    atomic.Pointer[relay.Webhook]  // could not be prepared, which was logged; used without a lock
	detailsBudget detailsBudget                  // has a lock of its own
}

// refresh applies the current version of the webhook. The lane of a deleted webhook is not paused, so its deliveries
// are taken and cancelled. The lane of a webhook that is not known yet is paused.
func (l *lane) refresh() {
	if w := l.d.engine.opt.Registry.Webhook(l.webhook); w != nil {
		l.paused = w.DeliveriesPaused()
		l.endpoint.configure(w)
		l.setOrdered(w.Ordered)
		if w.Ordered {
			l.ordering.configureLatest(w)
		}
		l.batching.configure(w)
		l.setDelay(w.DelayMS)
		l.setFairBy(w.FairBy)
	} else {
		l.batching = batching{open: l.batching.open}
		l.paused = !l.deleted
		if l.deleted {
			l.setOrdered(false) // cancellations need not wait for each other
			l.setDelay(0)
		} else {
			l.d.unknown = append(l.d.unknown, l)
			l.d.wake()
		}
	}
	l.updateMaintenance()
	l.requestPassing()
	l.d.engine.schedule(l)
	l.dropIfDeleted()
}

// updateMaintenance tells Dispatcher.run whether it has anything to do for the lane.
func (l *lane) updateMaintenance() {
	if l.paused || l.hasAnyRows() || l.ordering != nil && l.ordering.rowsUnknown {
		l.d.needMaintenance[l] = true
	} else {
		delete(l.d.needMaintenance, l)
	}
}

// rest takes a blocked lane out of Dispatcher.needMaintenance, so that a round costs nothing for it. The lane returns
// when it gets a delivery or a row, when its webhook changes, and in endpoint.schedule.
func (l *lane) rest() {
	if ep := l.endpoint; !l.paused {
		ep.resting = true
		ep.wakeAt(ep.resumesAt())
		ep.wakeAt(l.d.engine.opt.Now().Add(holdLimit)) // in case the wait ends early without notice
	}
	if l.ordering == nil || !l.ordering.rowsUnknown {
		delete(l.d.needMaintenance, l)
	}
}

// dropIfDeleted drops the lane of a deleted webhook once it has nothing in memory. Its remaining rows create a new lane
// when they are read.
func (l *lane) dropIfDeleted() {
	if l.deleted && l.idle() {
		l.drop()
	}
}

func (l *lane) drop() {
	if l.d.lanes[l.webhook] != l {
		return
	}
	delete(l.d.lanes, l.webhook)
	delete(l.d.needMaintenance, l)
	l.dropListing()
	l.endpoint.removeLane(l)
	l.endpoint.dropIfIdle()
}

// idle reports whether the lane has nothing in memory and nothing to read.
func (l *lane) idle() bool {
	onDisk := l.hasBacklog() || l.backlog.exists
	return l.position.oldest() == 0 && !onDisk && l.queue.Len()+len(l.inFlight)+len(l.parked) == 0 &&
		l.settledDuringRead == nil && (l.ordering == nil || len(l.ordering.byKey) == 0 && !l.ordering.rowsUnknown)
}

func (l *lane) blocked() bool {
	return l.paused || !l.deleted && l.endpoint.mustWait(l.d.engine.opt.Now())
}

// canStart reports whether a worker can take a delivery from the lane now. If a limit forbids that, the lane is
// scheduled again when the limit may allow it.
func (l *lane) canStart() bool {
	l.arrange()
	l.waitsFor = l.obstacle()
	return l.waitsFor == ""
}

// likelyToStart is a cheap guess at canStart, which a worker still asks when it is the lane's turn.
func (l *lane) likelyToStart() bool {
	ep := l.endpoint
	usual := l.batching.limits == nil && !l.paused && !l.d.stopped && !l.d.engine.bursts.resting
	return usual && l.queue.Ready() > 0 && ep.inFlight < ep.allowed
}

// obstacle returns why the lane can't start an attempt now, or "". Users see the reason: see Engine.Obstacles.
func (l *lane) obstacle() relay.Wait {
	switch {
	case l.d.stopped:
		return relay.WaitLeader
	case l.chainsDone.Len() > 0 && !l.d.engine.capacity.full(l.endpoint):
		return ""
	case l.paused:
		return relay.WaitPaused
	case l.endpoint.draining || l.d.engine.draining:
		return relay.WaitLeader
	case l.queue.Ready() == 0 && (l.queue.Len() > 0 || !l.hasBacklog()):
		return relay.WaitTurn
	case l.d.engine.bursts.holdsBack(l):
		return relay.WaitTurn
	case l.deleted: // nothing is sent, so no slot is needed
	case l.d.partition.Skips(l.webhook): // the lane would keep sending the next ones that the job is about to skip
		l.endpoint.wakeAt(l.d.engine.opt.Now().Add(jobPoll))
		return relay.WaitTurn
	case l.batching.open != nil, l.awaitsWinners():
		return relay.WaitTurn
	case l.queue.Len() > 0 && l.requests() == 0:
		return relay.WaitBatch
	case !l.endpoint.mayStart():
		return relay.WaitLimit
	}
	switch {
	case l.queue.Len() == 0:
		return relay.WaitTurn
	case !l.hasLease():
		return relay.WaitLeader
	}
	return ""
}

// leaseRetry is how soon a lane without a leader lease is scheduled again.
const leaseRetry = 100 * time.Millisecond

// hasLease reports whether no other node can be making the lane's attempts. If not, it schedules the lane again later.
func (l *lane) hasLease() bool {
	if l.d.partition.HasLease() {
		return true
	}
	l.endpoint.wakeAt(l.d.engine.opt.Now().Add(leaseRetry))
	return false
}

func (l *lane) add(dl *delivery) { l.addAt(dl, l.d.engine.opt.Now()) }

func (l *lane) addAt(dl *delivery, now time.Time) {
	dl.lane = l
	dl.since = now
	l.noteBody(dl)
	if dl.parked {
		l.park(dl)
	}
	l.queue.Push(dl.source, l.placeOf(dl), dl)
	l.countQueued(dl, 1)
	if l.paused {
		l.updateMaintenance()
	}
	l.d.engine.schedule(l)
}

// pushFront makes a delivery the first one of its source.
func (l *lane) pushFront(dl *delivery) {
	l.queue.PushFront(dl.source, l.placeOf(dl), dl)
	l.countQueued(dl, 1)
	l.updateMaintenance()
}

// dequeue removes the deliveries that match from the queue, and returns those that have not expired.
func (l *lane) dequeue(match func(*delivery) bool) []*delivery {
	removed := l.queue.Remove(match)
	for _, dl := range removed {
		l.countQueued(dl, -1)
	}
	return slices.DeleteFunc(removed, l.isExpired)
}

// popFirst removes and returns the first delivery of the queue, and asks for more if the lane runs low.
func (l *lane) popFirst() *delivery {
	dl := l.queue.Pop()
	l.countQueued(dl, -1)

	l.requestEvents()
	l.requestPassing()
	if !l.hasRows(dl.source) {
		return dl
	}

	low := l.queue.LenOf(dl.source) <= min(l.throughput.recent(), l.longQueue()/2)/2
	if low || l.lacksGroups(dl.source) {
		l.d.wake()
	}
	return dl
}

// countQueued counts a delivery that begins (1) or ends (-1) to wait in memory.
func (l *lane) countQueued(dl *delivery, n int) {
	l.d.queued += n
	if !dl.parked {
		l.queuedNew += n
		l.d.queuedNew += n
	}
	if dl.passes && !dl.parked {
		l.queuedPassing += n
	}

	if g := l.groupOf(dl); g != nil {
		g.inMemory += n
		l.refillGroup(g)
	}
}

// isExpired reports whether a delivery with a row ended while it waited in memory. Then it must not be attempted,
// because its row is gone.
func (l *lane) isExpired(dl *delivery) bool { return dl.parked && l.parked[dl.sequence] != dl }

// take returns the next delivery, or nil if that has expired, must wait or may have been replaced, or if another node
// got the last slot.
func (l *lane) take() *delivery {
	if l.chainsDone.Len() > 0 {
		dl := l.chainsDone.Pop()
		l.d.engine.capacity.acquire(l.endpoint, dl)
		return dl
	}
	if l.endpoint.ramp.Silent() && !l.sendsLatestOnly() {
		l.preferNewest()
	}
	if l.yieldToEarlier() || l.sendsLatestOnly() && l.beginCombinations() {
		return nil
	}

	dl, now := l.queue.At(0), l.d.engine.opt.Now()
	expired := l.isExpired(dl)
	if !expired && !l.endpoint.start(dl, now, !l.deleted) {
		return nil
	}
	if expired {
		l.popFirst()
		return nil
	}

	if l.inBurst() {
		l.d.engine.countBurstAttempt(now)
	}
	l.endpoint.order.Served(l.rankOf(dl).Category)
	l.queue.Served(dl.source)
	l.openBatch(dl, now)
	l.startFirst(now)
	return dl
}

// startFirst starts the attempt of the first delivery in the queue.
func (l *lane) startFirst(now time.Time) {
	dl := l.popFirst()
	l.d.inFlight++
	l.inFlight.add(dl)
	dl.start(now)
	if dl.group != nil {
		dl.group.place.Group.Served(dl.source, now)
	}
	l.endpoint.countResend(dl)
	if q := l.queueHeadedBy(dl); q != nil {
		q.started = dl.sequence
	}
}

// A receiver that refuses connections immediately would be retried as fast as the node can, which is pointless and
// costs everyone CPU. After failingAfter consecutive failures, all webhooks that only fail share one attempt per
// failingInterval, until one of them succeeds and leaves the group.
// Giving them fewer slots instead would delay the retries to receivers that hang.
const (
	failingAfter    = health.FailingAttempts
	failingInterval = 5 * time.Millisecond
)

// finish frees the webhook's slot that a delivery holds, and ends all attempts that have used it.
func (l *lane) finish(dl *delivery) {
	l.endpoint.finish(dl)
	l.endAttempt(dl)
	if b := dl.batch; b != nil {
		l.closeBatch(b)
		l.countMemory(b, 0)
		for _, a := range b.attempts {
			l.endAttempt(a.dl)
		}
	}
	l.dropIfDeleted()

	for _, other := range l.endpoint.lanes { // other partitions may use the slot
		l.d.engine.schedule(other)
	}
	l.d.signalIfEmpty()
}

func (l *lane) endAttempt(dl *delivery) {
	if !l.inFlight.has(dl) {
		return
	}
	l.inFlight.remove(dl)
	l.throughput.finished++
	l.d.inFlight--
	if dl.endedEarly && l.ordering != nil {
		l.ordering.releaseEnded(dl)
	}
}

// prepare returns the webhook ready for sending, and prepares it again if it has changed. It returns nil if that fails.
func (l *lane) prepare(w *relay.Webhook) *sender.Webhook {
	e := l.d.engine
	if ready := l.prepared.Load(); ready != nil && e.opt.Preparer.Current(ready, w.Version) {
		return ready
	}
	ready, err := e.opt.Preparer.Prepare(w)
	if err != nil {
		if bad := l.badVersion.Swap(w); bad == nil || bad.Version != w.Version {
			e.opt.Logger.Error("failed to load a webhook: its deliveries wait", "webhook", w.ID, "error", err)
		}
		return nil
	}
	l.prepared.Store(ready)
	return ready
}

// throughput measures how many attempts of a lane end per second.
type throughput struct {
	finished, measured int       // attempts that ended: in total, and at the last measurement
	measuredAt         time.Time // zero: never
	perSecond          float64
}

// measure updates the throughput if the last measurement is at least a second old.
func (t *throughput) measure(now time.Time) {
	took := now.Sub(t.measuredAt)
	if took < time.Second {
		return
	}
	t.perSecond = float64(t.finished-t.measured) / took.Seconds()
	t.measured, t.measuredAt = t.finished, now
}

// recent returns about how many attempts have ended in the last second or two.
func (t *throughput) recent() int { return int(t.perSecond) + t.finished - t.measured }
