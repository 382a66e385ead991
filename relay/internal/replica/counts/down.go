package counts

import (
	"maps"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/share"
)

// A receiver that is down would fill its owner's share of the backlog, and publishes would then be refused for other
// webhooks too. So its deliveries are counted apart and never refuse a publish. Excess says how many of them must go.

// SetDown replaces the set of webhooks whose receivers are down. It takes over the map.
func (c *Counts) SetDown(down map[uint32]bool) {
	d := &c.deliveries
	d.mu.Lock()
	defer d.mu.Unlock()

	d.move(&d.forDown, &d.pending)
	d.down = down
	d.move(&d.pending, &d.forDown)
}

// move moves the deliveries of the webhooks in down to another pool. The caller holds mu.
func (d *deliveryCounter) move(from, to *share.Pool) {
	for webhook := range d.down {
		if w := d.webhooks[webhook]; w.n > 0 {
			from.Add(w.owner, -int(w.n))
			to.Add(w.owner, int(w.n))
		}
	}
}

// poolOf returns the pool that counts a webhook's deliveries. The caller holds mu.
func (d *deliveryCounter) poolOf(webhook uint32) *share.Pool {
	if d.down[webhook] {
		return &d.forDown
	}
	return &d.pending
}

// withoutDown returns the targets whose receivers are not down. The caller holds mu.
func (d *deliveryCounter) withoutDown(targets []relay.Target) []relay.Target {
	isDown := func(t relay.Target) bool { return d.down[t.Webhook] }
	if len(d.down) == 0 || !slices.ContainsFunc(targets, isDown) {
		return targets
	}
	return slices.DeleteFunc(slices.Clone(targets), isDown)
}

// FarFromLimit reports whether so few deliveries are pending that no owner is about to use up its share.
func (c *Counts) FarFromLimit() bool { return c.Pending() < c.pendingLimit().Total/1024 }

// Excess returns how many pending deliveries each webhook whose receiver is down must give up. The largest backlogs
// are cut first.
func (c *Counts) Excess() map[uint32]int {
	limit := c.pendingLimit()

	d := &c.deliveries
	d.mu.Lock()
	defer d.mu.Unlock()

	var kept share.Pool
	left := map[uint32]webhookPending{}
	level := uint32(0)
	for webhook := range d.down {
		if w := d.webhooks[webhook]; w.n > 0 {
			kept.Add(w.owner, int(w.n))
			left[webhook] = w
			level = max(level, w.n)
		}
	}

	excess := map[uint32]int{}
	for level > 0 && len(left) > 0 {
		level -= max(level/8, 1)
		for _, webhook := range slices.Sorted(maps.Keys(left)) {
			w := left[webhook]
			switch {
			case !mustShed(limit, w.owner, d.pending.Usage(w.owner), kept.Usage(w.owner)):
				delete(left, webhook)
			case w.n > level:
				excess[webhook] += int(w.n - level)
				kept.Add(w.owner, -int(w.n-level))
				left[webhook] = webhookPending{w.owner, level}
			}
		}
	}
	return excess
}

// mustShed reports whether an owner keeps too many deliveries for receivers that are down. working is the usage of the
// other webhooks.
func mustShed(limit share.Limit, owner relay.Owner, working, down share.Usage) bool {
	both := share.Usage{
		All:      working.All + down.All,
		Tenant:   working.Tenant + down.Tenant,
		Customer: working.Customer + down.Customer,
	}

	// If paused or slow webhooks have taken the room, failing a small backlog would not help. So receivers that are
	// down may always keep their share of a quarter of the limit, which is the part that share.Half holds in reserve.
	reserve := share.Limit{Total: limit.Total / 4, Rule: limit.Rule}
	return nearlyUsedUp(limit.Share(owner, both)) && nearlyUsedUp(reserve.Share(owner, down))
}

// nearlyUsedUp leaves a margin, so that a receiver that comes back doesn't start with a full share.
func nearlyUsedUp(s share.Share) bool { return s.Free <= s.Used/8 }
