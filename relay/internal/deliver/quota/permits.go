package quota

import (
	"cmp"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
)

const (
	// permitLead is how long before its time a permit can be issued.
	permitLead = 300 * time.Millisecond
	// MaxPermits limits the permits that a node asks for at once.
	MaxPermits = 4096
)

// claim is what a node needs of a webhook's rate limit. Older claims are served first.
type claim struct {
	since   time.Time     // see Demand.Since
	permits int           // that the node lacks, and would certainly use
	delay   time.Duration // that a response to the node may take
}

// claim returns the claim of this node, which has some slots and permits. If its slots can't keep up with the rate, it
// claims only for those that are free or soon will be, because unused permits are lost for all nodes.
func (l *Limits) claim(slots int, held *permits, now time.Time) claim {
	d := &l.demand
	if d.Ready == 0 {
		return claim{since: now}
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
	return claim{since: cmp.Or(d.Since, now), permits: max(0, lacking)}
}

// ownClaim returns the claim of this node as the owner.
func (l *Limits) ownClaim(now time.Time) claim {
	return l.claim(l.localSlots(now), &l.lent.ownPermits, now)
}

// claimedByOthers returns how many permits the other nodes claim: those that have waited since before a time, and all.
// self is nil for the owner.
func (l *Limits) claimedByOthers(self *loan, since, now time.Time) (older, all int) {
	count := func(c claim, madeAt time.Time) {
		all += c.permits

		// If all claims were from "just now" and counted, each node would wait for the one that has asked before it.
		if c.since.Before(since) && madeAt.Sub(c.since) > time.Millisecond {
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
	early := l.rate.Used(now) - l.rate.Tolerance
	if early > permitLead {
		return permitRun{}, early - permitLead/2
	}

	// A permit is valid for less time by the delay of its response. If little would be left, some starts after the run
	// stay unused, so that the whole run may be late.
	gap := 0
	if c.delay > l.rate.Tolerance+l.rate.Interval/2 {
		gap = int(c.delay/l.rate.Interval) + 1
	}

	free := int((permitLead-early)/l.rate.Interval) + 1
	older, all := l.claimedByOthers(to, c.since, now)
	if older > 0 {
		free -= gap // it must not take the starts that are left for them
	}
	unclaimed := free
	if all > 0 {
		unclaimed = (free - all) / (len(l.lent.loans) + 1)
	}

	n := max(min(c.permits, free-older), min(wants, unclaimed, MaxPermits))
	slots := &l.lent.ownSlots
	if to != nil {
		slots = &to.slotDemand
	}
	if n <= 0 || l.lent.turnIsOver(slots, c.since, now) {
		return permitRun{}, permitLead / 6
	}

	r = permitRun{
		first:   l.rate.Take(n+gap, now),
		left:    n,
		spacing: l.rate.Interval,
		early:   l.rate.Tolerance,
		late:    maxLateness(l.rate.Interval) + time.Duration(gap)*l.rate.Interval,
	}

	lastIsDue := health.Later(now, r.first.Add(time.Duration(n-1)*r.spacing-r.early))
	slots.permitsUntil = lastIsDue.Add(min(r.spacing/2, slotTurn) + c.delay)
	return r, permitLead / 2
}

// maxLateness returns how long after its time a permit may be used, so that it still comes before the next one.
func maxLateness(spacing time.Duration) time.Duration { return spacing / 8 * 7 }

// nextOwnStart is nextStart for the owner. Borrowers reserve starts ahead of time, so the owner would never find a free
// one. Unless a start is free and unclaimed, it takes permits as they do.
func (l *Limits) nextOwnStart(now time.Time) time.Time {
	if l.lent == nil || l.rate.Interval == 0 || l.receiver.Breaker.Open || now.Before(l.receiver.PausedUntil) {
		return l.nextStart()
	}

	own := &l.lent.ownPermits
	if from, ok := own.next(now); ok {
		return from
	}

	c := l.ownClaim(now)
	_, claimed := l.claimedByOthers(nil, now, now)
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
	runs []permitRun
}

// permitRun is a series of permits with equal spacing. Each is valid for one attempt, from early before its time until
// late after it.
type permitRun struct {
	first                time.Time
	left                 int
	spacing, early, late time.Duration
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
	r.first, r.left = r.first.Add(r.spacing), r.left-1
}

func (p *permits) left() (n int) {
	for _, r := range p.runs {
		n += r.left
	}
	return n
}
