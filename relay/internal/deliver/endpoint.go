package deliver

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
	"github.com/omnisales/edgerelay/relay/internal/deliver/quota"
	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
	"github.com/omnisales/edgerelay/relay/internal/ratelimit"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// endpoint is what the lanes of one webhook in all partitions share: its limits, and its host. Every lane asks it
// before starting an attempt. Guarded by Engine.mu.
type endpoint struct {
	engine                  *Engine
	webhook                 uint32
	limits                  *quota.Limits // has a lock of its own
	lanes                   []*lane
	url                     string
	timeout                 time.Duration // for one attempt
	owner                   relay.Owner
	proven                  int       // requests at once that it is trusted to end soon; see prove
	refusedSince, refusedAt time.Time // the first and the last of its waits for a semaphore since an answer
	host                    *slots
	hostName                string
	waitingFor              *semaphore // the full semaphore that it waits for; nil: none
	inFlight                int        // attempts on this node
	maxInFlight             int        // of the webhook, on all nodes together
	allowed                 int        // attempts at once that mayStart has allowed since it last refused one
	sending                 int        // those that do not wait for their plugin chain
	batchBytes              int        // its part of Engine.batchBytes
	failed                  int        // failed attempts in a row on this node while the breaker was closed
	afterFailure            time.Time  // next attempt on this node if the webhook only fails
	draining                bool       // the node is about to stop, and this receiver is slow
	wait                    limitWait
	withoutKeys             withoutKeys

	ramp     health.Ramp
	order    turn.Order                   // of the categories on this node
	jobRates map[uint64]*ratelimit.Bucket // by job
	breaker  health.Breaker               // as limits last said
	probing  bool                         // a probe is in flight on this node
	probedAt time.Time                    // when the last one has failed; zero: the next may start at once
	newest   newestDelivery

	autoReplay bool
	resentAt   time.Time // when the last automatic resend has started on this node

	uncheckedCrashes atomic.Int32 // while it is above 0, a goroutine of Engine.onCrash runs; needs no lock

	wakesAt time.Time   // when its lanes are scheduled again; zero: not set
	resting bool        // a lane waits for schedule; see lane.rest
	timer   *time.Timer // calls wake

	// judging is held while the webhook's rules run or wait for ruleSlots. It needs no other lock.
	judging  sync.Mutex
	ruleCost uint64 // the highest of the last responses; guarded by judging
}

func (e *Engine) endpointOf(webhook uint32) *endpoint {
	ep := e.endpoints[webhook]
	if ep == nil {
		ep = &endpoint{engine: e, webhook: webhook, limits: e.Quotas.Limits(webhook)}
		ep.breaker = ep.limits.Breaker()
		e.capacity.move(ep, "")
		e.endpoints[webhook] = ep
	}
	return ep
}

// dropIfIdle forgets an endpoint without lanes if its webhook was deleted or nothing about it is worth keeping.
func (ep *endpoint) dropIfIdle() {
	e := ep.engine
	deleted := e.opt.Registry.Webhook(ep.webhook) == nil
	if e.endpoints[ep.webhook] != ep || len(ep.lanes)+ep.inFlight > 0 || ep.failed > 0 && !deleted {
		return
	}
	if ep.timer != nil {
		ep.timer.Stop()
	}
	e.capacity.leave(ep)
	ep.resetFailures()
	delete(e.endpoints, ep.webhook)
	delete(e.refusedBy, ep.webhook)
	ep.limits.Release()
}

// idle reports whether a new endpoint would behave the same: no limit is used up, and the receiver is healthy.
func (ep *endpoint) idle() bool { return ep.inFlight == 0 && ep.failed == 0 && ep.limits.Idle() }

// removeLane removes a lane. The endpoint stays while attempts are in flight, and its limits as long as they matter,
// because they also apply to the next leader term.
func (ep *endpoint) removeLane(l *lane) {
	ep.lanes = slices.DeleteFunc(ep.lanes, func(other *lane) bool { return other == l })
	if ep.newest.lane == l {
		ep.newest = newestDelivery{}
	}
}

