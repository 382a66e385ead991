package counts

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/queue"
	"github.com/omnisales/edgerelay/relay/internal/share"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// pendingLimit returns the limit of the partition's pending deliveries.
func (c *Counts) pendingLimit() share.Limit {
	return share.Limit{Total: c.opt.LimitByDisk(c.opt.MaxPending), Rule: share.Half}
}

// Reservation counts deliveries as pending until their events are committed. Without it, all events that wait for a
// commit would be checked against the same numbers.
type Reservation []reservedPart

type reservedPart struct {
	owner relay.Owner
	n     int
}

// add reserves deliveries. The caller holds mu.
func (r *Reservation) add(d *deliveryCounter, owner relay.Owner, n int) {
	d.pending.Add(owner, n)
	*r = append(*r, reservedPart{owner, n})
}

// Release ends a reservation.
func (c *Counts) Release(r *Reservation) {
	c.deliveries.mu.Lock()
	defer c.deliveries.mu.Unlock()
	for _, part := range *r {
		c.deliveries.pending.Add(part.owner, -part.n)
	}
}

// ReserveEvents reserves the deliveries of a tenant's events. If they exceed the tenant's share, the error refuses all
// events. Otherwise it names those that exceed a customer's share, and later ones with their ordering keys, which must
// not overtake them. Deliveries to receivers that are down need no room. The caller must release r in either case.
func (c *Counts) ReserveEvents(r *Reservation, events []partitionstate.NewEvent) *relay.Error {
	limit := c.pendingLimit()
	now := c.opt.Now()

	d := &c.deliveries
	d.mu.Lock()
	defer d.mu.Unlock()
	tenant := relay.Owner{Tenant: events[0].Event.Tenant}
	before := d.pending.Usage(tenant)
	var refused []string
	all, own, heldKeys := 0, 0, map[string]bool{}
	for i := range events {
		e := events[i].Event
		targets := d.withoutDown(e.Targets)
		if n, ok := c.reserveForCustomer(r, e, targets, limit, heldKeys[e.OrderingKey]); ok {
			all += len(targets)
			own += len(targets) - n
		} else {
			refused, heldKeys[e.OrderingKey] = append(refused, e.ID), e.OrderingKey != ""
		}
	}
	if err := d.checkTenant(tenant, before, all, limit, now); err != nil {
		c.opt.Refusals.Note(tenant, relay.ResourceBacklog)
		return err
	}
	if refused == nil {
		r.add(d, tenant, own)
		return nil
	}
	err := d.overloaded(tenant, "the customer of this event, or of an earlier one with its ordering key,", 1, now)
	slices.Sort(refused)
	err.Field, err.Refused = "customer", refused
	return err
}

// reserveForCustomer reserves an event's deliveries to the webhooks of its customer, and returns their number. ok is
// false if the event is held or exceeds the customer's share. The caller holds mu.
func (c *Counts) reserveForCustomer(
	r *Reservation, e *relay.Event, targets []relay.Target, limit share.Limit, held bool,
) (n int, ok bool) {
	for i := 0; e.Customer != "" && i < len(targets); i++ {
		if ownerOf(c.opt.Registry, e, targets[i]).Customer != "" {
			n++
		}
	}
	if held || n == 0 {
		return 0, !held
	}
	owner := relay.Owner{Tenant: e.Tenant, Customer: e.Customer}
	used := c.deliveries.pending.Usage(owner)
	if who, exceeds := limit.Exceeds(owner, used, n); exceeds && who == owner && used.All > 0 {
		c.opt.Refusals.Note(owner, relay.ResourceBacklog)
		return 0, false
	}
	r.add(&c.deliveries, owner, n)
	return n, true
}

// checkTenant returns an error if n more deliveries exceed a tenant's share. If nothing is pending, they are accepted
// however many there are, because waiting would not help. The caller holds mu.
func (d *deliveryCounter) checkTenant(
	tenant relay.Owner, used share.Usage, n int, limit share.Limit, now time.Time,
) *relay.Error {
	room := limit.Share(tenant, used).Free
	if n <= room || used.All == 0 && limit.Total > 0 {
		return nil
	}
	return d.overloaded(tenant, "this tenant", n-min(room, limit.Total/2-used.Tenant), now)
}

