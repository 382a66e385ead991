package deliver

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
)

// This file resends failures by itself, if their webhook has AutoReplay: see relay.Outcome.AwaitsResend.

const (
	// resendAfter is how long a failure waits at least.
	resendAfter = 30 * time.Second
	// A receiver that has just started may accept some deliveries and fail others. So an event is to blame only after
	// maxRefusals resends have failed, each within refusedWithin after the success of another event.
	maxRefusals   = 5
	refusedWithin = 5 * time.Second
)

// resendWait returns when a delivery that has used up its attempts is resent. ok is false if its failure is final.
func (dl *delivery) resendWait(w *relay.Webhook, result *attemptResult) (wait time.Duration, ok bool) {
	limits := dl.lane.endpoint.limits
	othersSucceed := limits.Streak().Failures == 0
	isGone := result.Class.Has(relay.ClassGone) && othersSucceed && dl.retried && !dl.failed
	if !w.AutoReplay || !result.sent || result.BlamesEvent() || isGone {
		return 0, false
	}
	if !dl.failed {
		return resendAfter, true
	}

	e := dl.lane.d.engine
	last := limits.Pace().Latest
	e.mu.Lock()
	defer e.mu.Unlock()

	p := dl.past()
	if dl.since.Sub(last.Accepted) < refusedWithin+last.Took {
		p.refusals++
	}
	if p.refusals < maxRefusals {
		return resendAfter, true
	}

	// Only a delivery that holds up its ordering key is given up. For the others, the wait doubles to about a day.
	const maxDoublings = 11
	return resendAfter << min(1+p.refusals-maxRefusals, maxDoublings), !dl.lane.isOrdered(dl.orderingGroup)
}

// nextAutoResend returns when a failure may be resent, or zero. Until an attempt has succeeded after it, or while the
// receiver is down again, one failure at a time is sent as a probe. The caller holds Engine.mu.
func (ep *endpoint) nextAutoResend(dl *delivery) time.Time {
	streak := ep.limits.Streak()
	failedAt := time.UnixMilli(dl.waitsSince).Add(-resendAfter)
	if !ep.autoReplay || streak.SucceededAfter(failedAt) && !streak.Long() {
		return time.Time{}
	}

	ep.resting = true // so that the next success schedules the lanes
	downFor := max(0, ep.resentAt.Sub(streak.First))
	return ep.resentAt.Add(min(resendAfter+downFor/2, health.LongestProbeWait))
}
