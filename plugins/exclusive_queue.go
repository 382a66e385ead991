package plugins

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// exclusiveQueue admits one caller at a time. The next turn goes to the tenant that has used the least time. So a
// tenant with many or slow modules only delays itself. The number of waiting callers per tenant is limited.
type exclusiveQueue struct {
	now func() time.Duration

	mu       sync.Mutex
	tenants  map[uint32]*tenantQueue // tenants that wait, have the turn, or have used more time than others
	holder   *tenantQueue            // nil if nobody has the turn
	since    time.Duration
	clock    time.Duration // usedTime of the last holder at the start of its turn; a new tenant starts with it
	meanTurn time.Duration // average duration of a turn, weighted towards recent ones
}

type tenantQueue struct {
	usedTime time.Duration
	waiting  []chan struct{} // closed when the caller's turn begins
}

const (
	maxWaiting    = 16 // callers per tenant
	maxRetryAfter = 60 // seconds
)

func newExclusiveQueue(now func() time.Duration) *exclusiveQueue {
	return &exclusiveQueue{now: now, tenants: map[uint32]*tenantQueue{}}
}

// enter waits for the tenant's turn, which lasts until leave. It returns an overloaded error if too many callers of the
// tenant are waiting.
func (q *exclusiveQueue) enter(ctx context.Context, tenant uint32) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	q.mu.Lock()
	l := q.tenants[tenant]
	if l == nil {
		l = &tenantQueue{usedTime: q.clock}
		q.tenants[tenant] = l
	}
	if q.holder == nil {
		defer q.mu.Unlock()
		q.grant(l)
		return nil
	}
	if len(l.waiting) == maxWaiting {
		defer q.mu.Unlock()
		return &relay.Error{Code: relay.CodeOverloaded, Message: "too many plugins of this tenant are waiting to be checked or tested", RetryAfter: q.retryAfter(l)}
	}
	turn := make(chan struct{})
	l.waiting = append(l.waiting, turn)
	q.mu.Unlock()
	select {
	case <-turn:
		return nil
	case <-ctx.Done():
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if i := slices.Index(l.waiting, turn); i >= 0 {
		l.waiting = slices.Delete(l.waiting, i, i+1)
	} else {
		q.next() // the turn was granted meanwhile
	}
	return ctx.Err()
}

// retryAfter estimates in how many seconds the tenant's callers will have been served.
func (q *exclusiveQueue) retryAfter(own *tenantQueue) int {
	ahead := len(own.waiting)
	for _, other := range q.tenants {
		if other != own {
			ahead += min(len(other.waiting), len(own.waiting)) // tenants alternate
		}
	}
	turn := max(q.meanTurn, q.now()-q.since)
	return int(min(max(math.Ceil(float64(ahead)*turn.Seconds()), 1), maxRetryAfter))
}

func (q *exclusiveQueue) grant(l *tenantQueue) {
	q.clock = max(q.clock, l.usedTime)
	q.holder, q.since = l, q.now()
}

func (q *exclusiveQueue) leave() {
	q.mu.Lock()
	defer q.mu.Unlock()
	took := q.now() - q.since
	q.holder.usedTime += took
	q.meanTurn += (took - q.meanTurn) / 4
	q.next()
}

// next grants the turn to the waiting tenant that has used the least time.
func (q *exclusiveQueue) next() {
	q.holder = nil
	var next *tenantQueue
	for tenant, l := range q.tenants {
		switch {
		case len(l.waiting) > 0:
			if next == nil || l.usedTime < next.usedTime {
				next = l
			}
		case l.usedTime <= q.clock:
			delete(q.tenants, tenant)
		}
	}
	if next == nil {
		clear(q.tenants) // without waiting tenants there is no need for fairness
		q.clock = 0
		return
	}
	turn := next.waiting[0]
	next.waiting = next.waiting[1:]
	q.grant(next)
	close(turn)
}

// run calls fn during the tenant's turn. It returns the error of enter or of fn.
func (q *exclusiveQueue) run(ctx context.Context, tenant uint32, fn func() error) error {
	if err := q.enter(ctx, tenant); err != nil {
		return err
	}
	defer q.leave()
	return fn()
}

// RunExclusive runs plugins for something other than a delivery, such as a dry run. Only one such function runs at a
// time, and tenants take turns. It returns the error of run, the context's error, or an overloaded error if too many
// calls of the tenant are waiting.
func (h *Host) RunExclusive(ctx context.Context, tenant uint32, run func() error) error {
	return h.exclusive.run(ctx, tenant, run)
}
