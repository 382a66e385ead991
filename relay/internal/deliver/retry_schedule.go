package deliver

import (
	"hash/maphash"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
)

// setNextState decides whether a delivery has succeeded, is retried or becomes a dead letter. For a retry it sets the
// due time. The state machine stores that as a timer row, and Dispatcher.takeDueTimers starts the retry.
func (w *worker) setNextState(o *relay.Outcome, webhook *relay.Webhook, dl *delivery, result *attemptResult) {
	e := w.engine
	e.stats.micros.Add(uint64(max(o.DurationUS, 0)))
	if result.Class.Has(relay.ClassAccepted) {
		o.State = relay.Succeeded
		e.stats.succeeded.Add(1)
		return
	}
	e.stats.failed.Add(1)
	if result.Uncounted.ForReceiver() {
		w.retryUncounted(o, dl, result)
		return
	}

	held := o.UncountedForDelivery && !dl.failed
	usedUp := o.Attempt >= webhook.MaxRetries && !held || dl.failed
	final := result.Class.Has(relay.ClassFinal)
	delay := retry.Backoff(webhook.Retry, min(o.Attempt, retry.MaxAttempts), w.drawJitter(o, result.jitterSeed))

	// A batch that has timed out may be too large, so it is not repeated as it is.
	mayRepeat := result.tooFast && !final && !(o.Batch.Shared() && result.MayBeAboutEvent())

	switch {
	case mayRepeat && w.retryTooFast(o, dl, result):
	case o.Batch.Shared() && w.retrySmaller(o, dl, result, delay, usedUp):
	case held && !final: // the hold decides when the delivery is sent
		w.retryAfter(o, dl, result, min(delay, health.ProbeFirst))
	case !usedUp && !final:
		w.retryAfter(o, dl, result, delay)
	default:
		w.fail(o, webhook, dl, result)
	}
}

// fail makes a failure of a delivery, which may be resent later.
func (w *worker) fail(o *relay.Outcome, webhook *relay.Webhook, dl *delivery, result *attemptResult) {
	o.State = relay.Dead
	if wait, ok := dl.resendWait(webhook, result); ok {
		o.AwaitsResend = true
		w.retryAfter(o, dl, result, wait)
	}
	if !dl.failed {
		w.engine.stats.dead.Add(1)
	}
}

// retryAfter makes an outcome a retry that is due after a wait, or later if the result requires it.
func (w *worker) retryAfter(o *relay.Outcome, dl *delivery, result *attemptResult, wait time.Duration) {
	if wait = max(wait, result.pause, result.InFlightFor); wait > 0 {
		wait += time.Millisecond - 1 // rounded up, so that the retry is never early
	}

	o.State = relay.Retrying
	o.NextAt = dl.lane.d.clock.now().Add(wait).UnixMilli()
	if !o.AwaitsResend {
		w.engine.stats.retried.Add(1)
	}
}

// retryUncounted retries a delivery that waits for a node or a login, without using up an attempt. The delay grows
// with the age of the event, so that a lasting fault causes few attempts.
func (w *worker) retryUncounted(o *relay.Outcome, dl *delivery, result *attemptResult) {
	age := dl.lane.d.clock.now().Sub(time.UnixMilli(dl.dueAt()))
	o.SetUncounted(result.Uncounted)
	w.retryAfter(o, dl, result, min(max(age/10, time.Second), maxUncountedWait))
}

const maxUncountedWait = 5 * time.Minute

// drawJitter returns a number from 0 to 1 that is the same for the same arguments.
func (w *worker) drawJitter(o *relay.Outcome, seed uint64) float64 {
	w.jitter.Reset()
	maphash.WriteComparable(&w.jitter, [...]uint64{uint64(o.Webhook), uint64(o.Attempt), seed})
	return float64(w.jitter.Sum64()>>11) / (1 << 53)
}

// pause applies the Retry-After of a delivery's attempt, up to Options.MaxRetryAfter. It returns that time, or 0 if
// there is no pause. The whole webhook waits, unless only this event gets such answers. The caller doesn't hold
// Engine.mu.
func (dl *delivery) pause(w *relay.Webhook, retryAfter string) time.Duration {
	ep := dl.lane.endpoint
	opt := &ep.engine.opt
	wait, ok := retry.ParseRetryAfter(retryAfter, opt.Now())
	wait = min(wait, opt.MaxRetryAfter)
	if !ok || wait == 0 {
		return 0
	}

	if dl.isRefusedAlone() || ep.limits.Pause(w, opt.Now().Add(wait)) {
		return wait
	}
	return 0
}
