package deliver

import (
	"maps"
	"time"

	"github.com/omnisales/edgerelay/relay"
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
	d := dl.lane.d
	streak, err := partitionstate.LoadStreak(d.partition.Reader(), w.Ordinal)
	if err != nil {
		d.engine.opt.Logger.Error("failed to read how long a webhook has been failing", "webhook", w.ID, "error", err)
	}
	// Any failure but a rejection may be the first one of an outage. If a receiver rejects many deliveries in a row, it
	// is out of order too.
	if result.Class.Has(relay.ClassRejected) && streak.Failures < partitionstate.MaxStreakCount {
		return false
	}
	if !dl.replayed && (!w.Ordered || dl.orderingGroup == 0) {
		o.Outage = true
		return false
	}
	// If an event that was refused kept its ordering key, the key might never send one that succeeds.
	return !result.RefusesEvent() && !dl.refusedRepeatedly()
}

// A receiver that has just started may accept some deliveries and fail others. So an event is to blame only after
// maxRefusals failures that are at least refusalsApart apart, each after another delivery has succeeded.
const (
	maxRefusals   = 5
	refusalsApart = 15 * time.Second
	// forgetRefusalsAfter removes the counts of deliveries that ended without an attempt, for example by expiring.
	forgetRefusalsAfter = 24 * time.Hour
)

// refusals has the deliveries of a partition that are retried after their last attempt. A new leader counts from zero,
// which only causes more retries.
type refusals struct {
	byDelivery map[refusalKey]refusalCount
	sweptAt    time.Time
}

type refusalKey struct {
	sequence uint64
	webhook  uint32
}

type refusalCount struct {
	n         int
	countedAt time.Time // end of the last failure that counted, or of the first failure
	failedAt  time.Time // end of the last failure
}

// add records a failed attempt that ran from began until now, and returns the number of refusals of its delivery.
// lastSuccess is when the webhook's last successful attempt began.
func (r *refusals) add(key refusalKey, began, now, lastSuccess time.Time) int {
	if now.Sub(r.sweptAt) >= forgetRefusalsAfter {
		r.sweptAt = now
		maps.DeleteFunc(r.byDelivery, func(_ refusalKey, c refusalCount) bool {
			return now.Sub(c.failedAt) >= forgetRefusalsAfter
		})
	}
	if r.byDelivery == nil {
		r.byDelivery = map[refusalKey]refusalCount{}
	}
	c, known := r.byDelivery[key]
	switch {
	case !known:
		c.countedAt = now
	case began.Sub(c.countedAt) >= refusalsApart && lastSuccess.After(c.countedAt):
		c.n, c.countedAt = c.n+1, now
	}
	c.failedAt = now
	r.byDelivery[key] = c
	return c.n
}

// refusedRepeatedly records a failed attempt, and reports whether the receiver keeps failing this delivery while it
// accepts others. Then the failure is about the event, which must not hold up its ordering key.
func (dl *delivery) refusedRepeatedly() bool {
	d := dl.lane.d
	success := time.UnixMilli(d.lastSuccess(dl.lane.endpoint))
	d.engine.mu.Lock()
	defer d.engine.mu.Unlock()
	return d.refusals.add(refusalKey{dl.sequence, dl.lane.webhook}, dl.since, d.engine.opt.Now(), success) >= maxRefusals
}

const (
	// successReadEvery is how often lastSuccess reads the attempts of a webhook.
	successReadEvery = time.Second
	// maxAttemptsRead bounds the attempts that it reads of each partition.
	maxAttemptsRead = 100
)

// lastSuccess returns when the last successful attempt of a webhook began, in any partition (unix ms). It may return an
// earlier one, or 0.
func (d *Dispatcher) lastSuccess(ep *endpoint) int64 {
	e := d.engine
	e.mu.Lock()
	now, last := e.opt.Now(), ep.lastSuccess
	if now.Sub(ep.successReadAt) < successReadEvery {
		e.mu.Unlock()
		return last
	}
	ep.successReadAt = now
	e.mu.Unlock()
	for _, r := range d.partition.Partitions() {
		read := 0
		err := partitionstate.Attempts(r, ep.webhook, 0, 0, func(a *relay.Attempt) bool {
			if read++; a.StartedAt > last && a.State == relay.Succeeded && !a.Test {
				last = a.StartedAt
				return false
			}
			return a.StartedAt > last && read < maxAttemptsRead
		})
		if err != nil {
			e.opt.Logger.Debug("failed to read the last attempts of a webhook", "webhook", ep.webhook, "error", err)
		}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	ep.lastSuccess = max(ep.lastSuccess, last)
	return ep.lastSuccess
}
