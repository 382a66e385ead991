package quota

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
)

// Limits decide when one webhook may start an attempt on this node. If another node owns the webhook's quota, they
// contain what that node granted and last reported. Guarded by Manager.mu.
type Limits struct {
	m        *Manager
	webhook  uint32
	config   *relay.Webhook
	held     bool // the caller of Manager.Limits still uses it
	inFlight int  // attempts on this node
	demand   Demand
	asked    int // number of calls that have changed demand.Ready
	receiver health.Receiver
	rate     health.RateLimiter

	shard      *ownerShard    // nil: there are no other nodes, or the owner is not known yet
	shardIndex int            // index in shard.webhooks
	borrowed   *borrowedQuota // nil: this node owns the quota
	lent       *lentQuota     // nil: no other node has asked for quota
}

// MayStart reports whether the webhook may start an attempt now. waiting counts its deliveries that could start. If the
// answer is no, the caller asks again at a time, when an attempt has ended, or when Manager.Woken reports the webhook.
func (li *Limits) MayStart(waiting int) (ok bool, askAgain time.Time) {
	m := li.m
	m.mu.Lock()
	defer m.mu.Unlock()
	li.demand.Ready = waiting
	li.asked++
	now := m.opt.Now()
	at, known := m.nextStart(li, now)
	if known && now.Before(at) {
		return false, at
	}
	return known, time.Time{}
}

// Start counts an attempt that starts at the time now. ok is false if another node has got the last slot since MayStart
// returned true. That isn't checked if nothing will be sent. probe means that the attempt tests a receiver whose breaker
// is open.
func (li *Limits) Start(now time.Time, sends bool) (ok, probe bool) {
	li.m.mu.Lock()
	defer li.m.mu.Unlock()
	if sends && li.m.opt.Peers != nil && !li.m.stillAllows(li, now) {
		return false, false
	}
	li.inFlight++
	li.demand.Ready = max(0, li.demand.Ready-1)
	li.asked++
	switch {
	case li.borrowed == nil:
		li.rate.Take(1, now)
		if li.lent != nil {
			li.lent.ownTurn.taken++
			if li.demand.Ready == 0 {
				li.lent.ownTurn.waitedAt = time.Time{}
			}
		}
	case li.needsPermits() && li.borrowed.permits.left() > 0: // there may be none if the webhook was deleted
		li.borrowed.permits.take()
	}
	return true, li.receiver.Breaker.Open
}

// Finish counts an attempt that has ended. It informs another node that may need the slot.
func (li *Limits) Finish() {
	m := li.m
	m.mu.Lock()
	defer m.mu.Unlock()
	li.inFlight--
	switch {
	case li.borrowed != nil:
		n := &li.borrowed.unreported
		if n.Failed == 0 && !n.Urgent() && !li.receiver.Degraded() {
			*n = health.Outcomes{} // the owner already knows that the receiver is healthy
		} else {
			li.queueReport(n.Urgent())
		}
		if li.inFlight >= li.borrowed.slots {
			li.queueReport(true)
		}
	case li.lent != nil && li.lent.oversubscribed && li.inFlight >= li.lent.ownSlots.has:
		li.planSlots(nil, m.opt.Now())
	}
}

// Result is what the outcome of an attempt means for its webhook.
type Result struct {
	BreakerOpen  bool
	Streak       health.Streak // failed attempts in a row
	RaiseFailing bool          // the caller must raise webhook.failing
}

// Record updates the health of the webhook's receiver after an attempt. The caller can raise webhook.failing if
// mayRaise is set.
func (li *Limits) Record(o *relay.Outcome, a health.Attempt, mayRaise bool) (r Result) {
	m := li.m
	m.mu.Lock()
	defer m.mu.Unlock()
	if li.borrowed == nil && o.State == relay.Succeeded && !li.receiver.Degraded() {
		return r // as most attempts
	}
	now, was := m.opt.Now(), li.summary()
	of := health.Of(o, a, now)
	if li.borrowed == nil {
		li.receiver.Apply(&of, li.config.MaxInFlight, now)
	} else if of.Failed > 0 { // the owner decides what a success means
		li.receiver.Streak.Apply(&of)
	}
	s := &li.receiver.Streak
	r.RaiseFailing = mayRaise && of.Failed > 0 && s.Failing() && !s.Raised &&
		(li.borrowed == nil || li.borrowed.raisesFailing)
	of.FailingRaised = r.RaiseFailing
	s.Raised = s.Raised || r.RaiseFailing
	if li.borrowed != nil {
		li.borrowed.unreported.Add(&of)
	}
	li.notifyBorrowers(was)
	r.BreakerOpen, r.Streak = li.receiver.Breaker.Open, *s
	return r
}

