package quota

import (
	"cmp"
	"hash/fnv"
	"maps"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
	"github.com/omnisales/edgerelay/relay/internal/queue"
)

// ownerConn is the connection to another node as an owner of quota.
type ownerConn struct {
	m              *Manager
	node           string
	seq            uint64    // number of the last request
	lastResponse   uint64    // number of the last response that arrived
	validUntil     time.Time // borrowed quota may be used until then
	failingSince   time.Time // when the first of the requests without a response was sent; zero: the last had one
	lastRefresh    time.Time // last time that all wanted quota was requested again
	pendingReports []*Limits
	unconfirmed    []sentUsage   // usage sent in the current request
	returned       []uint32      // webhooks whose quota this node returns
	requestContact bool          // ask the other node to send a request to this one
	roundTrip      time.Duration // of the last request
	kick           chan struct{}
}

type sentUsage struct {
	webhook  uint32
	outcomes health.Outcomes
}

// borrowedQuota is what the owner of a webhook's quota has granted to this node, and what this node still has to
// report.
type borrowedQuota struct {
	generation    uint64 // shard.generation at the time of the grant; if that has changed, the quota is void
	slots         int
	needsPermits  bool // each attempt needs a permit
	permits       permits
	raisesFailing bool      // this node must raise webhook.failing
	nextRequest   time.Time // earliest time to request more
	reportPending bool      // it is in ownerConn.pendingReports
	unreported    health.Outcomes
}

// idle reports whether there is nothing to report.
func (b *borrowedQuota) idle() bool { return !b.reportPending && b.unreported == (health.Outcomes{}) }

// wake lets the connection's goroutine send a request soon.
func (conn *ownerConn) wake() { queue.Wake(conn.kick) }

// responseDelay returns how long an exchange with the other node may take.
func (conn *ownerConn) responseDelay() time.Duration {
	const maxJitter = 20 * time.Millisecond
	return conn.roundTrip + min(conn.roundTrip/2, maxJitter)
}

func (l *Limits) nextBorrowedStart(now time.Time) (time.Time, bool) {
	borrowed := l.borrowed
	if !l.shard.quotaValid(now) || borrowed.generation != l.shard.generation || l.inFlight >= borrowed.slots {
		l.requestQuota(now)
		return now, false
	}
	at := l.nextStart()
	if l.needsPermits() {
		from, ok := borrowed.permits.next(now)
		if !ok {
			l.requestQuota(now)
			return borrowed.nextRequest, true
		}
		at = health.Later(at, from)
	}
	return at, true
}

// quotaValid reports whether this node may use the quota that it borrowed.
func (shard *ownerShard) quotaValid(now time.Time) bool {
	return shard.owner != nil && shard.synced && now.Before(shard.owner.validUntil)
}

// UnreachableOwner returns an obstacle if the borrowed quota has expired because its owner doesn't answer.
func (l *Limits) UnreachableOwner() (none relay.Obstacle) {
	l.m.mu.Lock()
	defer l.m.mu.Unlock()
	if l.borrowed == nil || l.shard.owner == nil {
		return none
	}

	owner := l.shard.owner
	since := owner.failingSince
	if since.IsZero() || l.m.opt.Now().Sub(since) < grantTime {
		return none
	}
	self := l.m.opt.Peers.Self()
	return relay.Obstacle{Wait: relay.WaitOwner, Since: since.UnixMilli(), Node: self, Owner: owner.node}
}

// requestQuota asks the owner of a webhook's quota for more.
func (l *Limits) requestQuota(now time.Time) {
	l.shard.wantQuota[l] = true
	if now.Before(l.borrowed.nextRequest) {
		return
	}
	l.borrowed.nextRequest = now.Add(quotaRetry)
	l.queueReport(true)
}

// quotaRetry is how soon the same quota is requested again.
const quotaRetry = 200 * time.Millisecond

// queueReport sends a webhook's usage to the owner with the next request, or at once.
func (l *Limits) queueReport(urgent bool) {
	conn := l.shard.owner
	if conn == nil {
		return
	}
	if !l.borrowed.reportPending {
		l.borrowed.reportPending = true
		conn.pendingReports = append(conn.pendingReports, l)
	}
	if urgent {
		conn.wake()
	}
}

// A borrower sends a request to every node that owns quota, five times a second or when it has something to report, and
// applies the grants in the response. It sends one request at a time to each node. The response to a request that was
// given up is ignored.

// renewEvery is how often requests renew borrowed quota.
const renewEvery = grantTime / 5

// toReport returns the limits that the next request to an owner may report.
func (conn *ownerConn) toReport() []*Limits {
	all := slices.Clone(conn.pendingReports)
	for _, shard := range conn.m.shards {
		switch {
		case shard.owner != conn:
		case !shard.synced || !conn.m.opt.Now().Before(conn.validUntil):
			all = append(all, shard.webhooks...) // a full sync
		default:
			all = slices.AppendSeq(all, maps.Keys(shard.wantQuota))
		}
	}
	return all
}

