package deliver

import (
	"hash/maphash"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/retry"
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
	usedUp := o.Attempt >= webhook.MaxRetries && !o.UncountedForDelivery
	if o.Batch.Shared() && w.retrySmaller(o, dl, result, usedUp) {
		return
	}
	if result.Class.Has(relay.ClassFinal) ||
		usedUp && !(result.sent && webhook.AutoReplay && dl.outlastsOutage(o, webhook, result)) {
		o.State = relay.Dead
		e.stats.dead.Add(1)
		return
	}
	o.State = relay.Retrying
	e.stats.retried.Add(1)
	wait := w.retryDelay(o, webhook, result.jitterSeed)
	if usedUp {
		wait = outageWait(wait)
	}
	due := dl.lane.d.clock.now().Add(max(wait, result.pause, result.InFlightFor))
	o.NextAt = due.Add(time.Millisecond - 1).UnixMilli() // rounded up, so that the retry is never early
}

// retryUncounted retries a delivery that waits for a node or a login, without using up an attempt. The delay grows
// with the age of the event, so that a lasting fault causes few attempts.
func (w *worker) retryUncounted(o *relay.Outcome, dl *delivery, result *attemptResult) {
	now := dl.lane.d.clock.now()
	age := now.Sub(time.UnixMilli(dl.acceptedAt))
	wait := min(max(age/10, time.Second, result.InFlightFor), maxUncountedWait)

	o.State = relay.Retrying
	o.SetUncounted(result.Uncounted)
	o.NextAt = now.Add(wait).UnixMilli()
	w.engine.stats.retried.Add(1)
}

const maxUncountedWait = 5 * time.Minute

// retryDelay returns the delay after a failed attempt by the webhook's retry schedule, with jitter.
func (w *worker) retryDelay(o *relay.Outcome, webhook *relay.Webhook, seed uint64) time.Duration {
	w.jitter.Reset()
	_, _ = w.jitter.WriteString(webhook.ID)
	maphash.WriteComparable(&w.jitter, seed<<8|uint64(o.Attempt))
	u := float64(w.jitter.Sum64()>>11) / (1 << 53)
	return retry.Backoff(webhook.Retry, min(o.Attempt, retry.MaxAttempts), u)
}

// pause leaves the receiver alone for as long as its Retry-After asks, up to Options.MaxRetryAfter. It returns that
// time, or 0 if there is no pause. The caller doesn't hold Engine.mu.
func (ep *endpoint) pause(w *relay.Webhook, retryAfter string) time.Duration {
	opt := &ep.engine.opt
	wait, ok := retry.ParseRetryAfter(retryAfter, opt.Now())
	if wait = min(wait, opt.MaxRetryAfter); !ok || wait == 0 || !ep.limits.Pause(w, opt.Now().Add(wait)) {
		return 0
	}
	return wait
}
