package counts

import (
	"maps"
	"math"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/queue"
	"github.com/omnisales/edgerelay/relay/internal/share"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// deliveryCounter counts the pending deliveries of a partition, and the failed ones.
type deliveryCounter struct {
	mu       sync.Mutex
	pending  share.Pool // with the reservations of events that are being committed
	all      pendingCounter
	down     map[uint32]bool           // webhooks whose receivers are down: see Counts.SetDown
	forDown  share.Pool                // the deliveries of those webhooks, which are not in pending
	webhooks map[uint32]webhookPending // by webhook
	tenants  map[uint32]*pendingCounter
	rejected uint64
	failed   map[uint32]int   // failed deliveries that were not replayed, by webhook
	atSender map[uint32]int   // the part of failed with relay.AttemptError.AtSender, for the webhooks of customers
	failedAt map[uint32]int64 // when a delivery last failed, in unix ms, by webhook; system events don't count
	activity decayingCounter  // recent events and outcomes, counted on every replica

	// These are nil except between reset and addStored.
	uncounted     map[uint32]int    // deliveries that were pending at the reset, by tenant; they are in pending and all
	finishedEarly map[uint32]uint32 // deliveries that have ended before they were counted, by webhook
}

// webhookPending is the number of pending deliveries of a webhook.
type webhookPending struct {
	owner relay.Owner // when the first of them was counted
	n     uint32
}

// pendingCounter counts the pending deliveries of a tenant or of the partition.
type pendingCounter struct {
	n    int
	rate queue.DrainRate
}

func (p *pendingCounter) add(n int, now time.Time) {
	if p.n == 0 {
		p.rate.Start(now)
	}
	p.n += n
}

func (p *pendingCounter) finish(now time.Time) {
	p.n--
	p.rate.Observe(1, now)
}

// reset forgets the numbers of all webhooks. Until addStored, the pending deliveries of each tenant stand in for them,
// so that the tenants' shares still hold.
func (d *deliveryCounter) reset(byTenant map[uint32]int, now time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()

	d.dropUncounted()
	for webhook, w := range d.webhooks {
		d.poolOf(webhook).Add(w.owner, -int(w.n))
	}
	d.all = pendingCounter{}
	d.webhooks = map[uint32]webhookPending{}
	d.tenants = map[uint32]*pendingCounter{}
	d.failed = map[uint32]int{}
	d.atSender = map[uint32]int{}
	d.failedAt = map[uint32]int64{}

	d.uncounted = byTenant
	d.finishedEarly = map[uint32]uint32{}
	for tenant, n := range byTenant {
		d.pending.Add(relay.Owner{Tenant: tenant}, n)
		d.all.add(n, now)
	}
}

// addStored adds the deliveries that the state had at the reset. Entries may have been applied since.
func (d *deliveryCounter) addStored(stored *storedCounts, webhooks *registry.Registry, now time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()

	for webhook, n := range stored.pending {
		// The deliveries of deleted webhooks are about to be cancelled, so they are not counted.
		if w := webhooks.Webhook(webhook); w != nil && n > d.finishedEarly[webhook] {
			d.add(w.Owner(), webhook, n-d.finishedEarly[webhook], now)
		}
	}
	d.dropUncounted()

	for webhook, n := range stored.failed {
		addTo(d.failed, webhook, int(n))
	}
	for webhook, n := range stored.atSender {
		addTo(d.atSender, webhook, n)
	}
	for webhook, at := range stored.failedAt {
		d.failedAt[webhook] = max(d.failedAt[webhook], at)
	}
}

func (d *deliveryCounter) dropUncounted() {
	for tenant, n := range d.uncounted {
		d.pending.Add(relay.Owner{Tenant: tenant}, -n)
		d.all.n -= n
	}
	d.uncounted = nil
	d.finishedEarly = nil
}

// addTo changes a webhook's number of failed deliveries. Before addStored, the number can be negative.
func addTo(failed map[uint32]int, webhook uint32, n int) {
	failed[webhook] += n
	if failed[webhook] == 0 {
		delete(failed, webhook)
	}
}

// applied adds the effects of a log entry.
func (d *deliveryCounter) applied(r *partitionstate.Result, webhooks *registry.Registry, now time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.activity.add(len(r.Events)+len(r.Outcomes), now)
	for _, e := range r.Events {
		for _, t := range e.Targets {
			d.add(ownerOf(webhooks, e, t), t.Webhook, 1, now)
		}
	}
	for _, resent := range r.Resent {
		if w := webhooks.Webhook(resent.Webhook); w != nil {
			d.add(w.Owner(), resent.Webhook, 1, now)
		}
	}
	werePending := len(r.ErasedEvents) == 0 // the outcomes of an erasure cancel failures
	for _, o := range r.Outcomes {
		if o.Test || o.WasFailed {
			continue
		}
		if werePending && (o.State.Terminal() || o.Fails()) {
			d.finish(o.Webhook, now)
		}
		if o.Fails() && !relay.Reserved(o.EventType) {
			d.failedAt[o.Webhook] = r.Time
		}
	}
	for webhook, n := range r.Failed {
		addTo(d.failed, webhook, n)
	}
	for webhook, n := range r.FailedAtSender {
		if isCustomers(webhooks, webhook) {
			addTo(d.atSender, webhook, n)
		}
	}
}

func isCustomers(webhooks *registry.Registry, webhook uint32) bool {
	w := webhooks.Webhook(webhook)
	return w != nil && w.Customer != ""
}

// ownerOf returns the owner of an event's delivery. Only an event with a customer goes to webhooks of that customer.
func ownerOf(webhooks *registry.Registry, e *relay.Event, t relay.Target) relay.Owner {
	if e.Customer != "" {
		if w := webhooks.Webhook(t.Webhook); w == nil || w.Customer != "" {
			return relay.Owner{Tenant: e.Tenant, Customer: e.Customer}
		}
	}
	return relay.Owner{Tenant: e.Tenant}
}

func (d *deliveryCounter) add(owner relay.Owner, webhook, n uint32, now time.Time) {
	w := d.webhooks[webhook]
	if w.n == 0 {
		w.owner = owner
	}
	w.n += n
	d.webhooks[webhook] = w
	s := d.tenants[w.owner.Tenant]
	if s == nil {
		s = &pendingCounter{}
		d.tenants[w.owner.Tenant] = s
	}
	s.add(int(n), now)
	d.all.add(int(n), now)
	d.poolOf(webhook).Add(w.owner, int(n))
}

func (d *deliveryCounter) finish(webhook uint32, now time.Time) {
	o := d.webhooks[webhook]
	if o.n == 0 {
		if d.finishedEarly != nil { // otherwise the webhook was deleted before addStored
			d.finishedEarly[webhook]++
		}
		return
	}
	d.poolOf(webhook).Add(o.owner, -1)
	d.tenants[o.owner.Tenant].finish(now)
	d.all.finish(now)
	if o.n--; o.n == 0 {
		delete(d.webhooks, webhook)
		return
	}
	d.webhooks[webhook] = o
}

func (d *deliveryCounter) total() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.all.n
}