// buildRequest returns the next request to an owner. Every renewEvery it repeats all demand that is still unmet.
func (conn *ownerConn) buildRequest(now time.Time) []byte {
	conn.seq++
	v := request{
		incarnation:    conn.m.incarnation,
		seq:            conn.seq,
		acked:          conn.lastResponse,
		requestContact: conn.requestContact,
	}
	conn.requestContact = false
	again := now.Sub(conn.lastRefresh) >= renewEvery
	if again {
		conn.lastRefresh = now
	}
	room := maxReports
	for _, shard := range conn.m.shards {
		if shard.owner != conn {
			continue
		}
		if shard.synced && !now.Before(conn.validUntil) {
			shard.voidQuota()
		}
		if again && shard.synced {
			for _, limits := range shard.wantingQuota() {
				limits.queueReport(false)
				if limits.demand.Ready == 0 {
					delete(shard.wantQuota, limits)
				}
			}
		}
		v.shards = append(v.shards, shardRequest{partition: uint64(shard.partition), term: shard.remoteTerm})
		if at := &v.shards[len(v.shards)-1]; !shard.synced && shard.remoteTerm != 0 {
			conn.appendFullSync(shard, at, now, &room)
		}
	}
	var left []*Limits
	for _, limits := range conn.pendingReports {
		at := slices.IndexFunc(v.shards, func(s shardRequest) bool {
			return limits.borrowed != nil && limits.shard.owner == conn && s.partition == uint64(limits.shard.partition)
		})
		switch {
		case at < 0:
			if limits.borrowed != nil {
				limits.borrowed.reportPending = false
			}
		case !limits.shard.synced && (v.shards[at].begin || !v.shards[at].fullSync):
			limits.borrowed.reportPending = false // the full sync reports it
		case !limits.shard.synced || room <= 0:
			left = append(left, limits)
		default:
			v.shards[at].reports = append(v.shards[at].reports, conn.takeReport(limits))
			room--
		}
	}
	conn.pendingReports = left
	conn.appendReturned(&v, room)
	if len(conn.pendingReports)+len(conn.returned) > 0 {
		conn.wake()
	}
	return v.encode(now)
}

// returnsAll in usageReport.wants means that all quota is returned. With noWebhook as the webhook, the previous owner
// reports that another node holds nothing. Then inFlight is hashNode of that node.
const (
	returnsAll = -1
	noWebhook  = 0
)

func hashNode(node string) int {
	h := fnv.New64a()
	_, _ = h.Write([]byte(node))
	return int(h.Sum64())
}

// appendReturned returns the quota of webhooks whose limits were dropped, unless they exist again or the quota is void.
func (conn *ownerConn) appendReturned(v *request, room int) {
	var left []uint32
	for _, webhook := range conn.returned {
		shard := conn.m.shards[int(webhook)%len(conn.m.shards)]
		at := slices.IndexFunc(v.shards, func(s shardRequest) bool { return s.partition == uint64(shard.partition) })
		switch {
		case at < 0 || !shard.synced || conn.m.webhooks[webhook] != nil:
		case room <= 0:
			left = append(left, webhook)
		default:
			v.shards[at].reports = append(v.shards[at].reports, usageReport{webhook: webhook, wants: returnsAll})
			conn.unconfirmed = append(conn.unconfirmed, sentUsage{webhook: webhook})
			room--
		}
	}
	conn.returned = left
}

// wantingQuota returns the limits of webhooks that wait for more quota, ordered by webhook.
func (shard *ownerShard) wantingQuota() []*Limits {
	return slices.SortedFunc(
		maps.Keys(shard.wantQuota),
		func(a, b *Limits) int { return cmp.Compare(a.webhook, b.webhook) },
	)
}

// voidQuota makes all borrowed quota of a shard void.
func (shard *ownerShard) voidQuota() {
	shard.synced, shard.unsynced = false, nil
	shard.generation++
}

// appendFullSync reports everything that this node holds in a shard.
func (conn *ownerConn) appendFullSync(shard *ownerShard, v *shardRequest, now time.Time, room *int) {
	v.fullSync = true
	if shard.unsynced == nil {
		v.begin, shard.unsynced = true, []*Limits{}
		for _, limits := range shard.webhooks {
			if limits.inFlight > 0 || limits.receiver.Degraded() || limits.demand.Ready > 0 ||
				limits.receiver.PausedUntil.After(now) || limits.borrowed.unreported != (health.Outcomes{}) {
				shard.unsynced = append(shard.unsynced, limits)
			}
		}
		if shard.remoteTerm == shard.lastTerm+1 { // nobody else was the owner in between
			for _, node := range shard.idleNodes {
				r := usageReport{webhook: noWebhook, wants: returnsAll, inFlight: hashNode(node)}
				v.reports = append(v.reports, r)
				*room--
			}
		}
	}
	for len(shard.unsynced) > 0 && *room > 0 {
		limits := shard.unsynced[0]
		shard.unsynced = shard.unsynced[1:]
		if limits.borrowed == nil {
			continue
		}
		r := shard.owner.takeReport(limits)
		r.receiver = limits.receiver
		v.reports = append(v.reports, r)
		*room--
	}
	v.more = len(shard.unsynced) > 0
}

