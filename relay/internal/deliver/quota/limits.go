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
	m            *Manager
	webhook      uint32
	config       *relay.Webhook
	held         bool // the caller of Manager.Limits still uses it
	inFlight     int  // attempts on this node
	demand       Demand
	asked        int // number of calls that have changed demand.Ready
	receiver     health.Receiver
	rate         ratelimit.Limiter
	rateLimit    relay.RateLimit // the lower of the webhook's rate limit and the rate of receiver.Pace
	rateWasFound bool            // receiver.Pace has lowered rateLimit

	startedAt  time.Time     // of the last attempt on this node
	lastPermit usedPermit    // of that attempt
	latest     health.Latest // on this node
	lastTryNow int64         // the request that Manager.TryNow has last applied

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
	if r.Streak.Failures > 0 || r.PausedUntil.After(l.m.opt.Now()) {
		return true
	}

	found := r.Pace.Rate.PerSecond
	belowRateLimit := found > 0 && (l.config.RateLimit == nil || found < l.config.RateLimit.PerSecond)
	return belowRateLimit || r.Pace.Slots > 0 && waitFor != relay.LimitRate
}

// Start counts an attempt that starts at the time now. ok is false if another node has got the last slot since Check
// allowed it. That isn't checked if nothing will be sent. The caller enforces health.HoldRetries.
func (l *Limits) Start(now time.Time, sends bool) (ok bool, hold health.Hold) {
	l.m.mu.Lock()
	defer l.m.mu.Unlock()
	if sends && l.m.opt.Peers != nil && !l.m.stillAllows(l, now) {
		return false, hold
	}
	l.inFlight++
	l.startedAt = now
	l.demand.Ready = max(0, l.demand.Ready-1)
	l.asked++
	l.lastPermit = l.usePermit(now)
	return true, l.receiver.Breaker.Hold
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
		if n.Failed == 0 && !n.Urgent() && !l.receiver.Degraded() {
			*n = health.Outcomes{} // the owner already knows that the receiver is healthy
		} else {
			endsOutage := n.Succeeded > 0 && l.receiver.Streak.Failures > 0
			l.queueReport(n.Urgent() || endsOutage)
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
	Breaker      health.Breaker
	Probed       health.ProbeResult
	Streak       health.Streak // failed attempts in a row
	RaiseFailing bool          // the caller must raise webhook.failing
}

// Record updates the health of the webhook's receiver after an attempt. The caller can raise webhook.failing if
// mayRaise is set.
func (l *Limits) Record(o *relay.Outcome, a *health.Attempt, mayRaise bool) (r Result) {
	m := l.m
	m.mu.Lock()
	defer m.mu.Unlock()

	succeeded := o.State == relay.Succeeded && !o.AcceptedFault
	l.latest.Note(a.Latest(succeeded))
	l.receiver.Pace.Latest.Note(l.latest)
	hasUnreportedFailure := l.borrowed != nil && l.borrowed.unreported.Failed > 0
	if succeeded && !hasUnreportedFailure && !l.receiver.Degraded() {
		return r // as most attempts
	}

	now, was := m.opt.Now(), l.summary()
	of := health.Of(o, a, now)
	if l.borrowed == nil {
		l.apply(&of, now)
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

	r.Breaker = l.receiver.Breaker
	r.Probed = of.Probed
	r.Streak = *s
	return r
}

// apply updates the receiver's health from outcomes, and the rate from its health.
func (l *Limits) apply(o *health.Outcomes, now time.Time) {
	load := health.Load{
		MaxInFlight: l.config.MaxInFlight,
		InFlight:    l.inFlight,
		Reserved:    max(0, l.rate.Used(now)-l.rate.Tolerance),
	}

	if l.lent != nil {
		for _, loan := range l.lent.loans {
			load.InFlight += loan.inFlight
		}
	}

	l.receiver.Apply(o, load, now)
	l.configureRate(now)
}

// configureRate applies the webhook's rate limit and the rate that was found for its receiver.
func (l *Limits) configureRate(now time.Time) {
	var want relay.RateLimit
	limit := l.receiver.Pace.Rate.Limit(l.config.RateLimit)
	if limit != nil {
		want = *limit
	}

	if want == l.rateLimit {
		return
	}

	next := l.rate.NextStart()
	l.rate.Configure(limit, now, l.reservedAhead(now))
	if l.rateWasFound && want.Burst > l.rateLimit.Burst {
		l.rate.TakeAll(next) // the webhook's own burst may have been used up before
	}

	l.rateLimit = want
	l.rateWasFound = l.receiver.Pace.Rate.PerSecond > 0
	l.m.wakeWebhook(l)
}

// OpenBreaker opens the breaker of a receiver that has been failing since a time, unless this node knows that already.
func (l *Limits) OpenBreaker(since time.Time) {
	l.m.mu.Lock()
	defer l.m.mu.Unlock()

	now := l.m.opt.Now()
	if l.receiver.Streak.Failing() || now.Sub(since) < health.FailingFor {
		return
	}

	l.m.shardOf(l) // so that the owner reports the end of the hold
	l.announce(health.Outcomes{Failed: health.FailingAttempts, First: since, Last: now, Sent: true, FailingRaised: true})
}

// CloseBreaker closes the breaker of a webhook on all nodes, because its receiver has accepted a test event.
func (m *Manager) CloseBreaker(webhook uint32) {
	m.mu.Lock()
	defer m.mu.Unlock()

	if l := m.find(webhook); l != nil {
		m.shardOf(l)
		l.announce(health.Outcomes{Tested: true})
		m.wakeWebhook(l)
		m.dropIfUnused(l)
	}
}

// announce applies outcomes that belong to no attempt of a delivery, and tells the other nodes.
func (l *Limits) announce(of health.Outcomes) {
	was := l.summary()
	l.apply(&of, l.m.opt.Now())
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

// Breaker returns the circuit breaker, as far as this node knows it.
func (l *Limits) Breaker() health.Breaker {
	l.m.mu.Lock()
	defer l.m.mu.Unlock()
	return l.receiver.Breaker
}

// Pace returns the pace of the receiver, as far as this node knows it.
func (l *Limits) Pace() health.Pace {
	l.m.mu.Lock()
	defer l.m.mu.Unlock()
	return l.receiver.Pace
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
	if moved && old.URL != "" { // the pause and the pace were for the old receiver or token endpoint
		l.endOldPause(now)
		l.receiver.Pace = health.Pace{}
		l.latest = health.Latest{}
	}
	if l.receiver.Breaker.Open() && (resumed || moved) {
		l.receiver.Breaker.Probe = now
	}
	l.configureRate(now)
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
