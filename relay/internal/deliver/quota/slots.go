package quota

import (
	"cmp"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
)

const (
	// slotTurn is how long a node keeps its slots when there are fewer slots than nodes that want one.
	slotTurn = 100 * time.Millisecond
	// planEvery is how often an owner without free slots divides them again.
	planEvery = 20 * time.Millisecond
	// syncTime is how long reachable nodes need to report to a new owner.
	syncTime = 500 * time.Millisecond
)

// maxPerNode returns how many slots one of several nodes may use at most. Some slots stay free: when mayFail nodes die,
// the others can use them until the attempts of the dead nodes must be over.
func (l *Limits) maxPerNode(mayFail int) int {
	size := l.config.MaxInFlight
	return max(1, (size-size/8)/mayFail)
}

// refreshLayout updates how many nodes may fail at once, alone or as a zone.
func (m *Manager) refreshLayout(now time.Time) {
	mayFail := m.opt.Peers.MayFail()

	switch zones := m.opt.Peers.ZoneSizes(); {
	case len(zones) > 2:
		mayFail = max(mayFail, slices.Max(zones))
	case len(zones) == 2 && zones[0] != zones[1]: // the cluster can't survive without the larger one
		mayFail = max(mayFail, slices.Min(zones))
	}

	if m.mayFail > 0 && mayFail > m.mayFail {
		m.sharesShrankAt = now
	}
	m.mayFail = mayFail
}

// slotDemand is what one node has and wants of a webhook's slots.
type slotDemand struct {
	wants, has   int
	since        time.Time // when it last got its first slot
	rank         turn.Rank
	permitsUntil time.Time // when it has had the time to use its last permit
}

func (d *slotDemand) set(has int, now time.Time) {
	if has > 0 && d.has == 0 {
		d.since = now
	}
	d.has = has
}

// splitSlots divides slots evenly, up to what each node wants. If there are fewer slots than nodes that want one, the
// nodes take turns. Slots that nobody wants are divided too, for deliveries to come. The first claim is that of the
// owner. No node gets more than most.
func splitSlots(size, most int, claims []slotDemand, order turn.Order, now time.Time) []int {
	gets := make([]int, len(claims))
	var wanting []int
	for i, c := range claims {
		if c.wants > 0 {
			wanting = append(wanting, i)
		}
	}
	if len(wanting) > size {
		slices.SortStableFunc(wanting, func(a, b int) int { return claims[a].compareTurn(&claims[b], &order, now) })
		for _, i := range wanting[:size] {
			gets[i] = 1
		}
		return gets
	}
	rest := size
	for open := len(wanting); rest > 0 && open > 0; {
		each := max(1, rest/open)
		open = 0
		for _, i := range wanting {
			n := min(each, claims[i].wants-gets[i], rest)
			gets[i], rest = gets[i]+n, rest-n
			if gets[i] < claims[i].wants {
				open++
			}
		}
	}
	each := rest / len(claims)
	for i := range gets {
		gets[i] = min(most, gets[i]+each)
	}
	return gets
}

// compareTurn orders two nodes that want the same slot. A node that has the slot keeps it for its turn, and until its
// permits are due, which are useless without it. Then the node with the first rank gets it.
func (d *slotDemand) compareTurn(other *slotDemand, order *turn.Order, now time.Time) int {
	mustYield := func(d *slotDemand) int {
		if d.has > 0 && (now.Sub(d.since) < slotTurn || now.Before(d.permitsUntil)) {
			return 0
		}
		return 1
	}
	return cmp.Or(
		cmp.Compare(mustYield(d), mustYield(other)),
		d.compareRank(other, order),
		d.since.Compare(other.since),
	)
}

// compareRank compares the ranks of two nodes. But while groups take turns, the last rank is always that of a node
// whose request has just begun, so no slot would ever become free. Then the longest holder of a slot is last.
func (d *slotDemand) compareRank(other *slotDemand, order *turn.Order) int {
	switch {
	case !order.GroupsDecide(d.rank, other.rank) || d.has == 0 && other.has == 0:
		return order.Compare(d.rank, other.rank)
	case d.has > 0 && other.has > 0:
		return other.since.Compare(d.since)
	}
	return cmp.Compare(d.has, other.has)
}

