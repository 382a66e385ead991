package quota

import (
	"math"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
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
	ownTurn         rateTurn   // of this node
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
	turn         rateTurn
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

func (li *Limits) loanTo(b *borrower) *loan {
	if li.lent == nil {
		li.lent = &lentQuota{ownSlots: slotDemand{has: li.clusterSlots()}}
	}
	for _, l := range li.lent.loans {
		if l.borrower == b {
			return l
		}
	}
	l := &loan{borrower: b}
	li.lent.loans = append(li.lent.loans, l)
	return l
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
	r, err := b.answer(&v, now)
	if err != nil {
		return nil, err
	}
	return r.encode(now), nil
}

// answer applies a borrower's request and returns what it gets.
func (b *borrower) answer(v *request, now time.Time) (*response, error) {
	m := b.m
	switch {
	case v.incarnation == b.incarnation && v.seq <= b.seq, v.incarnation == b.previousIncarnation:
		return nil, errStaleMessage
	case v.incarnation != b.incarnation:
		b.incarnation, b.previousIncarnation, b.ackedResponse = v.incarnation, b.incarnation, 0
	}
	b.seq, b.ackedResponse = v.seq, min(v.acked, b.lastResponse)
	for _, w := range b.sentGrants {
		if loan := w.loanTo(b); loan.responseNumber > b.ackedResponse { // that response was lost
			loan.maxBelieved, loan.responseNumber = loan.granted(), lostResponse
			w.queueGrant(loan, false)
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
	b.lastResponse, b.validUntil = r.number, now.Add(grantTime)
	for i := range v.shards {
		for j := range v.shards[i].reports {
			if w := m.webhooks[v.shards[i].reports[j].webhook]; w != nil {
				m.wakeWebhook(w)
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
		for _, w := range shard.webhooks {
			w.resetLoan(b)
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
func (li *Limits) resetLoan(b *borrower) {
	if li.lent == nil {
		return
	}
	loan := li.loanTo(b)
	loan.has, loan.maxBelieved, loan.inFlight, loan.wants, loan.wantsPermits = 0, 0, 0, 0, 0
	if li.lent.failingReporter == b {
		li.lent.failingReporter = nil
	}
}

// handleReport applies a borrower's usage report for one webhook.
func (b *borrower) handleReport(shard *ownerShard, r *usageReport, fullSync bool, now time.Time) {
	m := b.m
	if r.wants == returnsAll {
		if r.webhook == noWebhook {
			shard.nodesSynced(func(node string) bool { return hashNode(node) == r.inFlight })
		} else if w := m.webhooks[r.webhook]; w != nil {
			w.resetLoan(b)
			m.dropIfUnused(w)
		}
		return
	}
	w := m.find(r.webhook)
	if w == nil || m.shardOf(w) != shard {
		return // not known here yet, or deleted
	}
	was := w.summary()
	loan := w.loanTo(b)
	if fullSync && shard.unsyncedNodes[b.node] {
		w.receiver.Merge(&r.receiver)
	}
	w.receiver.Apply(&r.outcomes, w.config.MaxInFlight, now)
	if lent := w.lent; r.outcomes.Failed > 0 && (lent.failingReporter == nil || now.After(lent.failingReporter.validUntil)) {
		lent.failingReporter = b
	}
	loan.inFlight, loan.wants, loan.wantsPermits, loan.wantedAt = r.inFlight, r.wants, r.permits, now
	if loan.wantsPermits > 0 {
		w.lent.wait(&loan.turn, now)
	}
	w.notifyBorrowers(was)
	w.queueGrant(loan, false)
}

// appendGrants adds the pending grants of a borrower to the response, for shards that are in sync. more is true if some
// did not fit.
func (b *borrower) appendGrants(shards []shardResponse, now time.Time) (more bool) {
	room, listed := maxGrants, b.pendingGrants
	b.pendingGrants = nil
	for _, w := range listed {
		at := -1
		if w.lent != nil {
			at = slices.IndexFunc(
				shards,
				func(r shardResponse) bool { return r.partition == uint64(w.shard.partition) && r.synced },
			)
		}
		switch {
		case w.lent == nil:
		case at < 0 || room == 0:
			more = more || at >= 0
			b.pendingGrants = append(b.pendingGrants, w)
		default:
			room--
			l := w.loanTo(b)
			l.grantPending = false
			w.planSlots(l, now)
			shards[at].grants = append(shards[at].grants, w.grantFor(l, now))
			b.sentGrants = append(b.sentGrants, w)
		}
	}
	return more
}

// grantFor returns what a borrower gets of a webhook's quota now.
func (li *Limits) grantFor(l *loan, now time.Time) grant {
	breaker := &li.receiver.Breaker
	g := grant{webhook: li.webhook, slots: li.lendSlots(l, now), needsPermits: breaker.Open || li.rate.Interval > 0}
	probe := false
	switch {
	case breaker.Open:
		probe = g.slots > 0 && l.inFlight == 0 && l.wants > 0 && !now.Before(li.receiver.ResumesAt())
		g.clear, g.again = true, max(breaker.Probe.Sub(now), ownerPoll)
		if probe {
			g.permits = permitRun{first: now, left: 1, spacing: grantTime, late: grantTime}
			breaker.Probe = now.Add(breaker.Wait + grantTime) // in case the result of the probe is never reported
		}
	case li.rate.Interval > 0 && g.slots > 0 && l.wantsPermits > 0:
		g.permits, g.again = li.issuePermits(l, now)
	}
	if l.wantsPermits -= g.permits.left; l.wantsPermits <= 0 {
		l.turn.waitedAt = time.Time{}
	}
	g.raisesFailing = li.receiver.Streak.Failing() && !li.receiver.Streak.Raised &&
		(probe || !breaker.Open && li.lent.failingReporter == l.borrower)
	g.receiver = li.receiver
	return g
}

// queueGrant sends a webhook's quota and health to a borrower with the next response. If it is urgent, the borrower is
// asked to contact this node at once.
func (li *Limits) queueGrant(l *loan, now bool) {
	if !l.grantPending {
		l.grantPending = true
		l.borrower.pendingGrants = append(l.borrower.pendingGrants, li)
	}
	if now {
		conn := li.m.connTo(l.borrower.node)
		conn.requestContact = true
		conn.wake()
	}
}

// summary is the part of the limits that borrowers must know.
type summary struct {
	open, degraded bool
	slots          int
	until          time.Time
}

func (li *Limits) summary() summary {
	return summary{li.receiver.Breaker.Open, li.receiver.Degraded(), li.clusterSlots(), li.receiver.PausedUntil}
}

// notifyBorrowers sends the limits to all borrowers if it has changed.
func (li *Limits) notifyBorrowers(was summary) {
	if li.lent == nil {
		return
	}
	is := li.summary()
	if is == was {
		return
	}
	now := is.open && !was.open || is.slots < was.slots || is.until != was.until
	for _, loan := range li.lent.loans {
		li.queueGrant(loan, now)
	}
}