// configure applies the current version of the webhook.
func (ep *endpoint) configure(w *relay.Webhook) {
	if ep.url != w.URL {
		ep.engine.capacity.move(ep, destination.ServerOf(w.URL))
		ep.proven = 0
		ep.ramp = health.Ramp{}
		ep.probedAt = time.Time{}
		delete(ep.engine.refusedBy, ep.webhook)
	}
	ep.url, ep.timeout, ep.owner = w.URL, w.Timeout(), w.Owner()
	ep.maxInFlight = w.MaxInFlight
	ep.ramp.Configure(w, ep.engine.Quotas.Clustered())
	ep.autoReplay = w.AutoReplay
	ep.resentAt = time.Time{}   // the change may have repaired the webhook
	ep.wait.since = time.Time{} // its limits may have changed
}

// queued counts the requests that wait on this node.
func (ep *endpoint) queued() (n int) {
	for _, l := range ep.lanes {
		n += l.requestsWanted()
	}
	return n
}

// requestsWanted counts the requests that wait in memory. Rows that are still to be read count as one.
func (l *lane) requestsWanted() int {
	switch {
	case l.paused || l.d.stopped:
		return 0
	case l.queue.Len() == 0 && l.hasBacklog():
		return 1
	}
	return l.requests()
}

// waitingInOrder counts the deliveries that wait for others of their ordering key, up to quota.MaxPermits. A receiver
// may answer at once, so each of them needs a permit ready.
func (ep *endpoint) waitingInOrder() (n int) {
	for _, l := range ep.lanes {
		if l.paused || l.ordering == nil {
			continue
		}
		for _, q := range l.ordering.byKey {
			if q.head == headGathering {
				continue
			}
			if n += q.waiting.Len(); n >= quota.MaxPermits {
				return n
			}
		}
	}
	return n
}

// demand returns what waits for each of these webhooks.
func (e *Engine) demand(webhooks []uint32) []quota.Demand {
	e.mu.Lock()
	defer e.mu.Unlock()
	all := make([]quota.Demand, len(webhooks))
	for i, webhook := range webhooks {
		if ep := e.endpoints[webhook]; ep != nil {
			all[i] = quota.Demand{
				Ready:   ep.queued(),
				Ordered: ep.waitingInOrder(),
				Rank:    ep.rank(),
				Took:    ep.wait.took,
			}
		}
	}
	return all
}

// resumesAt returns until when the receiver must be left alone. Nothing needs to be read from disk for it before.
func (ep *endpoint) resumesAt() time.Time {
	return health.Later(ep.limits.ResumesAt(), ep.afterFailure)
}

func (ep *endpoint) mustWait(now time.Time) bool { return now.Before(ep.resumesAt()) }

// mayStart reports whether an attempt may start now. If only the time has not come, it sets a timer that schedules the
// endpoint's lanes again.
func (ep *endpoint) mayStart() bool {
	if !ep.afterFailure.IsZero() && ep.engine.opt.Now().Before(ep.afterFailure) {
		ep.wakeAt(ep.afterFailure)
		ep.allowed = 0
		return false
	}
	if limit := ep.slotsUsedUp(); limit != "" {
		ep.noteLimit(limit, 0)
		ep.allowed = ep.inFlight
		return false
	}

	waiting := ep.queued()
	limit, askAgain := ep.limits.Check(waiting)
	if !askAgain.IsZero() {
		ep.wakeAt(askAgain)
	}
	if limit == "" && ep.sending == 0 { // it queues for a slot only if it can use one
		limit = ep.engine.capacity.reached(ep)
	}
	ep.noteLimit(limit, waiting)

	switch limit {
	case "":
		ep.allowed = max(ep.allowed, ep.inFlight+1)
	case relay.LimitInFlight:
		ep.allowed = ep.inFlight
	default:
		ep.allowed = 0
	}
	return limit == ""
}

// slotsUsedUp returns the limit that makes a busy endpoint wait for the end of one of its own requests, or "". Under
// load that is the usual answer, and it needs no call to package quota.
func (ep *endpoint) slotsUsedUp() relay.Limit {
	switch {
	case ep.sending == 0:
		return ""
	case ep.inFlight >= ep.maxInFlight:
		return relay.LimitInFlight
	}
	return ep.engine.capacity.reached(ep)
}

// wakeAt schedules the endpoint's lanes again at a time, unless an earlier timer is set.
func (ep *endpoint) wakeAt(at time.Time) {
	if !ep.wakesAt.IsZero() && !at.Before(ep.wakesAt) {
		return
	}
	ep.wakesAt = at
	if wait := at.Sub(ep.engine.opt.Now()); ep.timer == nil {
		ep.timer = time.AfterFunc(wait, ep.wake)
	} else {
		ep.timer.Reset(wait)
	}
}

