package deliver

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
)

// This file resends failures by itself, if their webhook has AutoReplay: see relay.Outcome.AwaitsResend.

const (
	// resendAfter is how long a failure waits at least. Each refusal doubles that, up to about a day.
	resendAfter  = 30 * time.Second
	maxDoublings = 11

	// A receiver that comes and goes refuses good events too, so it takes several refusals to blame an event.
	maxRefusals     = 5
	maxGoneRefusals = 2
)

// resendWait returns when a delivery that has used up its attempts is resent. ok is false if its failure is final.
func (dl *delivery) resendWait(w *relay.Webhook, result *attemptResult) (wait time.Duration, ok bool) {
	if !w.AutoReplay || !result.sent || result.Hopeless {
		return 0, false
	}
	if !dl.failed {
		return resendAfter, true
	}

	refusals := dl.noteFailedResend()
	wait = resendAfter << min(refusals, maxDoublings)

	switch {
	case result.Class.Has(relay.ClassGone):
		return wait, refusals < maxGoneRefusals
	case w.Ordered && dl.orderingKey != "": // later events wait for it
		return min(wait, health.LongestProbeWait), refusals < maxRefusals || !result.MayBeAboutEvent()
	}
	return wait, true
}

// noteFailedResend returns how many resends of a delivery were refusals: they have failed although the attempt before
// them, of another event, has succeeded.
func (dl *delivery) noteFailedResend() (refusals int) {
	limits := dl.lane.endpoint.limits
	streak := limits.Streak()
	succeededAt := limits.Pace().Latest.Accepted

	e := dl.lane.d.engine
	e.mu.Lock()
	defer e.mu.Unlock()

	p := dl.past()
	if streak.Failures == 0 && succeededAt.After(p.resentAt) {
		p.refusals++
	}
	p.resentAt = dl.since
	return p.refusals
}

// nextAutoResend returns when a failure may be resent, or zero. Until an attempt has succeeded after it, or while the
// receiver is down again, one failure at a time is sent as a probe. The caller holds Engine.mu.
func (ep *endpoint) nextAutoResend(dl *delivery) time.Time {
	streak := ep.limits.Streak()
	failedBy := time.UnixMilli(dl.waitsSince).Add(-resendAfter) // only its due time is stored
	if !ep.autoReplay || streak.SucceededAfter(failedBy) && !streak.Long() {
		return time.Time{}
	}

	downFor := max(0, ep.resentAt.Sub(streak.First))
	return ep.resentAt.Add(min(resendAfter+downFor/2, health.LongestProbeWait))
}
