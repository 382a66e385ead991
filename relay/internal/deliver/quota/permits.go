package quota

import (
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
)

const (
	// permitLead is how long before its time a permit can be issued to a near node.
	permitLead = 300 * time.Millisecond
	// A run for a distant node covers delaysPerRun response delays, because one delay stays unused after it. Other nodes
	// wait for the run, so maxLead limits it.
	delaysPerRun = 16
	maxLead      = 3 * time.Second
	// MaxPermits limits the permits that a node asks for at once.
	MaxPermits = 4096
)

// claim is what a node needs of a webhook's rate limit. Claims are served by their rank.
type claim struct {
	rank    turn.Rank
	permits int           // that the node lacks, and would certainly use
	delay   time.Duration // that a response to the node may take
}

// claim returns the claim of this node, which has some slots and permits. If its slots can't keep up with the rate, it
// claims only for those that are free or soon will be, because unused permits are lost for all nodes.
func (l *Limits) claim(slots int, held *permits, now time.Time) claim {
	d := &l.demand
	if d.Ready == 0 {
		return claim{}
	}

	usable := min(slots-l.inFlight, d.Ready)
	atOnce := min(slots, l.inFlight+d.Ready)
	keepsUp := d.Took > 0 && d.Took <= time.Duration(atOnce)*l.rate.Interval
	hangs := usable <= 0 && now.Sub(l.startedAt) > 2*d.Took
	switch {
	case keepsUp && !hangs:
		usable = MaxPermits
	case d.Took > 0 && d.Took <= permitLead/2 && !hangs:
		usable = atOnce * int(min(permitLead/d.Took, MaxPermits))
	}

	held.next(now) // drops those that have expired
	lacking := min(usable, d.Ready+d.Ordered, MaxPermits) - held.left()
	return claim{rank: d.Rank, permits: max(0, lacking)}
}

// ownClaim returns the claim of this node as the owner.
func (l *Limits) ownClaim(now time.Time) claim {
	return l.claim(l.localSlots(now), &l.lent.ownPermits, now)
}

// order returns the order of the nodes' claims.
func (l *Limits) order(now time.Time) turn.Order {
	groups := l.demand.Rank.Groups
	for _, loan := range l.lent.loans {
		if loan.wantedSlots(now) > 0 {
			groups = groups.And(loan.claim.rank.Groups)
		}
	}
	return turn.OrderAt(now, groups)
}

// claimedByOthers returns how many permits the other nodes claim: those that come before a rank, and all.
// self is nil for the owner.
func (l *Limits) claimedByOthers(self *loan, rank turn.Rank, now time.Time) (older, all int) {
	order := l.order(now)
	count := func(c claim, madeAt time.Time) {
		all += c.permits

		// If all claims were from "just now" and counted, each node would wait for the one that has asked before it.
		if order.Compare(c.rank, rank) < 0 && madeAt.Sub(c.rank.Since) > time.Millisecond {
			older += c.permits
		}
	}

	if self != nil {
		count(l.ownClaim(now), now)
	}
	for _, loan := range l.lent.loans {
		if loan != self && loan.has > 0 && loan.wantedSlots(now) > 0 {
			count(loan.claim, loan.wantedAt)
		}
	}
	return older, all
}

// issuePermits returns permits for a node, and when it should ask for more. to is nil for the owner. A node that wants
// more than it claims gets a part of what nobody claims.
func (l *Limits) issuePermits(to *loan, c claim, wants int, now time.Time) (r permitRun, again time.Duration) {
	used := l.rate.Used(now)
	early := used - l.rate.Tolerance
	older, all := l.claimedByOthers(to, c.rank, now)

	// The delay of the response makes the whole run late. So a gap stays unused after the run, unless the burst absorbs
	// the delay or it is a small part of the interval.
	gap := max(0, c.delay-min(used, l.rate.Tolerance)-l.rate.Interval/8)

	lead := permitLead
	if older == 0 {
		lead = min(max(permitLead, delaysPerRun*c.delay), maxLead)
	}
	if early > min(lead, permitLead+c.delay) {
		return permitRun{}, max(early-c.delay, permitLead) - permitLead/2
	}

	free := int((lead-early)/l.rate.Interval) + 1
	if older > 0 && gap > 0 {
		free -= int(gap/l.rate.Interval) + 1 // the gap must not take the starts that are left for them
	}
	unclaimed := min(free, int((permitLead-early)/l.rate.Interval)+1)
	if all > 0 {
		unclaimed = (unclaimed - all) / (len(l.lent.loans) + 1)
	}

	n := max(min(c.permits, free-older), min(wants, unclaimed, MaxPermits))
	slots := &l.lent.ownSlots
	if to != nil {
		slots = &to.slotDemand
	}
	if n <= 0 || l.turnIsOver(slots, c.rank, now) {
		return permitRun{}, permitLead / 6
	}

	r = permitRun{
		first:   l.rate.Take(n, now),
		left:    n,
		spacing: l.rate.Interval,
		early:   l.rate.Tolerance,
		late:    maxLateness(l.rate.Interval) + gap,
	}
	l.rate.TakeAll(l.rate.NextStart().Add(gap))

	lastIsDue := health.Later(now, r.first.Add(time.Duration(n-1)*r.spacing-r.early))
	slots.permitsUntil = lastIsDue.Add(min(r.spacing/2, slotTurn) + c.delay)
	return r, permitLead / 2
}

