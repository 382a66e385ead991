package deliver

import (
	"cmp"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/pluginchain"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/relay/internal/share"
)

// This file decides when a lane starts a batch, and which deliveries join it. Callers hold Engine.mu.

// batching is what a lane knows about batches.
type batching struct {
	limits    *relay.Batch // nil: the webhook has no batches
	updatedAt int64        // of the webhook
	// open is the batch that takes deliveries from the queue. There is only one, because two would both stay half empty.
	open *batch
	// suspects has the deliveries of failed batches, by sequence. A new leader doesn't know them, which only costs
	// requests.
	suspects  map[uint64]suspect
	successes uint64 // counts the lane's deliveries that have succeeded
	front     queueFront
	// shrunkTo replaces limits.MaxBytes until shrunkUntil, because the receiver has refused a larger body.
	shrunkTo    int
	shrunkUntil time.Time
}

// queueFront is the first deliveries of a queue, which fit into one batch. The lane remembers them, because it would
// otherwise go through all of them for each new one while it holds Engine.mu.
type queueFront struct {
	n, size     int    // size is that of their events and the commas
	first, last uint64 // sequences
}

// configure applies the webhook's limits. A changed webhook starts with full batches again, because the change may have
// removed the cause of a rejection.
func (b *batching) configure(w *relay.Webhook) {
	// The refresh of a login makes a new version too, but must not restart the search for a bad event.
	onlyRefreshed := w.Auth != nil && w.UpdatedAt == b.updatedAt &&
		w.Batch != nil && b.limits != nil && *w.Batch == *b.limits

	if w.Batch != b.limits && !onlyRefreshed {
		*b = batching{limits: w.Batch, updatedAt: w.UpdatedAt, open: b.open}
	}
}

// shrinkFor is how long batches stay smaller after the receiver has refused one for its size.
const shrinkFor = 10 * time.Minute

// shrinkBatches limits the bodies of the next batches.
func (l *lane) shrinkBatches(bytes int) {
	if b := &l.batching; b.limits != nil {
		b.shrunkTo, b.shrunkUntil = min(bytes, l.maxBytes()), l.d.engine.opt.Now().Add(shrinkFor)
	}
}

// maxBytes returns the largest body that the webhook and its receiver allow.
func (l *lane) maxBytes() int {
	if b := &l.batching; !b.shrunkUntil.IsZero() && l.d.engine.opt.Now().Before(b.shrunkUntil) {
		return b.shrunkTo
	}
	return l.batching.limits.MaxBytes
}

// maxEventsWith returns how many events a batch may have that begins with a delivery.
func (l *lane) maxEventsWith(first *delivery) int {
	most := min(l.batching.limits.MaxEvents, l.endpoint.ramp.Events())
	return min(cmp.Or(l.batching.partOf(first), most), most)
}

func (b *batching) maxEvents() int {
	if b.limits == nil {
		return 1
	}
	return b.limits.MaxEvents
}

// requests estimates how many requests the lane's queue needs. It returns 0 while the first deliveries wait for more to
// join their batch, and then schedules the lane for the end of that wait.
func (l *lane) requests() int {
	limits, queued := l.batching.limits, l.queue.Ready()
	if limits == nil || queued == 0 || l.endpoint.breaker.Open() { // see openBatch
		return queued
	}
	n := l.nextBatch().n
	if n == queued && n < l.maxEventsWith(l.queue.At(0)) {
		if due := l.batchDue(); l.d.engine.opt.Now().Before(due) {
			l.endpoint.wakeAt(due)
			return 0
		}
	}
	n = max(n, 1)
	return (queued + n - 1) / n
}

// nextBatch estimates which deliveries the next batch takes. The queue is not empty.
func (l *lane) nextBatch() queueFront {
	f, q, maxBytes := &l.batching.front, &l.queue, l.maxBatchBody()
	if first := q.At(0).sequence; f.n == 0 || f.n > q.Ready() || f.first != first || f.last != q.At(f.n-1).sequence {
		*f = queueFront{first: first}
	}

	part := l.batching.partOf(q.At(0))
	most := min(q.Ready(), l.maxEventsWith(q.At(0)))
	for f.n < most {
		dl := q.At(f.n)
		size := f.size + len(dl.body) + 1
		if size >= maxBytes || l.batching.partOf(dl) != part {
			break
		}
		f.n, f.size, f.last = f.n+1, size, dl.sequence
	}
	return *f
}

// eventsPerBatch estimates from the queue how many deliveries the next batch needs to be full. It may return 0.
func (l *lane) eventsPerBatch() int {
	if l.batching.limits == nil || l.queue.Ready() == 0 {
		return 0
	}
	f := l.nextBatch()
	return min(l.batching.limits.MaxEvents, f.n*l.maxBatchBody()/max(f.size, 1)+1)
}

