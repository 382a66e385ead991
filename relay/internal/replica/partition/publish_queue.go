package partition

import (
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/queue"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/share"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// publishQueue holds publish requests until they go into a log entry. It is bounded, and each tenant has a share of it.
// Tenants take turns, which are measured in bytes, so a flood never delays another tenant's event.
// Single publishes and batches wait in separate lines, and every entry takes from both.
type publishQueue struct {
	now   func() time.Time
	ready chan struct{} // the queue has enough for an entry; has capacity 1

	mu               sync.Mutex
	limit            int // bytes
	singles, batches publishLine
	memory           share.Pool
	rate             queue.DrainRate
	rejected         uint64
	events, bytes    int  // of the requests in the lines
	wanted           int  // the events that gather waits for; otherwise 0
	afterBatch       bool // the last entry had a part of a batch
}

// publishLine has the waiting requests of one kind, by tenant.
type publishLine = queue.Fair[uint32, *publishRequest]

const (
	// queueBytes is large enough for a request of requestBytes in an otherwise empty queue.
	queueBytes = 2*requestBytes + 16<<20
	// publishOverhead is the memory that a queued request needs besides its events.
	publishOverhead = 4 << 10
	bytesPerTurn    = 64 << 10
	// maxQueueRetryAfter is the largest Retry-After of a full queue, in seconds, when nothing leaves it.
	maxQueueRetryAfter = 60
)

func newPublishQueue(now func() time.Time) *publishQueue {
	size := func(p *publishRequest) int { return p.size }
	return &publishQueue{
		now:     now,
		limit:   queueBytes,
		ready:   make(chan struct{}, 1),
		singles: publishLine{Turn: bytesPerTurn, Cost: size},
		batches: publishLine{Turn: bytesPerTurn, Cost: size},
	}
}

// memory returns how many bytes the request needs in the queue.
func (p *publishRequest) memory() int { return p.size + publishOverhead }

// push adds all parts of a tenant's request, or none.
func (q *publishQueue) push(tenant uint32, parts []*publishRequest) *relay.Error {
	size := 0
	for _, p := range parts {
		size += p.memory()
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	owner := relay.Owner{Tenant: tenant}
	used := q.memory.Usage(owner)
	if (share.Limit{Total: q.limit, Rule: share.Half}).Share(owner, used).Free < size {
		q.rejected++
		return q.overloadError(used.Tenant, size)
	}
	q.memory.Add(owner, size)
	if q.isEmpty() {
		q.rate.Start(q.now())
	}
	for i, p := range parts {
		p.owner = owner
		if waits := i > 0 && parts[i-1].next == p; !waits {
			q.lineOf(p).Push(tenant, p)
			q.events += len(p.events)
			q.bytes += p.size
		}
	}
	q.wakeIfEnough()
	return nil
}

// respond passes the results of an entry to its publishers. The parts that have waited for it join the line, or fail
// with it.
func (q *publishQueue) respond(batch []*publishRequest, accepted []partitionstate.Accepted, err error) {
	for _, request := range batch {
		if request.next != nil {
			q.release(request.next, err)
		}

		result := publishResult{err: err}
		if n := len(request.events); err == nil {
			result.accepted = accepted[:n:n]
			accepted = accepted[n:]
		}
		request.done <- result
	}
}

// release ends the wait of a part. err is the result of the part before it.
func (q *publishQueue) release(p *publishRequest, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()

	if err != nil {
		for ; p != nil; p = p.next {
			q.memory.Add(p.owner, -p.memory())
			p.done <- publishResult{err: peer.ErrOutcomeUnknown()}
		}
		return
	}

	q.lineOf(p).PushFront(p.owner.Tenant, p)
	q.events += len(p.events)
	q.bytes += p.size
	q.wakeIfEnough()
}

func (q *publishQueue) lineOf(p *publishRequest) *publishLine {
	if p.inBatch {
		return &q.batches
	}
	return &q.singles
}

func (q *publishQueue) isEmpty() bool { return q.singles.Len()+q.batches.Len() == 0 }

func (q *publishQueue) wakeIfEnough() {
	// A single publish doesn't wait for the publishers of batches, whose next events may take long to check.
	urgent := q.afterBatch && q.singles.Len() > 0
	if urgent || !q.isEmpty() && (q.events >= q.wanted || q.bytes >= entryBytes) {
		queue.Wake(q.ready)
	}
}

func (q *publishQueue) queuedEvents() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.events
}

// gather waits until the queue has a number of events or a full entry, at most for patience.
func (q *publishQueue) gather(events int, patience time.Duration, stop <-chan struct{}) {
	q.want(min(events, entryEvents))
	defer q.want(0)
	select {
	case <-q.ready:
	case <-time.After(patience):
	case <-stop:
	}
}

// want sets the number of events that makes the queue ready.
func (q *publishQueue) want(events int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	select {
	case <-q.ready:
	default:
	}
	q.wanted = events
	q.wakeIfEnough()
}

// overloadError returns the error for a request that does not fit. Its Retry-After is when the tenant's queued requests
// and this one would be committed if all queued tenants keep taking turns.
func (q *publishQueue) overloadError(queued, size int) *relay.Error {
	tenants := q.memory.Tenants()
	if queued == 0 {
		tenants++
	}
	return relay.Overloaded(q.rate.SecondsUntil((queued+size)*tenants, q.now(), maxQueueRetryAfter),
		"events are being published faster than this node can store them")
}

// nextEntry removes the requests of the next log entry, and returns them with the number of their events.
func (q *publishQueue) nextEntry() (requests []*publishRequest, count int) {
	q.mu.Lock()
	defer q.mu.Unlock()

	before := q.memory.Total()
	singles, singleEvents := q.take(&q.singles)
	batches, batchEvents := q.take(&q.batches)
	count = singleEvents + batchEvents
	if count > 0 {
		q.rate.Observe(before-q.memory.Total(), q.now())
	}

	q.afterBatch = len(batches) > 0
	q.wakeIfEnough()
	return append(singles, batches...), count
}

// take removes a line's requests for the next entry. They have at most entryBytes, except for a request that is larger
// by itself.
func (q *publishQueue) take(line *publishLine) (requests []*publishRequest, count int) {
	size := 0
	for line.Len() > 0 && count < entryEvents && (count == 0 || size+line.Next().size <= entryBytes) {
		p := line.Pop()
		q.memory.Add(p.owner, -p.memory())
		q.events -= len(p.events)
		q.bytes -= p.size

		requests = append(requests, p)
		size += p.size
		count += len(p.events)
	}
	return requests, count
}
