package quota

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
	"github.com/omnisales/edgerelay/relay/internal/ratelimit"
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
	rate     ratelimit.Limiter

	startedAt  time.Time // of the last attempt on this node
	lastTryNow int64     // the request that Manager.TryNow has last applied

	shard      *ownerShard    // nil: there are no other nodes, or the owner is not known yet
	shardIndex int            // index in shard.webhooks
	borrowed   *borrowedQuota // nil: this node owns the quota
	lent       *lentQuota     // nil: no other node has asked for quota
}

// Check returns "" if the webhook may start an attempt now. waiting counts its deliveries that could start. Otherwise
// it returns the limit in the way, also if the cause is that the receiver is Throttled. The caller then asks again at
// a time, when an attempt has ended, or when Manager.Woken reports the webhook.
func (l *Limits) Check(waiting int) (reached relay.Limit, askAgain time.Time) {
	m := l.m
	m.mu.Lock()
	defer m.mu.Unlock()
	l.demand.Ready = waiting
	l.asked++
	now := m.opt.Now()
	at, known := m.nextStart(l, now)
	switch {
	case !known:
		return relay.LimitInFlight, time.Time{}
	case !now.Before(at):
		return "", time.Time{}
	case l.rate.Interval == 0 || l.borrowed == nil && l.shard != nil && l.inFlight >= l.localSlots(now):
		return relay.LimitInFlight, at // other nodes have the slots
	}
	return relay.LimitRate, at
}

// Tighter returns which of the webhook's own two limits allows fewer attempts of a given duration, if reached is one of
// them. Check can't tell, because in a cluster an attempt also waits briefly for the slot or permit of the other limit.
func (l *Limits) Tighter(reached relay.Limit, took time.Duration) relay.Limit {
	l.m.mu.Lock()
	defer l.m.mu.Unlock()
	switch {
	case reached != relay.LimitInFlight && reached != relay.LimitRate, l.rate.Interval == 0, took == 0:
		return reached
	case took > time.Duration(l.config.MaxInFlight)*l.rate.Interval:
		return relay.LimitInFlight
	}
	return relay.LimitRate
}

// Throttled reports whether the receiver gets fewer attempts than its limits allow, because it fails, is overloaded or
// has asked for a pause. A lowered concurrency does not count if the attempts wait for the rate limit.
func (l *Limits) Throttled(waitFor relay.Limit) bool {
	l.m.mu.Lock()
	defer l.m.mu.Unlock()
	r := &l.receiver
	return r.Degraded() && (waitFor != relay.LimitRate || r.Streak.Failures > 0) || r.PausedUntil.After(l.m.opt.Now())
}

// Start counts an attempt that starts at the time now. ok is false if another node has got the last slot since Check
// allowed it. That isn't checked if nothing will be sent. probe means that the attempt tests a receiver whose breaker
// is open.
func (l *Limits) Start(now time.Time, sends bool) (ok, probe bool) {
	l.m.mu.Lock()
	defer l.m.mu.Unlock()
	if sends && l.m.opt.Peers != nil && !l.m.stillAllows(l, now) {
		return false, false
	}
	l.inFlight++
	l.startedAt = now
	l.demand.Ready = max(0, l.demand.Ready-1)
	l.asked++
	switch {
	case l.lent != nil && l.lent.ownPermits.left() > 0:
		l.lent.ownPermits.take()
	case l.borrowed == nil:
		l.rate.Take(1, now)
	case l.needsPermits() && l.borrowed.permits.left() > 0: // there may be none if the webhook was deleted
		l.borrowed.permits.take()
	}
	return true, l.receiver.Breaker.Open
}