// RecentActivity returns roughly how many events and outcomes there were in the last minute.
func (c *Counts) RecentActivity() uint64 {
	c.deliveries.mu.Lock()
	defer c.deliveries.mu.Unlock()
	return uint64(c.deliveries.activity.count(c.opt.Now()))
}

// LastFailures returns when a delivery of each webhook last failed, in unix ms.
func (c *Counts) LastFailures(webhooks relay.WebhookSet) map[uint32]int64 {
	c.deliveries.mu.Lock()
	defer c.deliveries.mu.Unlock()
	return maps.Collect(relay.Among(webhooks, c.deliveries.failedAt))
}

// byWebhook returns the numbers of pending and failed deliveries by webhook.
func (d *deliveryCounter) byWebhook(webhooks relay.WebhookSet) map[uint32]relay.DeliveryCounts {
	d.mu.Lock()
	defer d.mu.Unlock()
	all := map[uint32]relay.DeliveryCounts{}
	for webhook, p := range relay.Among(webhooks, d.webhooks) {
		if p.n > 0 {
			all[webhook] = relay.DeliveryCounts{Pending: int(p.n)}
		}
	}
	for webhook, n := range relay.Among(webhooks, d.failed) {
		if n > 0 {
			all[webhook] = all[webhook].Plus(relay.DeliveryCounts{Failed: n, FailedAtSender: d.atSender[webhook]})
		}
	}
	return all
}

// decayingCounter counts roughly what happened in the last minute. Older counts decay exponentially.
type decayingCounter struct {
	n  float64
	at time.Time
}

func (d *decayingCounter) add(n int, now time.Time) { d.n, d.at = d.count(now)+float64(n), now }

func (d *decayingCounter) count(now time.Time) float64 {
	return d.n * math.Exp(-max(now.Sub(d.at), 0).Minutes())
}