// maxPendingRetryAfter is the largest Retry-After of a tenant with too many pending deliveries, in seconds. Nobody
// knows when unavailable receivers come back.
const maxPendingRetryAfter = 600

// overloaded returns the error for an owner that has to wait for a number of deliveries. The caller holds mu.
func (d *deliveryCounter) overloaded(owner relay.Owner, who string, over int, now time.Time) *relay.Error {
	d.rejected++
	rate := &d.all.rate // a tenant without pending deliveries waits for those of others
	if s := d.tenants[owner.Tenant]; s != nil && s.n > 0 {
		rate = &s.rate
	} else if d.all.n == 0 && d.pending.Total() > 0 { // it waits for a commit, and nothing is known about the receivers
		rate = &queue.DrainRate{}
		rate.Start(now)
	}
	return relay.Overloaded(rate.SecondsUntil(over, now, maxPendingRetryAfter),
		who+" has too many waiting deliveries; check its webhooks for failing receivers")
}

// ReserveSystemEvent reserves the deliveries of a system event, and removes the targets whose owner has no room for
// one. It reports whether the event is still worth storing. The caller must release r.
func (c *Counts) ReserveSystemEvent(r *Reservation, e *relay.Event) bool {
	d := &c.deliveries
	d.mu.Lock()
	defer d.mu.Unlock()
	var kept []relay.Target
	for _, t := range e.Targets {
		owner := ownerOf(c.opt.Registry, e, t)
		limit := share.Limit{Total: cmp.Or(c.opt.MaxPending, math.MaxInt32), Rule: share.Half} // however full the disk is
		switch {
		case owner.Customer != "":
		case e.Customer != "" && e.Type == "delivery.dead" && int(d.webhooks[t.Webhook].n) > limit.Total/64:
			// The subscriber doesn't keep up, and a customer can cause any number of these events by replays.
			limit.Total -= limit.Total / 4
		default: // the event may tell the tenant why its share is used up
			limit.Total += limit.Total / 8
		}
		if who, exceeds := limit.Exceeds(owner, d.pending.Usage(owner), 1); exceeds {
			c.opt.Refusals.Note(who, relay.ResourceBacklog)
			continue
		}
		r.add(d, owner, 1)
		kept = append(kept, t)
	}
	e.Targets = kept
	return len(kept)+len(e.FilterErrors) > 0
}

// ownerOfWebhook returns the owner of a webhook, or no owner if it was deleted.
func (c *Counts) ownerOfWebhook(webhook uint32) relay.Owner {
	if w := c.opt.Registry.Webhook(webhook); w != nil {
		return w.Owner()
	}
	return relay.Owner{}
}

// ReserveAgain reserves n deliveries of a webhook that are replayed or resent. The caller must release r.
func (c *Counts) ReserveAgain(r *Reservation, webhook uint32, n int) error {
	owner, d := c.ownerOfWebhook(webhook), &c.deliveries
	d.mu.Lock()
	defer d.mu.Unlock()
	if who, exceeds := c.pendingLimit().Exceeds(owner, d.poolOf(webhook).Usage(owner), n); exceeds {
		c.opt.Refusals.Note(who, relay.ResourceBacklog)
		return d.overloaded(owner, "the owner of this webhook", n, c.opt.Now())
	}
	r.add(d, owner, n)
	return nil
}

// RoomForJob returns how many deliveries of a webhook a replay job may start now. This node must lead the partition.
func (c *Counts) RoomForJob(webhook uint32) int {
	owner, limit, d := c.ownerOfWebhook(webhook), c.pendingLimit(), &c.deliveries
	d.mu.Lock()
	defer d.mu.Unlock()
	used := d.poolOf(webhook).Usage(owner)
	if who, exceeds := limit.Exceeds(owner, used, 1); exceeds {
		c.opt.Refusals.Note(who, relay.ResourceBacklog)
	}
	return limit.Share(owner, used).Free
}

// Refused returns how many requests were refused because of too many pending deliveries.
func (c *Counts) Refused() uint64 {
	c.deliveries.mu.Lock()
	defer c.deliveries.mu.Unlock()
	return c.deliveries.rejected
}