// Finish counts an attempt that has ended. It informs another node that may need the slot.
func (l *Limits) Finish() {
	m := l.m
	m.mu.Lock()
	defer m.mu.Unlock()
	l.inFlight--
	switch {
	case l.borrowed != nil:
		n := &l.borrowed.unreported
		if n.Failed == 0 && !n.Up && !n.Urgent() && !l.receiver.Degraded() {
			*n = health.Outcomes{} // the owner already knows that the receiver is healthy
		} else {
			// Until a node knows that an outage has begun, its rejected deliveries are not marked for the replay.
			decidesOutage := l.config.AutoReplay && (n.Succeeded > 0 || l.receiver.Streak.Failures <= health.FailingAttempts)
			l.queueReport(n.Urgent() || decidesOutage)
		}
		if l.inFlight >= l.borrowed.slots {
			l.queueReport(true)
		}
	case l.lent != nil && l.lent.oversubscribed && l.inFlight >= l.lent.ownSlots.has:
		l.planSlots(nil, m.opt.Now())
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
func (l *Limits) Record(o *relay.Outcome, a health.Attempt, mayRaise bool) (r Result) {
	m := l.m
	m.mu.Lock()
	defer m.mu.Unlock()
	if l.borrowed == nil && o.State == relay.Succeeded && !o.AcceptedFault && !l.receiver.Degraded() {
		return r // as most attempts
	}
	now, was := m.opt.Now(), l.summary()
	of := health.Of(o, a, now)
	if l.borrowed == nil {
		l.receiver.Apply(&of, l.config.MaxInFlight, now)
	} else if of.Failed > 0 { // the owner decides what a success means
		l.receiver.Streak.Apply(&of)
	}
	s := &l.receiver.Streak
	r.RaiseFailing = mayRaise && of.Failed > 0 && s.Failing() && !s.Raised &&
		(l.borrowed == nil || l.borrowed.raisesFailing)
	of.FailingRaised = r.RaiseFailing
	s.Raised = s.Raised || r.RaiseFailing
	if l.borrowed != nil {
		l.borrowed.unreported.Add(&of)
	}
	l.notifyBorrowers(was)
	r.BreakerOpen, r.Streak = l.receiver.Breaker.Open, *s
	return r
}

// OpenBreaker opens the breaker of a receiver that has been failing since a time, unless this node knows that already.
func (l *Limits) OpenBreaker(since time.Time) {
	l.m.mu.Lock()
	defer l.m.mu.Unlock()

	now := l.m.opt.Now()
	if l.receiver.Streak.Failing() || now.Sub(since) < health.FailingFor {
		return
	}
	l.announce(health.Outcomes{Failed: health.FailingAttempts, First: since, Last: now, Sent: true, FailingRaised: true})
}

// CloseBreaker closes the breaker of a webhook on all nodes, because its receiver has accepted a test event.
func (m *Manager) CloseBreaker(webhook uint32) {
	m.mu.Lock()
	defer m.mu.Unlock()

	if l := m.find(webhook); l != nil {
		m.shardOf(l)
		l.announce(health.Outcomes{Up: true, Last: m.opt.Now()})
		m.wakeWebhook(l)
		m.dropIfUnused(l)
	}
}

// announce applies outcomes that belong to no attempt of a delivery, and tells the other nodes.
func (l *Limits) announce(of health.Outcomes) {
	was := l.summary()
	l.receiver.Apply(&of, l.config.MaxInFlight, l.m.opt.Now())
	if l.borrowed != nil {
		l.borrowed.unreported.Add(&of)
		l.queueReport(true)
	}
	l.notifyBorrowers(was)
}

// Pause applies a pause that a receiver or token endpoint asked for, and informs the other nodes. It returns false if
// their addresses have changed since the version of the webhook that the attempt has used.
func (l *Limits) Pause(used *relay.Webhook, until time.Time) bool {
	m := l.m
	m.mu.Lock()
	defer m.mu.Unlock()
	if hasMoved(used, l.config) {
		return false
	}
	was := l.summary()
	l.receiver.Pause(until)
	if l.borrowed != nil {
		l.borrowed.unreported.Add(&health.Outcomes{Pause: until})
	}
	l.notifyBorrowers(was)
	return true
}

// SlotExpired reports whether the owner may have given the slots of attempts in flight to another node.
func (l *Limits) SlotExpired() bool {
	l.m.mu.Lock()
	defer l.m.mu.Unlock()
	return l.borrowed != nil && !l.shard.quotaValid(l.m.opt.Now())
}

// ResumesAt returns until when the receiver must be left alone.
func (l *Limits) ResumesAt() time.Time {
	l.m.mu.Lock()
	defer l.m.mu.Unlock()
	return l.receiver.ResumesAt()
}

// BreakerOpen reports whether the circuit breaker is open or half open, as far as this node knows.
func (l *Limits) BreakerOpen() bool {
	l.m.mu.Lock()
	defer l.m.mu.Unlock()
	return l.receiver.Breaker.Open
}

// Streak returns the failed attempts in a row on all nodes, as far as this node knows.
func (l *Limits) Streak() health.Streak {
	l.m.mu.Lock()
	defer l.m.mu.Unlock()
	return l.receiver.Streak
}

// Idle reports whether new limits would behave the same: nothing is used up, and the receiver is healthy.
func (l *Limits) Idle() bool {
	l.m.mu.Lock()
	defer l.m.mu.Unlock()
	return l.idle(l.m.opt.Now())
}

// Release ends the use of the limits. The Manager keeps them as long as they matter.
func (l *Limits) Release() {
	l.m.mu.Lock()
	defer l.m.mu.Unlock()
	l.held, l.demand = false, Demand{}
	l.m.dropIfUnused(l)
}

func (l *Limits) idle(now time.Time) bool {
	return l.inFlight == 0 && !l.receiver.Degraded() && !l.receiver.PausedUntil.After(now) && l.rate.Used(now) == 0 &&
		(l.borrowed == nil || l.borrowed.idle()) &&
		(l.lent == nil || l.lent.idle(now))
}

func hasMoved(old, current *relay.Webhook) bool {
	return old.URL != current.URL || tokenURL(old) != tokenURL(current)
}

func tokenURL(w *relay.Webhook) string {
	if w.Auth == nil {
		return ""
	}
	return w.Auth.TokenURL
}

// configure applies the current version of the webhook.
func (l *Limits) configure(config *relay.Webhook) {
	now, old, was := l.m.opt.Now(), l.config, l.summary()
	moved := hasMoved(old, config)
	resumed := old.DeliveriesPaused() && !config.DeliveriesPaused()
	l.config = config
	if moved && old.URL != "" { // the pause was for the old receiver or token endpoint
		l.endOldPause(now)
	}
	if resumed {
		l.receiver.Concurrency.Begin(config.MaxInFlight) // deliveries that waited must not arrive all at once
	}
	if l.receiver.Breaker.Open && (resumed || moved) {
		l.receiver.Breaker.Probe = now
	}
	l.rate.Configure(config.RateLimit, now, l.reservedAhead(now))
	l.notifyBorrowers(was)
}

// changeSpreads is ample time for all nodes to apply a change of a webhook.
const changeSpreads = time.Second

// endOldPause ends the pause of a receiver or token endpoint that was replaced. An owner with borrowers waits a moment,
// because a node that still has the old address would try it, and start the pause again.
func (l *Limits) endOldPause(now time.Time) {
	var end time.Time
	if l.lent != nil {
		end = now.Add(changeSpreads)
	}
	if l.receiver.PausedUntil.After(end) {
		l.receiver.PausedUntil = end
	}

	if l.borrowed != nil {
		l.borrowed.unreported.Pause = time.Time{}
	}
}

// nextStart returns when the limits that depend on time allow the next attempt. A time that is not in the future means
// now.
func (l *Limits) nextStart() time.Time {
	at := l.receiver.PausedUntil
	switch {
	case l.borrowed == nil:
		at = health.Later(l.receiver.ResumesAt(), l.rate.NextStart())
	case l.needsPermits() && l.borrowed.permits.left() == 0:
		at = health.Later(at, l.borrowed.nextRequest)
	}
	return at
}

// clusterSlots returns how many attempts may be in flight now, over all nodes.
func (l *Limits) clusterSlots() int { return l.receiver.Slots(l.config.MaxInFlight) }

// localSlots returns how many attempts may be in flight now on this node, which owns the quota.
func (l *Limits) localSlots(now time.Time) int {
	most := l.clusterSlots()
	if l.shard.otherNodes > 0 {
		most = min(most, l.maxPerNode(l.m.mayFail))
	}
	if l.lent == nil && len(l.shard.unsyncedNodes) == 0 {
		return most
	}
	size, lent := l.reachableSlots(now)
	slots := min(most, size-lent)
	if l.lent != nil {
		slots = min(slots, l.lent.ownSlots.has)
	}
	return slots
}

// needsPermits reports whether attempts with borrowed quota need a permit each.
func (l *Limits) needsPermits() bool { return l.borrowed.needsPermits || l.rate.Interval > 0 }