// batchDue returns when the first delivery of the queue has waited long enough for others.
func (l *lane) batchDue() time.Time {
	first, wait := l.queue.At(0), time.Duration(l.batching.limits.MaxWaitMs)*time.Millisecond
	if l.batching.partOf(first) != 0 {
		return first.since.Add(partWait)
	}
	if l.overdue() {
		wait = min(wait, spillAfter)
	}
	if !l.isOrdered(first.orderingGroup) {
		return first.since.Add(wait)
	}
	if l.ordering.byKey[first.orderingGroup].hasWon(first) { // its batch was due when its turn began
		return first.since
	}

	// An ordering key would otherwise get only one delivery for each wait.
	if ready := time.UnixMilli(first.dueAt()).Add(l.ordering.gatherTime(first)); ready.Before(first.since) {
		return ready.Add(wait)
	}
	return first.since.Add(wait)
}

// maxBatchBytes limits the memory of all batches in flight, which receivers that hang could keep for long.
const maxBatchBytes = 256 << 20

// batchRoom returns how much more memory the webhook's batches may take.
func (ep *endpoint) batchRoom() int {
	used := ep.engine.batchBytes.Usage(ep.owner)
	ofOwner := share.Limit{Total: maxBatchBytes, Rule: share.Half}.Share(ep.owner, used)
	return share.Half.Part(ofOwner, min(ep.batchBytes, ofOwner.Used)).Free
}

// maxBatchBody returns how large the body of the next batch can be. Its events need as much memory again.
func (l *lane) maxBatchBody() int { return min(l.maxBytes(), l.endpoint.batchRoom()/2) }

// countMemory records how much memory a batch takes now.
func (l *lane) countMemory(b *batch, bytes int) {
	l.d.engine.batchBytes.Add(b.owner, bytes-b.counted)
	l.endpoint.batchBytes += bytes - b.counted
	b.counted = bytes
}

// openBatch starts a batch with the first delivery of the queue, if the webhook has batches.
func (l *lane) openBatch(first *delivery, now time.Time) {
	limits := l.batching.limits
	if first.batch = nil; limits == nil {
		return
	}

	b := &batch{
		maxEvents: l.maxEventsWith(first),
		maxBytes:  l.maxBytes(),
		part:      l.batching.partOf(first),
		size:      render.BatchOverhead(limits),
		opened:    now,
		owner:     first.slot.owner,
	}
	if first.inHold { // a bad event must not hide that the receiver works
		b.maxEvents = 1
	}
	first.batch, l.batching.open = b, b
}

// maxFillTime is how long the plugins of a batch may delay its first event, and how long it holds a slot without
// sending.
const maxFillTime = time.Second

// nextInBatch starts the next delivery of the queue as part of a batch, and passes the slots of the last one to it. It
// returns nil if the batch must be sent now.
func (l *lane) nextInBatch(last *delivery) *delivery {
	b, now := last.batch, l.d.engine.opt.Now()
	if !l.sendsLatestOnly() { // there, the batch must take the keys that were combined for it
		l.queue.ArrangeGroups()
	}

	for l.queue.Ready() > 0 {
		if l.isExpired(l.queue.At(0)) {
			l.popFirst()
		} else if !l.yieldToEarlier() {
			break
		}
	}
	if l.queue.Ready() == 0 || len(b.attempts) == b.maxEvents || b.maxEvents == 1 || now.Sub(b.opened) > maxFillTime ||
		l.d.stopped || l.paused || l.endpoint.draining || l.d.engine.draining || !l.d.partition.HasLease() {
		return nil
	}
	dl := l.queue.At(0)
	l.countMemory(b, b.memory)
	if l.batching.partOf(dl) != b.part || l.endpoint.batchRoom() <= 2*len(dl.body) {
		return nil
	}
	if l.mustCombine(dl) {
		return nil
	}

	dl.batch = b
	dl.slot = last.slot
	b.lastQueued = dl.since
	l.startFirst(now)
	if !b.includes(last) {
		l.endAttempt(last)
	}
	return dl
}

// putBack returns the delivery that did not fit into its batch to the front of the queue. It returns false if that is
// not possible, because something has happened to the delivery while it was in flight.
func (l *lane) putBack(dl *delivery) bool {
	if dl.stage != stageAttempting || dl.erased || dl.endedEarly || l.d.stopped {
		return false
	}
	l.inFlight.remove(dl)
	l.d.inFlight--
	dl.stage, dl.since, dl.chain, dl.refreshed = stageWaiting, dl.batch.lastQueued, pluginchain.Result{}, false
	if q := l.queueHeadedBy(dl); q != nil {
		q.started = 0
	}
	l.pushFront(dl)
	return true
}

// sealBatch ends the filling of a batch. It returns the delivery that holds the slots from now on, because the newest
// one may not be part of the request.
func (l *lane) sealBatch(newest *delivery) *delivery {
	b, holder := newest.batch, newest
	if len(b.attempts) > 0 && !b.includes(newest) {
		holder = b.attempts[0].dl
		holder.slot = newest.slot
		l.endAttempt(newest)
	}
	l.countMemory(b, b.memory)
	l.closeBatch(b)
	return holder
}

// closeBatch lets the lane start its next batch.
func (l *lane) closeBatch(b *batch) {
	if l.batching.open == b {
		l.batching.open = nil
		if l.wantsAnyRows() {
			l.d.wake()
		}
		l.d.engine.schedule(l)
	}
}