// wake schedules the endpoint's lanes if it is time.
func (ep *endpoint) wake() {
	e := ep.engine
	e.mu.Lock()
	defer e.mu.Unlock()
	switch wait := ep.wakesAt.Sub(e.opt.Now()); {
	case ep.wakesAt.IsZero() || e.closed:
	case wait > 0: // the clock was changed
		ep.timer.Reset(wait)
	default:
		ep.schedule()
	}
}

// schedule schedules the endpoint's lanes, because its limits may allow another attempt.
func (ep *endpoint) schedule() {
	ep.wakesAt, ep.resting = time.Time{}, false
	ep.setBreaker(ep.limits.Breaker())
	for _, l := range ep.lanes {
		l.resumeIfDue()
		ep.engine.schedule(l)
		if l.hasAnyRows() {
			l.updateMaintenance()
			l.d.wake()
		}
	}
}

// followQuotas schedules the lanes of webhooks whose quota has changed, until the engine closes.
func (e *Engine) followQuotas() {
	for {
		select {
		case <-e.Quotas.Woken():
		case <-e.quit:
			return
		}
		e.mu.Lock()
		for _, webhook := range e.Quotas.TakeWoken() {
			if ep := e.endpoints[webhook]; ep != nil {
				ep.schedule()
			}
		}
		e.mu.Unlock()
	}
}

// start takes a slot for an attempt. It returns false if there is none any more. sends is false if the webhook was
// deleted.
func (ep *endpoint) start(dl *delivery, now time.Time, sends bool) (ok bool) {
	ok, hold := ep.limits.Start(now, sends)
	if !ok {
		return false
	}

	dl.inHold = hold != health.HoldNothing
	dl.probe = isProbe(dl, hold)
	ep.probing = ep.probing || dl.probe
	if dl.failed {
		ep.resentAt = now
	}
	ep.inFlight++
	ep.engine.capacity.acquire(ep, dl)
	if ep.failed >= failingAfter {
		ep.afterFailure = now.Add(min(failingInterval*time.Duration(ep.engine.capacity.failing), health.ProbeFirst))
	}
	return true
}

// finish returns the webhook's slot of an attempt. capacity.release returns those of its host and the node.
func (ep *endpoint) finish(dl *delivery) {
	ep.probing = ep.probing && !dl.probe
	ep.inFlight--
	ep.limits.Finish()
}

// record updates the receiver's health from the outcome of an attempt. It runs before
// partitionstate.Leader.RecordOutcome, which takes the outcome over.
func (ep *endpoint) record(dl *delivery, o *relay.Outcome, result *attemptResult) quota.Result {
	quiet := relay.Reserved(dl.eventType) // failed system events raise no further ones
	attempt := dl.describe(o, result)
	r := ep.limits.Record(o, &attempt, !quiet)
	ep.noteNodeRefusal(dl, o, result, r.Streak)

	if result.sent && o.Attempt > 0 && o.State != relay.Filtered {
		ep.prove(o, result.TimedOut())
		ep.learn(&attempt, o.State == relay.Succeeded)
	}

	switch {
	case o.State == relay.Succeeded:
		ep.resetFailures()
		ep.wait.took = time.Duration(o.DurationUS) * time.Microsecond
	case r.Breaker.Open():
		ep.resetFailures()
		ep.wait.since = time.Time{}
	case result.RefusesEvent: // the next event may be a good one, and must not wait
		ep.resetFailures()
	case o.Error != "":
		ep.failed++
		if ep.failed == failingAfter {
			ep.engine.capacity.failing++
		}
	}

	ep.setBreaker(r.Breaker)
	if r.Probed == health.ProbeFailed {
		ep.probeFailed(dl)
	}

	if ep.resting && (o.State == relay.Succeeded || result.Class.Has(relay.ClassUp)) { // the wait may have ended
		ep.schedule()
	}
	return r
}

// learn applies a request that has ended to the ramp and the host.
func (ep *endpoint) learn(a *health.Attempt, accepted bool) {
	if !accepted {
		ep.ramp.Failed(a, ep.limits.Pace().Latest, ep.queued())
		return
	}

	ep.ramp.Accepted(a)
	ep.host.acceptedAt[ep.owner.Tenant] = a.Started.Add(a.Took)
}

// resetFailures ends the waits of an endpoint that only failed.
func (ep *endpoint) resetFailures() {
	if ep.failed >= failingAfter {
		ep.engine.capacity.failing--
	}
	ep.failed = 0
}