// Pause applies a pause that a receiver asked for, and informs the other nodes. It returns false if the webhook has a
// new URL, because the pause is for the old receiver.
func (li *Limits) Pause(url string, until time.Time) bool {
	m := li.m
	m.mu.Lock()
	defer m.mu.Unlock()
	if li.config.URL != url {
		return false
	}
	was := li.summary()
	li.receiver.Pause(until)
	if li.borrowed != nil {
		li.borrowed.unreported.Add(&health.Outcomes{Pause: until})
	}
	li.notifyBorrowers(was)
	return true
}

// SlotExpired reports whether the owner may have given the slots of attempts in flight to another node.
func (li *Limits) SlotExpired() bool {
	li.m.mu.Lock()
	defer li.m.mu.Unlock()
	return li.borrowed != nil && !li.shard.quotaValid(li.m.opt.Now())
}

// ResumesAt returns until when the receiver must be left alone.
func (li *Limits) ResumesAt() time.Time {
	li.m.mu.Lock()
	defer li.m.mu.Unlock()
	return li.receiver.ResumesAt()
}

// BreakerOpen reports whether the circuit breaker is open or half open, as far as this node knows.
func (li *Limits) BreakerOpen() bool {
	li.m.mu.Lock()
	defer li.m.mu.Unlock()
	return li.receiver.Breaker.Open
}

// Idle reports whether new limits would behave the same: nothing is used up, and the receiver is healthy.
func (li *Limits) Idle() bool {
	li.m.mu.Lock()
	defer li.m.mu.Unlock()
	return li.idle(li.m.opt.Now())
}

// Release ends the use of the limits. The Manager keeps them as long as they matter.
func (li *Limits) Release() {
	li.m.mu.Lock()
	defer li.m.mu.Unlock()
	li.held, li.demand = false, Demand{}
	li.m.dropIfUnused(li)
}

func (li *Limits) idle(now time.Time) bool {
	return li.inFlight == 0 && !li.receiver.Degraded() && !li.receiver.PausedUntil.After(now) && !li.rate.Due.After(now) &&
		(li.borrowed == nil || li.borrowed.idle()) &&
		(li.lent == nil || li.lent.idle(now))
}

// configure applies the current version of the webhook.
func (li *Limits) configure(config *relay.Webhook) {
	now, old, was := li.m.opt.Now(), li.config, li.summary()
	moved, resumed := old.URL != config.URL, old.DeliveriesPaused() && !config.DeliveriesPaused()
	li.config = config
	if moved && old.URL != "" { // the pause was for the old receiver
		li.receiver.PausedUntil = time.Time{}
		if li.borrowed != nil {
			li.borrowed.unreported.Pause = time.Time{}
		}
	}
	if resumed {
		li.receiver.Concurrency.Begin(config.MaxInFlight) // deliveries that waited must not arrive all at once
	}
	if li.receiver.Breaker.Open && (resumed || moved) {
		li.receiver.Breaker.Probe = now
	}
	ahead := time.Duration(0)
	if li.shard != nil && li.shard.otherNodes > 0 {
		ahead = permitLead
	}
	li.rate.Configure(config.RateLimit, now, ahead)
	li.notifyBorrowers(was)
}

// nextStart returns when the limits that depend on time allow the next attempt. A time that is not in the future means
// now.
func (li *Limits) nextStart() time.Time {
	at := li.receiver.PausedUntil
	switch {
	case li.borrowed == nil:
		at = health.Later(li.receiver.ResumesAt(), li.rate.NextStart())
	case li.needsPermits() && li.borrowed.permits.left() == 0:
		at = health.Later(at, li.borrowed.nextRequest)
	}
	return at
}

// clusterSlots returns how many attempts may be in flight now, over all nodes.
func (li *Limits) clusterSlots() int { return li.receiver.Slots(li.config.MaxInFlight) }

// localSlots returns how many attempts may be in flight now on this node, which owns the quota.
func (li *Limits) localSlots(now time.Time) int {
	most := maxPerNode(li.clusterSlots(), li.shard.otherNodes)
	if li.lent == nil && len(li.shard.unsyncedNodes) == 0 {
		return most
	}
	lent, _ := li.lentSlots(now)
	slots := min(most, li.clusterSlots()-lent)
	if li.lent != nil {
		slots = min(slots, li.lent.ownSlots.has)
	}
	return slots
}

// needsPermits reports whether attempts with borrowed quota need a permit each.
func (li *Limits) needsPermits() bool { return li.borrowed.needsPermits || li.rate.Interval > 0 }
