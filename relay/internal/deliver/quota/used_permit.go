package quota

import (
	"time"

	"github.com/omnisales/edgerelay/relay/internal/ratelimit"
)

// usedPermit is what an attempt has taken from the rate limit.
type usedPermit struct {
	from          *permits          // nil: it was taken from the owner's rate limiter
	before, after ratelimit.Limiter // the states of that limiter
}

// usePermit counts an attempt against the rate limit.
func (l *Limits) usePermit(now time.Time) (used usedPermit) {
	switch {
	case l.lent != nil && l.lent.ownPermits.left() > 0:
		used.from = &l.lent.ownPermits
		used.from.take()
	case l.borrowed == nil:
		used.before = l.rate
		l.rate.Take(1, now)
		used.after = l.rate
	case l.needsPermits() && l.borrowed.permits.left() > 0: // there may be none if the webhook was deleted
		used.from = &l.borrowed.permits
		used.from.take()
	}
	return used
}

// ReturnPermit lets the next attempt use the permit of one that has made no request. It does nothing if a later start
// was taken meanwhile, because two requests could then follow each other too closely.
func (l *Limits) ReturnPermit(startedAt time.Time) {
	l.m.mu.Lock()
	defer l.m.mu.Unlock()

	if !startedAt.Equal(l.startedAt) {
		return
	}

	switch used := l.lastPermit; {
	case used.from != nil:
		used.from.putBack()
	case l.rate == used.after:
		l.rate = used.before
	}
	l.lastPermit = usedPermit{}
}
