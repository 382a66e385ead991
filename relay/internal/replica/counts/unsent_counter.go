package counts

import (
	"cmp"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// chunkEvents is how many consecutive events are counted together.
const chunkEvents = 4096

// unsentCounter counts the unsent events of a local replica. The counts follow from the stored events and the
// webhooks' settings, so nothing is stored for them. A change only marks a chunk, which CountUnsent reads again.
type unsentCounter struct {
	mu      sync.Mutex
	changed map[uint32]bool            // webhooks whose events must be looked for; 0: all
	marked  map[uint64]map[uint32]bool // by chunk, the webhooks to count; 0: those that have a count there
	totals  map[uint32]relay.Unsent    // by webhook; replaced, never changed

	evicted atomic.Bool // data was deleted for space since the last round

	// Only the goroutine of CountUnsent uses these.
	chunks     map[uint64]map[uint32]*chunkCount
	deleted    map[string]DeletedUnsent // by reason, since TakeDeletedUnsent
	switchedOn []uint32                 // webhooks that the next events may still miss
	status     partitionstate.Status    // at the last round
}

func newUnsentCounter() *unsentCounter {
	return &unsentCounter{
		changed: map[uint32]bool{},
		marked:  map[uint64]map[uint32]bool{},
		chunks:  map[uint64]map[uint32]*chunkCount{},
		deleted: map[string]DeletedUnsent{},
	}
}

// webhookChanged notes a change of a webhook, or with 0 of everything.
func (c *unsentCounter) webhookChanged(webhook uint32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.changed[webhook] = true
}

func (c *unsentCounter) mark(chunk uint64, webhook uint32) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.marked[chunk] == nil {
		c.marked[chunk] = map[uint32]bool{}
	}
	c.marked[chunk][webhook] = true
}

// applied marks the chunks whose counts a log entry may have changed.
func (c *unsentCounter) applied(r *partitionstate.Result) {
	if r.Evicted {
		c.evicted.Store(true)
	}
	for _, e := range r.ErasedEvents {
		c.mark(e.Sequence/chunkEvents, 0)
	}
	for _, d := range r.Resent {
		c.mark(d.Sequence/chunkEvents, 0)
	}
}

// takeAny removes an entry from a map that mu guards. ok is false if the map is empty.
func takeAny[K comparable, V any](mu *sync.Mutex, m map[K]V) (key K, value V, ok bool) {
	mu.Lock()
	defer mu.Unlock()

	for key, value := range m {
		delete(m, key)
		return key, value, true
	}
	return key, value, false
}

// CountUnsent brings the counts up to date, as far as it gets before the deadline.
func (c *Counts) CountUnsent(r state.Reader, deadline time.Time) error {
	err := c.unsent.follow(r)
	if err != nil {
		c.unsent.webhookChanged(0)
		return err
	}

	// All webhooks are marked first, so that a chunk is read once for all of them.
	for time.Now().Before(deadline) {
		webhook, _, ok := takeAny(&c.unsent.mu, c.unsent.changed)
		if !ok {
			break
		}
		err = cmp.Or(err, c.markWebhook(r, webhook))
	}

	counted := false
	for !counted || time.Now().Before(deadline) {
		chunk, webhooks, ok := takeAny(&c.unsent.mu, c.unsent.marked)
		if !ok {
			break
		}
		err = cmp.Or(err, c.countChunk(r, chunk, webhooks))
		counted = true
	}

	if err != nil {
		c.unsent.webhookChanged(0)
	}
	if counted {
		c.unsent.sum()
	}
	return err
}

// follow marks what new and deleted events may have changed.
func (c *unsentCounter) follow(r state.Reader) error {
	evicted := c.evicted.Swap(false) // first, so that the status includes the eviction
	status, err := partitionstate.LoadStatus(r)
	if err != nil {
		return err
	}

	if status.Sequence != c.status.Sequence {
		for _, webhook := range c.switchedOn {
			c.webhookChanged(webhook)
		}
		c.switchedOn = nil
	}

	if evicted || status.ExpiredThrough != c.status.ExpiredThrough {
		for chunk := range c.chunks {
			if chunk <= status.Deleted().Bodies/chunkEvents {
				c.mark(chunk, 0)
			}
		}
	}
	c.status = status
	return nil
}

// markWebhook marks the chunks in which a webhook has or may have unsent events.
func (c *Counts) markWebhook(r state.Reader, webhook uint32) error {
	if webhook == 0 {
		c.markEverything()
		return nil
	}

	if c.unsent.totals[webhook].Count > 0 {
		for chunk, counts := range c.unsent.chunks {
			if counts[webhook] != nil {
				c.unsent.mark(chunk, webhook)
			}
		}
	}

	w := c.opt.Registry.Webhook(webhook)
	if w == nil {
		return nil
	}

	off := timesOff(w)
	if len(off) > 0 && c.unsent.status.Stamp < off[len(off)-1].until {
		c.unsent.switchedOn = append(c.unsent.switchedOn, webhook)
	}

	var err error
	for _, t := range off {
		t.since = max(t.since, missedAfter(w))
		err = cmp.Or(err, c.unsent.markPeriod(r, w, t))
	}
	return err
}

func (c *Counts) markEverything() {
	for chunk := range c.unsent.chunks {
		c.unsent.mark(chunk, 0)
	}

	for _, tenant := range c.opt.Registry.Tenants() {
		for _, webhook := range c.opt.Registry.OfTenant(tenant).Ordinals {
			w := c.opt.Registry.Webhook(webhook)
			if w != nil && len(w.Earlier) > 0 {
				c.unsent.webhookChanged(webhook)
			}
		}
	}
}

func (c *unsentCounter) markPeriod(r state.Reader, w *relay.Webhook, t period) error {
	first, err := partitionstate.FirstEventSince(r, t.since)
	if err != nil {
		return err
	}

	end, err := partitionstate.FirstEventSince(r, t.until)
	if err != nil || end <= first {
		return err
	}

	for chunk := first / chunkEvents; chunk*chunkEvents < end; chunk++ {
		c.mark(chunk, w.Ordinal)
	}
	return nil
}

func (c *unsentCounter) sum() {
	totals := map[uint32]relay.Unsent{}
	for _, counts := range c.chunks {
		for webhook, n := range counts {
			totals[webhook] = totals[webhook].Plus(n.Unsent)
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.totals = totals
}

func (c *unsentCounter) byWebhook() map[uint32]relay.Unsent {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.totals
}
