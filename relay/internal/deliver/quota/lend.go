package quota

import (
	"math"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
)

const (
	// grantTime is how long borrowed quota is valid unless it is renewed. The borrower counts from its request, the
	// owner from its answer, which is later.
	grantTime = time.Second
	// demandTTL is how long a node's demand counts after its last report.
	demandTTL = 600 * time.Millisecond
	// attemptSlack is how long after its timeout an attempt may end at the latest.
	attemptSlack = time.Second
)

// borrower is another node that borrows quota from this one.
type borrower struct {
	m                   *Manager
	node                string
	incarnation         uint64
	previousIncarnation uint64 // process that has ended; its requests are refused
	seq                 uint64
	lastResponse        uint64 // number of the last response
	ackedResponse       uint64 // last response that is known to have arrived
	validUntil          time.Time
	pendingGrants       []*Limits // to send in the next response
	sentGrants          []*Limits // sent in responses that may have been lost
}

// lentQuota is what the owner of a webhook's quota knows about the borrowers. It is created when the first node asks
// for quota. A borrower keeps its slots until it returns them, or until its attempts must be over. So this always
// holds:
//
//	in flight on this node + slots in use by each borrower <= slots of the webhook
type lentQuota struct {
	loans           []*loan
	ownSlots        slotDemand // of this node
	oversubscribed  bool       // nodes want more slots than there are, so ownSlots applies
	short           bool       // slots that borrowers have but don't want are needed
	plannedAt       time.Time  // when it was last planned
	ownPermits      permits    // of this node
	failingReporter *borrower  // node that must raise webhook.failing
}

// loan is what one borrower has of a webhook's quota.
type loan struct {
	borrower       *borrower
	slotDemand     // wants: as last reported; has: granted in response responseNumber
	responseNumber uint64
	// maxBelieved is the most slots that the borrower may believe it has until it confirms response responseNumber.
	maxBelieved  int
	target       int // slots according to the last plan
	inFlight     int // as last reported
	wantsPermits int // as last reported
	wantedAt     time.Time
	claim        claim // as last reported, without the permits issued since
	grantPending bool
}

// lostResponse as responseNumber marks slots that were granted in a lost response.
const lostResponse = math.MaxUint64

// granted returns the most slots that the borrower may believe it has.
func (l *loan) granted() int {
	if l.responseNumber > l.borrower.ackedResponse {
		return max(l.has, l.maxBelieved)
	}
	return l.has
}

// slotsInUse returns the most slots that the borrower may be using. It is 0 if the borrower has been silent for so long
// that all its attempts must be over.
func (l *loan) slotsInUse(now time.Time, timeout time.Duration) int {
	if now.After(l.borrower.validUntil.Add(timeout + attemptSlack)) {
		return 0
	}
	return max(l.granted(), l.inFlight)
}

// wantedSlots returns how many slots the borrower would use.
func (l *loan) wantedSlots(now time.Time) int {
	if now.Sub(l.wantedAt) > demandTTL {
		return 0
	}
	return l.wants
}

// idle reports whether no other node has borrowed anything or is about to.
func (lent *lentQuota) idle(now time.Time) bool {
	return !slices.ContainsFunc(lent.loans, func(l *loan) bool {
		return l.granted() > 0 || l.inFlight > 0 || l.wantedSlots(now) > 0 || l.grantPending ||
			l.responseNumber > l.borrower.ackedResponse
	})
}

func (l *Limits) loanTo(b *borrower) *loan {
	if l.lent == nil {
		l.lent = &lentQuota{ownSlots: slotDemand{has: l.clusterSlots()}}
	}
	for _, loan := range l.lent.loans {
		if loan.borrower == b {
			return loan
		}
	}
	loan := &loan{borrower: b}
	l.lent.loans = append(l.lent.loans, loan)
	return loan
}

var errStaleMessage = &relay.Error{
	Code:    relay.CodeUnavailable,
	Message: "the message is out of date: a newer one has arrived",
}

// HandleRequest answers a request of another node.
func (m *Manager) HandleRequest(from string, request []byte) ([]byte, error) {
	v, err := decodeRequest(request, m.opt.Now())
	if err != nil {
		return nil, err
	}
	m.updateDemand(func() (asked []*Limits) {
		for _, s := range v.shards {
			for _, r := range s.reports {
				asked = append(asked, m.webhooks[r.webhook])
			}
		}
		return asked
	})
	m.mu.Lock()
	defer m.mu.Unlock()
	now := m.opt.Now()
	b := m.borrowers[from]
	if b == nil {
		b = &borrower{m: m, node: from}
		m.borrowers[from] = b
	}
	r, err := b.respond(&v, now)
	if err != nil {
		return nil, err
	}
	return r.encode(now), nil
}

