package budget

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
)

// Kind is a kind of request. Each has a limit of its own within the part of a tenant.
type Kind int

// The kinds of requests.
const (
	Other Kind = iota
	Event      // a single publish or an inbound request
	Batch
)

// A partition's queue refuses what exceeds the tenant's share of it. These limits make a burst wait instead.
const (
	eventBytes = 7 << 20  // the events of five nodes fit into that share
	batchBytes = 16 << 20 // with more, the batches of two tenants leave no room for their small events
)

// work counts the large bodies that are being processed.
type work struct {
	all limit

	mu      sync.Mutex
	tenants map[uint32]*tenantWork
}

type tenantWork struct {
	all    limit
	byKind map[Kind]limit
}

// limit is a number of bytes for which requests wait in turn.
type limit struct {
	*semaphore.Weighted
	bytes int
	most  int // that one body counts as, so that a larger one can be processed too
}

func newLimit(bytes int) limit { return limit{semaphore.NewWeighted(int64(bytes)), bytes, bytes} }

// share is what a request has taken of a limit.
type share struct {
	of    limit
	bytes int
}

func newWork(total int) work {
	all := newLimit(total)
	all.most = total * 3 / 4 // more than half, so that only one such body is processed at a time
	return work{all: all, tenants: map[uint32]*tenantWork{}}
}

// limitsOf returns the limits of a request, the narrowest first. So a tenant waits for the node with at most its part.
func (w *work) limitsOf(tenant uint32, kind Kind) []limit {
	w.mu.Lock()
	defer w.mu.Unlock()

	t := w.tenants[tenant]
	if t == nil {
		part := w.all.bytes / 2
		t = &tenantWork{all: newLimit(part), byKind: map[Kind]limit{
			Event: newLimit(eventBytes),
			Batch: newLimit(batchBytes),
			Other: newLimit(part / 2), // an upload keeps its bytes while the plugin is compiled
		}}
		w.tenants[tenant] = t
	}
	return []limit{t.byKind[kind], t.all, w.all}
}

// Process waits until a body of this size may be processed, and makes room for the next one to arrive. A small body
// doesn't wait, and still counts as arriving. The error is ErrFull.
func (c *Claim) Process(tenant uint32, kind Kind, size int) error {
	if err := c.takeWork(tenant, kind, size); err != nil {
		return err
	}
	c.settle(size)
	return nil
}

// likelyRatio is more than most bodies grow when they are decompressed.
const likelyRatio = 16

// Unpack is Process for a compressed body of this size, which may grow to maxSize. unpack decompresses it, and reports
// whether the result is within a limit. If it isn't, unpack may be called again with a higher one.
func (c *Claim) Unpack(tenant uint32, kind Kind, size, maxSize int, unpack func(limit int) (size int, ok bool)) error {
	for limit := min(max(likelyRatio*size, SmallBody), maxSize); ; limit = min(likelyRatio*limit, maxSize) {
		if err := c.takeWork(tenant, kind, limit); err != nil {
			return err
		}
		if plain, ok := unpack(limit); ok || limit == maxSize {
			c.settle(size + plain)
			return nil
		}
		c.keepWork(0) // requests that each kept a part could wait for each other
	}
}

func (c *Claim) takeWork(tenant uint32, kind Kind, size int) error {
	if size <= SmallBody {
		return nil
	}

	began := time.Now()
	defer func() { c.waited += time.Since(began) }()
	ctx, cancel := context.WithTimeout(context.Background(), MaxWait-c.waited)
	defer cancel()

	for _, l := range c.budget.work.limitsOf(tenant, kind) {
		bytes := min(size, l.most)
		if l.Acquire(ctx, int64(bytes)) != nil {
			return ErrFull
		}
		c.shares = append(c.shares, share{l, bytes})
	}
	return nil
}

// settle makes a body that has got its turn count with its real size.
func (c *Claim) settle(size int) {
	if len(c.shares) > 0 {
		c.keepWork(size)
		c.budget.arrivals.leave(&c.body)
	}
}

// keepWork returns all that the request has taken beyond a size.
func (c *Claim) keepWork(size int) {
	for i, s := range c.shares {
		kept := min(s.bytes, size)
		s.of.Release(int64(s.bytes - kept))
		c.shares[i].bytes = kept
	}
}
