package deliver

import (
	"math"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/queue"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// headUnknown marks a queue that must not start yet. After repartitioning, an ordering key may belong to a new
// partition while the old one still has deliveries of it. Its queue starts when the old partitions have none left.
const headUnknown = math.MaxUint64

const (
	// groupsPerCheck limits how many ordering groups of a lane one check covers.
	groupsPerCheck = 1024
	// predecessorRetry is how soon the remaining groups are checked again.
	predecessorRetry = 100 * time.Millisecond
)

// predecessorCheck asks the older partitions for pending deliveries of ordering keys. Its goroutine is one that
// Dispatcher.Stop does not wait for, because the predecessors may be on another node that does not answer.
type predecessorCheck struct {
	d    *Dispatcher
	kick chan struct{}
}

// wake starts a check at once.
func (c *predecessorCheck) wake() { queue.Wake(c.kick) }

// run runs until the dispatcher stops.
func (c *predecessorCheck) run() {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		select {
		case <-c.kick:
		case <-timer.C:
		case <-c.d.quit:
			return
		}
		if c.confirmGroups() {
			timer.Reset(predecessorRetry)
		}
	}
}

// confirmGroups starts the ordering groups that have nothing pending in the older partitions. It reports whether others
// still have to wait.
func (c *predecessorCheck) confirmGroups() (retry bool) {
	d, e := c.d, c.d.engine
	toCheck := map[*lane][]uint64{}
	e.mu.Lock()
	for _, l := range d.lanes {
		if l.ordering != nil && len(l.ordering.unconfirmed) > 0 {
			n := min(groupsPerCheck, len(l.ordering.unconfirmed))
			toCheck[l], l.ordering.unconfirmed = l.ordering.unconfirmed[:n:n], l.ordering.unconfirmed[n:]
			retry = retry || len(l.ordering.unconfirmed) > 0
		}
	}
	e.mu.Unlock()
	if len(toCheck) == 0 {
		return false
	}
	predecessors, err := d.partition.Predecessors()
	if err != nil {
		e.opt.Logger.Debug("failed to ask earlier partitions", "error", err)
	}
	for l, ids := range toCheck {
		left, any := ids, true
		if err == nil {
			left, any = c.pending(predecessors, l.webhook, ids)
		}
		retry = retry || len(left) > 0
		e.mu.Lock()
		if d.stopped {
			e.mu.Unlock()
			return false
		}
		if l.ordering != nil { // the webhook is still ordered
			l.ordering.confirm(ids, left, any)
		}
		e.mu.Unlock()
	}
	return retry
}

// pending returns those of a webhook's ordering groups that may have deliveries pending in older
// partitions. any reports whether other groups may have some.
func (c *predecessorCheck) pending(
	predecessors []state.Reader,
	webhook uint32,
	ids []uint64,
) (left []uint64, any bool) {
	pending := map[uint64]bool{}
	for _, r := range predecessors {
		groups, more, err := partitionstate.PendingOrderingGroups(r, webhook, ids)
		if err != nil {
			c.d.engine.opt.Logger.Debug("failed to ask an earlier partition", "webhook", webhook, "error", err)
		}
		for _, id := range groups {
			pending[id] = true
		}
		any = any || more
	}
	for _, id := range ids {
		if pending[id] {
			left = append(left, id)
		}
	}
	return left, any
}

// confirm starts the checked ordering groups, except those in left.
func (o *orderQueues) confirm(ids, left []uint64, any bool) {
	o.unconfirmed = append(o.unconfirmed, left...)
	o.hasPredecessors = any
	for _, id := range ids {
		if len(left) > 0 && left[0] == id {
			left = left[1:]
			continue
		}
		if q := o.byGroup[id]; q != nil && q.head == headUnknown {
			q.head = 0
			o.startNext(q)
		}
	}
	o.lane.dropIfDeleted()
}
