package quota

import "time"

const (
	// permitLead is how long before its time a permit can be issued.
	permitLead = 300 * time.Millisecond
	// MaxPermits limits the permits that a node asks for at once.
	MaxPermits = 4096
)

// rateTurn counts what a node has had of a webhook's rate limit. Nodes that wait at the same time get the same number
// of starts.
type rateTurn struct {
	taken    int
	waitedAt time.Time // last time that the node waited for the rate limit; zero: it has nothing to start
}

// othersWaiting returns how many other nodes wait for the rate limit, and the lowest count among them.
func (lent *lentQuota) othersWaiting(self *rateTurn, now time.Time) (n, least int) {
	count := func(other *rateTurn) {
		if other == self || now.Sub(other.waitedAt) >= demandTTL {
			return
		}
		if n++; n == 1 || other.taken < least {
			least = other.taken
		}
	}
	count(&lent.ownTurn)
	for _, l := range lent.loans {
		count(&l.turn)
	}
	return n, least
}

// wait records that a node waits for the rate limit. If it begins to wait, it starts with the lowest count of the
// others. Otherwise it would get everything until it has caught up.
func (lent *lentQuota) wait(self *rateTurn, now time.Time) {
	if n, least := lent.othersWaiting(self, now); n > 0 && now.Sub(self.waitedAt) >= demandTTL {
		self.taken = max(self.taken, least)
	}
	self.waitedAt = now
}

// issuePermits returns permits for a borrower according to its queue, and when it should ask for more.
func (l *Limits) issuePermits(loan *loan, now time.Time) (r permitRun, again time.Duration) {
	early := l.rate.Used(now) - l.rate.Tolerance
	if early > permitLead {
		return permitRun{}, early - permitLead/2
	}
	others, least := l.lent.othersWaiting(&loan.turn, now)
	part := max(1, (int((permitLead-early)/l.rate.Interval)+1)/(others+1))
	n := min(loan.wantsPermits, part, MaxPermits)
	if others > 0 {
		n = min(n, least+part-loan.turn.taken)
	}
	if n <= 0 {
		return permitRun{}, permitLead / 6
	}
	loan.turn.taken += n
	return permitRun{
		first:   l.rate.Take(n, now),
		left:    n,
		spacing: l.rate.Interval,
		early:   l.rate.Tolerance,
		late:    l.rate.Interval / 8 * 7,
	}, permitLead / 2
}

// deferToPeer reports whether this node must leave the next start of the rate limiter to a borrower that has had fewer.
func (l *Limits) deferToPeer(now time.Time) bool {
	if l.lent == nil || l.rate.Interval == 0 {
		return false
	}
	own := &l.lent.ownTurn
	l.lent.wait(own, now)
	others, least := l.lent.othersWaiting(own, now)
	return others > 0 && own.taken >= least+max(1, int(permitLead/l.rate.Interval)/(others+1))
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
