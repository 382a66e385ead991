package deliver

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// While the receiver is down, a delivery that has used up its attempts is retried after minOutageWait to maxOutageWait.
// The circuit breaker keeps these retries from the receiver.
const (
	minOutageWait = time.Second
	maxOutageWait = time.Minute
)

// outageWait returns how long to wait instead of the schedule's delay.
func outageWait(delay time.Duration) time.Duration {
	return min(max(delay, minOutageWait), maxOutageWait)
}

// outlastsOutage reports whether a delivery that has used up its attempts must be retried until the receiver works
// again. Such a delivery belongs to an ordering key, whose next events would overtake it, or was replayed, which
// happens automatically only once. It sets Outcome.Outage for other deliveries that fail in an outage. The webhook has
// AutoReplay, and a request was sent.
func (dl *delivery) outlastsOutage(o *relay.Outcome, w *relay.Webhook, result *attemptResult) bool {
	streak := dl.lane.endpoint.limits.Streak()

	// Any failure but a rejection may be the first one of an outage. If a receiver rejects many deliveries in a row, it
	// is out of order too.
	if result.Class.Has(relay.ClassRejected) && !streak.Long() && !dl.lane.hasLongStreak() {
		return false
	}
	if !dl.replayed && (!w.Ordered || dl.orderingGroup == 0) {
		o.Outage = true
		return false
	}
	// If an event that was refused kept its ordering key, the key might never send one that succeeds.
	return !result.RefusesEvent() && !dl.refusedRepeatedly(streak)
}

// hasLongStreak reports whether this partition alone has seen an outage. Unlike the breaker, it knows that after a
// restart.
func (l *lane) hasLongStreak() bool {
	streak, err := partitionstate.LoadStreak(l.d.partition.Reader(), l.webhook)
	if err != nil {
		l.d.engine.opt.Logger.Error("failed to read how long a webhook has been failing", "error", err)
	}
	return streak.Failures >= partitionstate.MaxStreakCount
}

// A receiver that has just started may accept some deliveries and fail others. So an event is to blame only after
// maxRefusals failures that are at least refusalsApart apart, each after another delivery has succeeded.
const (
	maxRefusals   = 5
	refusalsApart = 15 * time.Second
)

// refusalCount counts the failures of a delivery that is retried after its last attempt.
type refusalCount struct {
	n         int
	countedAt time.Time // end of the last failure that counted, or of the first failure
}

// add records a failed attempt that ran from began until now, and returns the number of refusals of its delivery.
// streak has the webhook's failures before this one.
func (c *refusalCount) add(began, now time.Time, streak health.Streak) int {
	switch {
	case c.countedAt.IsZero():
		c.countedAt = now
	case began.Sub(c.countedAt) >= refusalsApart && streak.SucceededAfter(c.countedAt):
		c.n++
		c.countedAt = now
	}
	return c.n
}

// refusedRepeatedly records a failed attempt, and reports whether the receiver keeps failing this delivery while it
// accepts others. Then the failure is about the event, which must not hold up its ordering key.
func (dl *delivery) refusedRepeatedly(streak health.Streak) bool {
	e := dl.lane.d.engine
	e.mu.Lock()
	defer e.mu.Unlock()

	return dl.past().refusals.add(dl.since, e.opt.Now(), streak) >= maxRefusals
}