// takeReport returns a webhook's usage report and clears what it contains.
func (conn *ownerConn) takeReport(limits *Limits) usageReport {
	borrowed, n, queued := limits.borrowed, limits.borrowed.unreported, limits.demand.Ready
	borrowed.unreported, borrowed.reportPending = health.Outcomes{}, false
	conn.unconfirmed = append(conn.unconfirmed, sentUsage{limits.webhook, n})

	n.Signs.Latest = limits.latest // successes are not reported while the receiver is healthy

	slots := max(borrowed.slots, 1) // the first slot comes with its permit
	c := limits.claim(slots, &borrowed.permits, conn.m.opt.Now())
	c.delay = conn.responseDelay()
	return usageReport{
		claim:    c,
		webhook:  limits.webhook,
		inFlight: limits.inFlight,
		wants:    limits.inFlight + queued,
		permits:  max(0, min(queued+limits.demand.Ordered, MaxPermits)-borrowed.permits.left()),
		outcomes: n,
	}
}

// resendUsage queues the usage of a lost request again. Attempts may be counted twice.
func (conn *ownerConn) resendUsage(now time.Time) {
	for _, t := range conn.unconfirmed {
		limits := conn.m.webhooks[t.webhook]
		if t.outcomes != (health.Outcomes{}) {
			limits = conn.m.find(t.webhook)
		}
		switch {
		case limits == nil: // the webhook was deleted, or its limits were dropped
			conn.returned = append(conn.returned, t.webhook)
		case conn.m.shardOf(limits) != nil && limits.borrowed != nil:
			t.outcomes.Add(&limits.borrowed.unreported)
			limits.borrowed.unreported = t.outcomes
			limits.queueReport(false)
		default: // this node has become the owner
			limits.apply(&t.outcomes, now)
		}
	}
	conn.unconfirmed = conn.unconfirmed[:0]
	for _, shard := range conn.m.shards {
		if shard.owner == conn && !shard.synced {
			shard.unsynced = nil
		}
	}
}

// handleResponse applies the response to the request that was sent at the time sentAt.
func (conn *ownerConn) handleResponse(b []byte, sentAt, now time.Time) error {
	r, err := decodeResponse(b, now)
	if err == nil && r.seq != conn.seq {
		err = errStaleMessage
	}
	if err != nil {
		conn.resendUsage(now)
		return err
	}
	conn.lastResponse, conn.validUntil, conn.unconfirmed = r.number, sentAt.Add(grantTime), conn.unconfirmed[:0]
	conn.roundTrip = now.Sub(sentAt)
	for _, rs := range r.shards {
		shard := conn.m.shardOfPartition(rs.partition)
		if shard == nil || shard.owner != conn {
			continue
		}
		switch {
		case rs.term != shard.remoteTerm:
			shard.remoteTerm = rs.term
			shard.voidQuota()
			if rs.term != 0 {
				conn.wake()
			}
		case rs.synced && !shard.synced && len(shard.unsynced) == 0:
			shard.synced, shard.unsynced = true, nil
		case !shard.synced && rs.term != 0:
			conn.wake()
		}
		if !shard.synced {
			continue
		}
		for i := range rs.grants {
			conn.applyGrant(shard, &rs.grants[i], sentAt, now)
		}
	}
	if r.more {
		conn.wake()
	}
	return nil
}

// applyGrant applies what the owner granted for a webhook.
func (conn *ownerConn) applyGrant(shard *ownerShard, g *grant, sentAt, now time.Time) {
	limits := conn.m.webhooks[g.webhook]
	if limits == nil {
		shard.owner.returned = append(shard.owner.returned, g.webhook) // its limits were dropped meanwhile
	}
	if limits == nil || limits.borrowed == nil || limits.shard != shard {
		return
	}
	// had counts even if the quota is void: an attempt may have ended after a full sync reported it.
	borrowed, had := limits.borrowed, limits.borrowed.slots
	if borrowed.generation != shard.generation {
		borrowed.permits = permits{}
	}
	borrowed.generation, borrowed.slots = shard.generation, g.slots
	borrowed.needsPermits, borrowed.raisesFailing = g.needsPermits, g.raisesFailing
	if g.clear || !borrowed.needsPermits {
		borrowed.permits = permits{}
	}
	if g.permits.left > 0 && g.permits.spacing > 0 {
		borrowed.permits.add(g.permits, now.Sub(sentAt))
	}

	ownerLacksSuccess := g.receiver.Degraded() && !limits.receiver.Degraded()
	if ownerLacksSuccess {
		limits.queueReport(true)
	}
	limits.receiver = g.receiver
	limits.receiver.Pace.Latest.Note(limits.latest)
	limits.configureRate(now)
	limits.receiver.Pause(borrowed.unreported.Pause)
	borrowed.nextRequest = now.Add(cmp.Or(g.again, quotaRetry))
	if borrowed.slots < had {
		limits.queueReport(true) // the owner waits for this report
	}
	conn.m.wakeWebhook(limits)
}