// skipOldPermits reserves the starts that an earlier owner may have issued. However long a run is, it is void when the
// borrower's quota expires.
func (l *Limits) skipOldPermits() {
	l.rate.TakeAll(l.shard.ownedSince.Add(grantTime + min(l.rate.Interval, permitLead)))
}

// reservedAhead returns how far ahead permits may have been issued. A change of the rate must not free these starts.
func (l *Limits) reservedAhead(now time.Time) time.Duration {
	if l.shard == nil || l.shard.otherNodes == 0 {
		return 0
	}

	ahead := max(permitLead, l.shard.ownedSince.Add(grantTime).Sub(now))
	if l.lent != nil {
		for _, loan := range l.lent.loans {
			ahead = max(ahead, loan.permitsUntil.Sub(now))
		}
	}
	return ahead
}

// maxLateness returns how long after its time a permit may be used, so that it still comes before the next one.
func maxLateness(spacing time.Duration) time.Duration { return spacing / 8 * 7 }

// nextOwnStart is nextStart for the owner. Borrowers reserve starts ahead of time, so the owner would never find a free
// one. Unless a start is free and unclaimed, it takes permits as they do.
func (l *Limits) nextOwnStart(now time.Time) time.Time {
	onlyProbes := l.receiver.Breaker.Hold == health.HoldAll
	if l.lent == nil || l.rate.Interval == 0 || onlyProbes || now.Before(l.receiver.PausedUntil) {
		return l.nextStart()
	}

	own := &l.lent.ownPermits
	if from, ok := own.next(now); ok {
		return from
	}

	c := l.ownClaim(now)
	_, claimed := l.claimedByOthers(nil, c.rank, now)
	if at := l.nextStart(); claimed == 0 && !now.Before(at) {
		return at
	}

	run, again := l.issuePermits(nil, c, 0, now)
	if run.left == 0 {
		return now.Add(again)
	}
	own.runs = append(own.runs, run)
	return run.first.Add(-run.early)
}

// permits are start times for attempts, taken from the owner's rate limiter. No two nodes get the same one.
type permits struct {
	runs  []permitRun
	taken permitRun // the permit that was used last
}

// permitRun is a series of permits with equal spacing. Each is valid for one attempt, from early before its time until
// late after it.
type permitRun struct {
	first                time.Time
	left                 int
	spacing, early, late time.Duration
}

// add adds a run from a response that was made at most roundTrip ago. If that leaves the permits too little time, the
// last ones are given up to widen the gap after the run.
func (p *permits) add(r permitRun, roundTrip time.Duration) {
	r.late -= roundTrip
	for r.left > 1 && r.early+r.late < r.spacing/2 {
		r.left--
		r.late += r.spacing
	}

	r.late = min(r.late, maxLateness(r.spacing))
	p.runs = append(p.runs, r)
}

// next returns from when on the next permit is valid; ok is false if there is none.
func (p *permits) next(now time.Time) (from time.Time, ok bool) {
	for len(p.runs) > 0 {
		r := &p.runs[0]
		if over := now.Sub(r.first) - r.late; over >= 0 {
			skip := min(r.left, int(over/r.spacing)+1)
			r.first, r.left = r.first.Add(time.Duration(skip)*r.spacing), r.left-skip
		}
		if r.left > 0 {
			return r.first.Add(-r.early), true
		}
		p.runs = p.runs[1:]
	}
	return time.Time{}, false
}

// take uses the next permit, which must be valid now.
func (p *permits) take() {
	r := &p.runs[0]
	p.taken = *r
	p.taken.left = 1

	r.first = r.first.Add(r.spacing)
	r.left--
}

// putBack undoes take, unless all permits have become void since. The permit keeps its time, so it may have expired.
func (p *permits) putBack() {
	if p.taken.left > 0 {
		p.runs = slices.Insert(p.runs, 0, p.taken)
	}
}

func (p *permits) left() (n int) {
	for _, r := range p.runs {
		n += r.left
	}
	return n
}
