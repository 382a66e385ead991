package deliver

import (
	"math"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/queue"
)

// headUnknown marks a queue that must not start yet. After repartitioning, an ordering key may belong to a new
// partition while the old one still has deliveries of it. Its queue starts when the old partitions have none left.
const headUnknown = math.MaxUint64

const (
	// keysPerLane and keysPerCheck limit how many ordering groups one check covers.
	keysPerLane  = 1024
	keysPerCheck = 64 * keysPerLane
	// The remaining keys are checked again after a pause, which grows while the checks start no key.
	minPredecessorPause = 100 * time.Millisecond
	maxPredecessorPause = time.Second
)

// predecessorCheck asks the older partitions for pending deliveries of ordering keys. Its goroutine is one that
// Dispatcher.Stop does not wait for, because the predecessors may be on another node that does not answer.
type predecessorCheck struct {
	d    *Dispatcher
	kick chan struct{}
}

// round returns a number above 0 that rises when older partitions may have got resent events. Their earlier answers
// then don't count.
func (o *orderQueues) round() uint64 {
	return 1 + o.resentByID + o.lane.d.partition.JobChanges(o.lane.endpoint.owner.Tenant)
}

// mustAskPredecessors reports whether older partitions may have deliveries of a queue's key.
func (o *orderQueues) mustAskPredecessors(q *orderQueue) bool {
	if o.lane.d.predecessors == nil {
		return false
	}

	round := o.round()
	return (o.clearIn != round || o.getsResponses) && q.checkedIn != round
}

// noteResponse is called for each new delivery of a response event. An older partition may have got the key's previous
// response after it last answered, so it is asked again.
func (o *orderQueues) noteResponse(key uint64) {
	o.getsResponses = true
	if q := o.byKey[key]; q != nil {
		q.checkedIn = 0
	}
}

// awaitsPredecessors holds a queue without an active delivery if mustAskPredecessors, and reports whether it did.
func (o *orderQueues) awaitsPredecessors(q *orderQueue) bool {
	if !o.mustAskPredecessors(q) {
		return false
	}

	q.head = headUnknown
	q.checkedIn = o.round()
	o.unconfirmed = append(o.unconfirmed, q.key)
	o.lane.d.predecessors.wake()
	return true
}

// wake starts a check at once.
func (c *predecessorCheck) wake() { queue.Wake(c.kick) }

// run runs until the dispatcher stops.
func (c *predecessorCheck) run() {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()

	pause := minPredecessorPause
	for {
		select {
		case <-c.kick:
		case <-timer.C:
		case <-c.d.ctx.Done():
			return
		}

		pause = min(pause*5/4, maxPredecessorPause)
		toCheck, waiting := c.takeUnconfirmed()
		if len(toCheck) > 0 && c.confirmKeys(toCheck) {
			pause = minPredecessorPause
		}
		if waiting {
			timer.Reset(pause)
		}
	}
}

// checkedKeys are the ordering groups of a lane that one check asks about.
type checkedKeys struct {
	ids   []uint64
	round uint64 // see orderQueues.round
}

// takeUnconfirmed returns the ordering groups for the next check. waiting reports whether any lane had such keys.
func (c *predecessorCheck) takeUnconfirmed() (toCheck map[*lane]checkedKeys, waiting bool) {
	c.d.engine.mu.Lock()
	defer c.d.engine.mu.Unlock()

	toCheck = map[*lane]checkedKeys{}
	room := keysPerCheck
	for _, l := range c.d.lanes {
		if l.ordering == nil || len(l.ordering.unconfirmed) == 0 {
			continue
		}

		waiting = true
		if n := min(room, keysPerLane, len(l.ordering.unconfirmed)); n > 0 && !l.paused {
			toCheck[l] = checkedKeys{l.ordering.unconfirmed[:n:n], l.ordering.round()}
			l.ordering.unconfirmed = l.ordering.unconfirmed[n:]
			room -= n
		}
	}
	return toCheck, waiting
}

// confirmKeys starts the ordering groups that have nothing pending in the older partitions, and reports whether
// there were any.
func (c *predecessorCheck) confirmKeys(toCheck map[*lane]checkedKeys) (started bool) {
	e := c.d.engine
	asked := map[uint32][]uint64{}
	for l, keys := range toCheck {
		asked[l.webhook] = keys.ids
	}
	pending, err := c.d.partition.PendingInPredecessors(asked)
	if err != nil {
		e.opt.Logger.Debug("failed to ask earlier partitions", "error", err)
		pending = asked
	}

	for l, keys := range toCheck {
		ids := keys.ids
		found, any := pending[l.webhook]
		found = slices.Sorted(slices.Values(found))
		left := slices.DeleteFunc(slices.Clone(ids), func(id uint64) bool {
			_, isPending := slices.BinarySearch(found, id)
			return !isPending
		})
		started = started || len(left) < len(ids)

		e.mu.Lock()
		if !c.d.stopped && l.ordering != nil { // the webhook is still ordered
			if !any {
				l.ordering.clearIn = keys.round
			}
			l.ordering.confirm(ids, left)
		}
		e.mu.Unlock()
	}
	return started
}

// confirm starts the checked ordering groups, except those in left.
func (o *orderQueues) confirm(ids, left []uint64) {
	o.unconfirmed = append(o.unconfirmed, left...)
	for _, id := range ids {
		if len(left) > 0 && left[0] == id {
			left = left[1:]
			continue
		}
		if q := o.byKey[id]; q != nil && q.head == headUnknown {
			q.head = 0
			o.startNext(q)
		}
	}
	o.lane.dropIfDeleted()
}