// turnIsOver reports whether a node must give up its slot, because a node without a slot comes before it.
func (l *Limits) turnIsOver(d *slotDemand, rank turn.Rank, now time.Time) bool {
	if now.Sub(d.since) < slotTurn {
		return false
	}

	order := l.order(now)
	if own := &l.lent.ownSlots; own.wants > 0 && own.has == 0 && order.Compare(own.rank, rank) < 0 {
		return true
	}
	return slices.ContainsFunc(l.lent.loans, func(other *loan) bool {
		return other.wantedSlots(now) > 0 && other.target == 0 && order.Compare(other.claim.rank, rank) < 0
	})
}

// lentSlots returns how many slots other nodes may be using. Those in silent can't be returned, because their nodes are
// unreachable or have not sent a full sync yet. They are free when the attempts of these nodes must be over.
func (l *Limits) lentSlots(now time.Time) (all, silent int) {
	timeout, unsynced := l.config.Timeout(), l.shard.unsyncedNodes
	lasts := grantTime + timeout + attemptSlack
	if len(unsynced) > 0 && now.Sub(l.shard.ownedSince) < lasts {
		each := l.maxPerNode(l.m.mayFail)
		if shrank := l.m.sharesShrankAt; now.Sub(shrank) < lasts && l.config.CreatedAt <= shrank.Unix() {
			each = l.maxPerNode(1) // attempts of a larger share may still be in flight
		}
		silent = len(unsynced) * each
	}
	all = silent
	if l.lent == nil {
		return all, silent
	}
	for _, loan := range l.lent.loans {
		if unsynced[loan.borrower.node] {
			continue
		}
		n := loan.slotsInUse(now, timeout)
		all += n
		if now.After(loan.borrower.validUntil) {
			silent += n
		}
	}
	return all, silent
}

// reachableSlots returns how many slots the reachable nodes may use together, and how many of them are lent. Slots of
// silent nodes count only against max_in_flight, because they could use up a lowered concurrency or block all probes.
func (l *Limits) reachableSlots(now time.Time) (size, lent int) {
	all, silent := l.lentSlots(now)
	size = min(l.clusterSlots(), l.config.MaxInFlight-silent)
	if now.Sub(l.shard.ownedSince) < syncTime {
		size = l.clusterSlots() - silent // most likely, these nodes are about to report
	}
	return max(0, size), all - silent
}

// planSlots decides how many slots each node should have. It queues a grant for borrowers that should hear of it:
// others need their slots, or there are more slots for them now. asks is the borrower that is answered now, if any.
func (l *Limits) planSlots(asks *loan, now time.Time) {
	lent := l.lent
	size, lentSlots := l.reachableSlots(now)
	lent.ownSlots.wants = l.inFlight + l.demand.Ready
	lent.ownSlots.rank = l.ownClaim(now).rank
	claims, wanted := []slotDemand{lent.ownSlots}, lent.ownSlots.wants
	for _, loan := range lent.loans {
		c := loan.slotDemand
		c.wants = loan.wantedSlots(now)
		c.rank = loan.claim.rank
		claims = append(claims, c)
		wanted += c.wants
	}
	gets := splitSlots(size, l.maxPerNode(l.m.mayFail), claims, l.order(now), now)
	spare := size - l.inFlight - lentSlots
	need := max(0, min(gets[0], claims[0].wants)-l.inFlight)
	for i, c := range claims[1:] {
		need += max(0, min(gets[i+1], c.wants)-c.has)
	}
	lent.oversubscribed, lent.short, lent.plannedAt = wanted > size, need > spare, now
	if lent.oversubscribed {
		lent.ownSlots.set(gets[0], now)
	} else {
		lent.ownSlots.set(size, now)
	}
	for i, loan := range lent.loans {
		loan.target = gets[i+1]
		if loan != asks && (loan.has > loan.target && lent.short || loan.has > l.clusterSlots() ||
			loan.target > loan.has && claims[i+1].wants > loan.has && spare > 0) {
			l.queueGrant(loan, true)
		}
	}
}

// lendSlots returns the slots that a borrower gets in the next response, according to the last plan.
func (l *Limits) lendSlots(loan *loan, now time.Time) int {
	slots := loan.target
	if !l.lent.short {
		slots = max(slots, min(loan.has, l.maxPerNode(l.m.mayFail))) // it keeps slots that no other node wants
	}
	size, lent := l.reachableSlots(now)
	slots = max(0, min(slots, size-l.inFlight-lent+loan.slotsInUse(now, l.config.Timeout())))
	if slots != loan.has || loan.responseNumber > loan.borrower.ackedResponse {
		loan.maxBelieved, loan.responseNumber = loan.granted(), loan.borrower.lastResponse+1
		loan.set(slots, now)
	}
	return slots
}