// respond applies a borrower's request and returns what it gets.
func (b *borrower) respond(v *request, now time.Time) (*response, error) {
	m := b.m
	switch {
	case v.incarnation == b.incarnation && v.seq <= b.seq, v.incarnation == b.previousIncarnation:
		return nil, errStaleMessage
	case v.incarnation != b.incarnation:
		b.incarnation, b.previousIncarnation, b.ackedResponse = v.incarnation, b.incarnation, 0
	}
	b.seq, b.ackedResponse = v.seq, min(v.acked, b.lastResponse)
	b.validUntil = now.Add(grantTime) // before the grants, which must not count this borrower as silent
	for _, limits := range b.sentGrants {
		if loan := limits.loanTo(b); loan.responseNumber > b.ackedResponse { // that response was lost
			loan.maxBelieved, loan.responseNumber = loan.granted(), lostResponse
			limits.queueGrant(loan, false)
		}
	}
	b.sentGrants = nil
	if v.requestContact {
		m.connTo(b.node).wake()
	}
	r := &response{seq: v.seq, number: b.lastResponse + 1}
	for i := range v.shards {
		r.shards = append(
			r.shards,
			b.handleShardRequest(m.shardOfPartition(v.shards[i].partition), &v.shards[i], now),
		)
	}
	r.more = b.appendGrants(r.shards, now)
	b.lastResponse = r.number
	for i := range v.shards {
		for j := range v.shards[i].reports {
			if limits := m.webhooks[v.shards[i].reports[j].webhook]; limits != nil {
				m.wakeWebhook(limits)
			}
		}
	}
	return r, nil
}

// handleShardRequest applies a borrower's report on one shard. If the shard is nil, it belongs to another partition
// set, and the empty response voids the borrower's quota.
func (b *borrower) handleShardRequest(shard *ownerShard, v *shardRequest, now time.Time) shardResponse {
	r := shardResponse{partition: v.partition}
	if shard == nil || !b.m.owns(shard, now) {
		return r
	}
	r.term = shard.localTerm
	if v.term != shard.localTerm {
		return r
	}
	if v.begin {
		for _, limits := range shard.webhooks {
			limits.resetLoan(b)
		}
	}
	for i := range v.reports {
		b.handleReport(shard, &v.reports[i], v.fullSync, now)
	}
	if r.synced = !v.more; v.fullSync && r.synced {
		shard.nodesSynced(func(node string) bool { return node == b.node })
	}
	return r
}

// resetLoan forgets what a borrower has of a webhook.
func (l *Limits) resetLoan(b *borrower) {
	if l.lent == nil {
		return
	}
	loan := l.loanTo(b)
	loan.has, loan.maxBelieved, loan.inFlight, loan.wants, loan.wantsPermits = 0, 0, 0, 0, 0
	if l.lent.failingReporter == b {
		l.lent.failingReporter = nil
	}
}

// handleReport applies a borrower's usage report for one webhook.
func (b *borrower) handleReport(shard *ownerShard, r *usageReport, fullSync bool, now time.Time) {
	m := b.m
	if r.wants == returnsAll {
		if r.webhook == noWebhook {
			shard.nodesSynced(func(node string) bool { return hashNode(node) == r.inFlight })
		} else if limits := m.webhooks[r.webhook]; limits != nil {
			limits.resetLoan(b)
			m.dropIfUnused(limits)
		}
		return
	}
	limits := m.find(r.webhook)
	if limits == nil || m.shardOf(limits) != shard {
		return // not known here yet, or deleted
	}
	was := limits.summary()
	loan := limits.loanTo(b)
	if fullSync && shard.unsyncedNodes[b.node] {
		limits.receiver.Merge(&r.receiver)
	}
	lent := limits.lent
	if r.outcomes.Failed > 0 && (lent.failingReporter == nil || now.After(lent.failingReporter.validUntil)) {
		lent.failingReporter = b
	}
	loan.inFlight, loan.wants, loan.wantsPermits, loan.wantedAt = r.inFlight, r.wants, r.permits, now
	loan.claim = r.claim
	limits.apply(&r.outcomes, now)
	limits.notifyBorrowers(was)
	limits.queueGrant(loan, false)
}

