package counts

import (
	"cmp"
	"slices"
	"sync"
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

	// Only the goroutine of CountUnsent uses these.
	chunks     map[uint64]map[uint32]relay.Unsent
	switchedOn []uint32              // webhooks that the next events may still miss
	status     partitionstate.Status // at the last round
}

func newUnsentCounter() *unsentCounter {
	return &unsentCounter{
		changed: map[uint32]bool{},
		marked:  map[uint64]map[uint32]bool{},
		chunks:  map[uint64]map[uint32]relay.Unsent{},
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
	for _, e := range r.Events {
		for _, webhook := range e.FilterErrors {
			c.mark(e.Sequence/chunkEvents, webhook)
		}
	}
	for _, o := range r.Outcomes {
		if o.State == relay.Filtered && !o.Test && partitionstate.EndsWithPluginError(o.Details) {
			c.mark(o.Sequence/chunkEvents, o.Webhook)
		}
	}

	for _, e := range r.ErasedEvents {
		c.mark(e.Sequence/chunkEvents, 0)
	}
	if r.Replayed > 0 {
		for _, t := range r.Timers {
			c.mark(t.Sequence/chunkEvents, 0)
		}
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
	status, err := partitionstate.LoadStatus(r)
	if err != nil {
		return err
	}
	c.unsent.follow(status)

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
	} else if counted {
		c.unsent.sum()
	}
	return err
}

// follow marks what new and deleted events may have changed.
func (c *unsentCounter) follow(status partitionstate.Status) {
	if status.Sequence != c.status.Sequence {
		for _, webhook := range c.switchedOn {
			c.webhookChanged(webhook)
		}
		c.switchedOn = nil
	}

	deleted := max(status.ExpiredThrough, status.EvictedThrough)
	if deleted != max(c.status.ExpiredThrough, c.status.EvictedThrough) {
		for chunk := range c.chunks {
			if chunk <= deleted/chunkEvents {
				c.mark(chunk, 0)
			}
		}
	}
	c.status = status
}

// markWebhook marks the chunks in which a webhook has or may have unsent events.
func (c *Counts) markWebhook(r state.Reader, webhook uint32) error {
	if webhook == 0 {
		c.markEverything()
		return nil
	}

	if c.unsent.totals[webhook].Total() > 0 {
		for chunk, counts := range c.unsent.chunks {
			if counts[webhook].Total() > 0 {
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

	withErrors, err := c.timesWithErrors(r, w)
	for _, t := range append(off, withErrors...) {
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
			if w != nil && (len(w.Earlier) > 0 || w.Filter != "" || c.opt.Registry.DropsOnError(webhook)) {
				c.unsent.webhookChanged(webhook)
			}
		}
	}
}

// timesWithErrors returns when a webhook's filter has failed, and when its plugins may have.
func (c *Counts) timesWithErrors(r state.Reader, w *relay.Webhook) (all []period, _ error) {
	var counters []partitionstate.Counter
	if everFiltered(w) {
		counters = append(counters, partitionstate.Counter{Kind: partitionstate.CountFilterErrors})
	}
	if c.opt.Registry.DropsOnError(w.Ordinal) {
		dropped := partitionstate.Counter{Kind: partitionstate.CountState, Arg: uint32(relay.Filtered)}
		counters = append(counters, dropped)
	}
	if len(counters) == 0 {
		return nil, nil
	}

	starts, err := partitionstate.BucketsWith(r, w.Ordinal, counters)
	for _, start := range starts {
		if len(all) == 0 || all[len(all)-1].until != start {
			all = append(all, period{since: start})
		}
		all[len(all)-1].until = start + partitionstate.StatsBucketMS
	}
	return all, err
}

func (c *unsentCounter) markPeriod(r state.Reader, w *relay.Webhook, t period) error {
	first, err := partitionstate.FirstEventSince(r, max(t.since, w.UnsentDismissedAt))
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

// audience is a tenant's own webhooks, or those of one of its customers.
type audience struct {
	tenant   uint32
	customer string
}

// countChunk replaces the counts of the marked webhooks in a chunk.
func (c *Counts) countChunk(r state.Reader, chunk uint64, marked map[uint32]bool) error {
	counts := map[uint32]relay.Unsent{}
	for webhook, n := range c.unsent.chunks[chunk] {
		if marked[0] || marked[webhook] {
			marked[webhook] = true
		} else {
			counts[webhook] = n
		}
	}
	delete(marked, 0)

	end := (chunk+1)*chunkEvents - 1
	last, err := partitionstate.LoadHeader(r, end)
	if err != nil {
		return err
	}

	open := map[audience][]*relay.Webhook{}
	for webhook := range marked {
		w := c.opt.Registry.Webhook(webhook)
		if w != nil && (last == nil || last.AcceptedAt > w.UnsentDismissedAt) {
			to := audience{w.Store, w.Customer}
			open[to] = append(open[to], w)
		}
	}

	count := func(e *relay.Event) error {
		webhooks := open[audience{tenant: e.Store}]
		if e.Customer != "" {
			webhooks = slices.Concat(webhooks, open[audience{e.Store, e.Customer}])
		}

		for _, w := range webhooks {
			one, err := c.WhyUnsent(r, w, e)
			if err != nil {
				return err
			}
			if one.Total() > 0 {
				counts[w.Ordinal] = counts[w.Ordinal].Plus(one)
			}
		}
		return nil
	}
	if len(open) > 0 {
		err = partitionstate.EachHeader(r, chunk*chunkEvents, end, count)
	}

	c.unsent.chunks[chunk] = counts
	if len(counts) == 0 {
		delete(c.unsent.chunks, chunk)
	}
	return err
}

func (c *unsentCounter) sum() {
	totals := map[uint32]relay.Unsent{}
	for _, counts := range c.chunks {
		for webhook, n := range counts {
			totals[webhook] = totals[webhook].Plus(n)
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
