package partition

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/share"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// pendingLimit returns the limit of the partition's pending deliveries.
func (p *Partition) pendingLimit() share.Limit {
	return share.Limit{Total: p.opt.Disk.pendingLimit(p.opt.MaxPending), Rule: share.Half}
}

// reservation counts deliveries as pending until their events are committed. Without it, all events that wait for a
// commit would be checked against the same numbers.
type reservation []reservedPart

type reservedPart struct {
	owner relay.Owner
	n     int
}

// add reserves deliveries. The caller holds mu.
func (r *reservation) add(d *deliveryCounter, owner relay.Owner, n int) {
	d.pending.Add(owner, n)
	*r = append(*r, reservedPart{owner, n})
}

// release ends a reservation.
func (d *deliveryCounter) release(r *reservation) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, part := range *r {
		d.pending.Add(part.owner, -part.n)
	}
}

// reserveEvents reserves the deliveries of a tenant's events, unless they exceed the share of the tenant or of some of
// its customers. The caller must release r in either case.
func (p *Partition) reserveEvents(r *reservation, events []state.NewEvent) *relay.Error {
	all, byCustomer := 0, map[string]int{}
	for i := range events {
		e := events[i].Event
		all += len(e.Targets)
		for j := 0; e.Customer != "" && j < len(e.Targets); j++ {
			if ownerOf(p.opt.Registry, e, e.Targets[j]).Customer != "" {
				byCustomer[e.Customer]++
			}
		}
	}
	tenant := relay.Owner{Tenant: events[0].Event.Store}
	err := p.deliveries.reserve(r, tenant, all, byCustomer, p.pendingLimit(), p.opt.Clock.Now())
	if err != nil {
		if err.Customers == nil {
			p.opt.Refusals.Note(tenant, relay.ResourceBacklog)
		}
		for _, customer := range err.Customers {
			p.opt.Refusals.Note(relay.Owner{Tenant: tenant.Tenant, Customer: customer}, relay.ResourceBacklog)
		}
	}
	return err
}

// reserve reserves n deliveries of a tenant. byCustomer has those of them that belong to customers. If nothing is
// pending, the tenant's limit doesn't apply, because waiting would not help.
func (d *deliveryCounter) reserve(
	r *reservation, tenant relay.Owner, n int, byCustomer map[string]int, limit share.Limit, now time.Time,
) *relay.Error {
	d.mu.Lock()
	defer d.mu.Unlock()
	var refused []string
	over, own := 0, n
	used := d.pending.Usage(tenant)
	room, empty := limit.Share(tenant, used).Free, used.All == 0 && limit.Total > 0
	for customer, wanted := range byCustomer {
		owner := relay.Owner{Tenant: tenant.Tenant, Customer: customer}
		if free := limit.Share(owner, d.pending.Usage(owner)).Free; room > 0 && wanted > free {
			refused, over = append(refused, customer), max(over, wanted-free)
		} else {
			r.add(d, owner, wanted)
		}
		own -= wanted
	}
	switch {
	case refused != nil && !(empty && len(byCustomer) == 1):
		slices.Sort(refused)
		err := d.overloaded(tenant, "the customer of this event", over, now)
		err.Customers = refused
		return err
	case n > room && !empty:
		return d.overloaded(tenant, "this store", n-min(room, limit.Total/2-used.Tenant), now)
	}
	r.add(d, tenant, own)
	return nil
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
	}
	return &relay.Error{
		Code:       relay.CodeOverloaded,
		Message:    who + " has too many pending deliveries; check its webhooks for failing receivers",
		RetryAfter: rate.secondsUntil(over, now, maxPendingRetryAfter),
	}
}

// reserveSystemEvent reserves the deliveries of a system event, and removes the targets whose owner has no room for
// one. It reports whether the event is still worth storing. The caller must release r.
func (p *Partition) reserveSystemEvent(r *reservation, e *relay.Event) bool {
	d := &p.deliveries
	d.mu.Lock()
	defer d.mu.Unlock()
	var kept []relay.Target
	for _, t := range e.Targets {
		owner := ownerOf(p.opt.Registry, e, t)
		limit := share.Limit{Total: cmp.Or(p.opt.MaxPending, math.MaxInt32), Rule: share.Half} // however full the disk is
		switch {
		case owner.Customer != "":
		case e.Customer != "" && e.Type == "delivery.dead" && int(d.webhooks[t.Webhook].n) > limit.Total/64:
			// The subscriber doesn't keep up, and a customer can cause any number of these events by replays.
			limit.Total -= limit.Total / 4
		default: // the event may tell the tenant why its share is used up
			limit.Total += limit.Total / 8
		}
		if who, exceeds := limit.Exceeds(owner, d.pending.Usage(owner), 1); exceeds {
			p.opt.Refusals.Note(who, relay.ResourceBacklog)
			continue
		}
		r.add(d, owner, 1)
		kept = append(kept, t)
	}
	e.Targets = kept
	return len(kept)+len(e.FilterErrors) > 0
}

// ownerOfWebhook returns the owner of a webhook, or no owner if it was deleted.
func (p *Partition) ownerOfWebhook(webhook uint32) relay.Owner {
	if w := p.opt.Registry.Webhook(webhook); w != nil {
		return w.Owner()
	}
	return relay.Owner{}
}

// reserveAgain reserves n deliveries of a webhook that are replayed or resent. The caller must release r.
func (p *Partition) reserveAgain(r *reservation, webhook uint32, n int) error {
	owner, d := p.ownerOfWebhook(webhook), &p.deliveries
	d.mu.Lock()
	defer d.mu.Unlock()
	if who, exceeds := p.pendingLimit().Exceeds(owner, d.pending.Usage(owner), n); exceeds {
		p.opt.Refusals.Note(who, relay.ResourceBacklog)
		return d.overloaded(owner, "the owner of this webhook", n, p.opt.Clock.Now())
	}
	r.add(d, owner, n)
	return nil
}

// RoomForJob returns how many deliveries of a webhook a replay job may start now. This node must lead the partition.
func (p *Partition) RoomForJob(webhook uint32) int {
	owner, limit, d := p.ownerOfWebhook(webhook), p.pendingLimit(), &p.deliveries
	d.mu.Lock()
	defer d.mu.Unlock()
	used := d.pending.Usage(owner)
	if who, exceeds := limit.Exceeds(owner, used, 1); exceeds {
		p.opt.Refusals.Note(who, relay.ResourceBacklog)
	}
	return limit.Share(owner, used).Free
}