// appendGrants adds the pending grants of a borrower to the response, for shards that are in sync. more is true if some
// did not fit.
func (b *borrower) appendGrants(shards []shardResponse, now time.Time) (more bool) {
	room, listed := maxGrants, b.pendingGrants
	b.pendingGrants = nil
	for _, limits := range listed {
		at := -1
		if limits.lent != nil {
			at = slices.IndexFunc(
				shards,
				func(r shardResponse) bool { return r.partition == uint64(limits.shard.partition) && r.synced },
			)
		}
		switch {
		case limits.lent == nil:
		case at < 0 || room == 0:
			more = more || at >= 0
			b.pendingGrants = append(b.pendingGrants, limits)
		default:
			room--
			l := limits.loanTo(b)
			l.grantPending = false
			limits.planSlots(l, now)
			shards[at].grants = append(shards[at].grants, limits.grantFor(l, now))
			b.sentGrants = append(b.sentGrants, limits)
		}
	}
	return more
}

// grantFor returns what a borrower gets of a webhook's quota now.
func (l *Limits) grantFor(loan *loan, now time.Time) grant {
	breaker := &l.receiver.Breaker
	onlyProbes := breaker.Hold == health.HoldAll
	g := grant{webhook: l.webhook, slots: l.lendSlots(loan, now), needsPermits: onlyProbes || l.rate.Interval > 0}
	probe := false
	switch {
	case onlyProbes:
		probe = g.slots > 0 && loan.inFlight == 0 && loan.wants > 0 && !now.Before(l.receiver.ResumesAt())
		g.clear, g.again = true, max(breaker.Probe.Sub(now), ownerPoll)
		if probe {
			g.permits = permitRun{first: now, left: 1, spacing: grantTime, late: grantTime}
			breaker.Probe = now.Add(breaker.Wait + grantTime) // in case the result of the probe is never reported
		}
	case l.rate.Interval > 0 && g.slots > 0 && loan.wantsPermits > 0:
		g.permits, g.again = l.issuePermits(loan, loan.claim, loan.wantsPermits, now)
	}
	if n := g.permits.left; n > 0 {
		loan.wantsPermits -= n
		loan.claim.permits = max(0, loan.claim.permits-n)
	}

	g.raisesFailing = l.receiver.Streak.Failing() && !l.receiver.Streak.Raised &&
		(probe || !onlyProbes && l.lent.failingReporter == loan.borrower)
	g.receiver = l.receiver
	return g
}

// queueGrant sends a webhook's quota and health to a borrower with the next response. If it is urgent, the borrower is
// asked to contact this node at once.
func (l *Limits) queueGrant(loan *loan, urgent bool) {
	if !loan.grantPending {
		loan.grantPending = true
		loan.borrower.pendingGrants = append(loan.borrower.pendingGrants, l)
	}
	if urgent {
		conn := l.m.connTo(loan.borrower.node)
		conn.requestContact = true
		conn.wake()
	}
}

// summary is the part of the limits that borrowers must know.
type summary struct {
	hold            health.Hold
	degraded, mixed bool
	needsPermits    bool // attempts need permits
	failing, outage bool // the streak decides whether failures are resent
	slots           int
	until           time.Time
}

func (l *Limits) summary() summary {
	return summary{
		hold:         l.receiver.Breaker.Hold,
		mixed:        l.receiver.Pace.Mixed,
		needsPermits: l.rate.Interval > 0,
		degraded:     l.receiver.Degraded(),
		failing:      l.receiver.Streak.Failures > 0,
		outage:       l.config.AutoReplay && l.receiver.Streak.Long(),
		slots:        l.clusterSlots(),
		until:        l.receiver.PausedUntil,
	}
}

// notifyBorrowers sends the limits to all borrowers if it has changed.
func (l *Limits) notifyBorrowers(was summary) {
	if l.lent == nil {
		return
	}
	is := l.summary()
	if is == was {
		return
	}
	urgent := is.hold != was.hold || is.slots < was.slots || is.needsPermits != was.needsPermits ||
		is.until != was.until || is.outage != was.outage
	for _, loan := range l.lent.loans {
		l.queueGrant(loan, urgent)
	}
}
