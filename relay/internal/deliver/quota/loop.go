package quota

import (
	"cmp"
	"context"
	"slices"
	"time"
)

// run checks who owns the quotas, and runs one goroutine for each owner that this node borrows from.
func (m *Manager) run() {
	started := map[*ownerConn]bool{}
	var renewed time.Time
	for {
		now := time.Now()
		m.mu.Lock()
		poll, renew := ownerPoll, renewEvery
		// No webhook is active, or this node leads all partitions.
		if len(m.webhooks) == 0 || len(m.owners) == 0 {
			poll, renew = renewEvery, 2*grantTime
		}
		again := now.Sub(renewed) > renew-ownerPoll/2
		if again {
			renewed = now
		}
		m.refreshOwners(m.opt.Now())
		for _, conn := range m.owners {
			if !started[conn] {
				started[conn] = true
				m.goroutines.Go(conn.run)
			}
			if again {
				conn.wake()
			}
		}
		m.mu.Unlock()
		select {
		// This is aligned with the heartbeats, so that an idle node wakes up once for both.
		case <-time.After(poll - time.Duration(time.Now().UnixNano())%poll):
		case <-m.quit:
			return
		}
	}
}

// minRequestGap is the shortest time between two requests to one node. Reports from this time are sent together.
const minRequestGap = 5 * time.Millisecond

// run sends a request to another node whenever the connection is woken.
func (conn *ownerConn) run() {
	gap := time.NewTimer(0)
	defer gap.Stop()
	for {
		select {
		case <-conn.kick:
		case <-conn.m.quit:
			return
		}
		select {
		case <-gap.C:
		case <-conn.m.quit:
			return
		}
		conn.exchange()
		gap.Reset(minRequestGap)
	}
}

func (conn *ownerConn) exchange() {
	request, sentAt := conn.nextRequest()
	response, err := conn.m.opt.Peers.SendQuotaRequest(conn.node, request)
	if err = conn.finishExchange(response, err, sentAt); err != nil {
		conn.m.opt.Logger.Debug("failed to exchange webhook limits with another node", "node", conn.node, "error", err)
	}
}

// nextRequest returns the next request to another node.
func (conn *ownerConn) nextRequest() (request []byte, sentAt time.Time) {
	conn.m.updateDemand(conn.toReport)
	conn.m.mu.Lock()
	defer conn.m.mu.Unlock()
	sentAt = conn.m.opt.Now()
	return conn.buildRequest(sentAt), sentAt
}

// finishExchange applies the response to a request, or the error if there is none.
func (conn *ownerConn) finishExchange(response []byte, err error, sentAt time.Time) error {
	conn.m.mu.Lock()
	defer conn.m.mu.Unlock()
	now := conn.m.opt.Now()
	if err != nil {
		conn.failingSince = cmp.Or(conn.failingSince, sentAt)
		conn.resendUsage(now)
		return err
	}

	conn.failingSince = time.Time{}
	return conn.handleResponse(response, sentAt, now)
}

// updateDemand asks for the current demand of webhooks, which list returns. mu is held only while list runs, because
// Options.Demand may take locks that callers of the Manager hold.
func (m *Manager) updateDemand(list func() []*Limits) {
	m.mu.Lock()
	webhooks := slices.DeleteFunc(list(), func(limits *Limits) bool { return limits == nil || !limits.held })
	ordinals, asked := make([]uint32, len(webhooks)), make([]int, len(webhooks))
	for i, limits := range webhooks {
		ordinals[i], asked[i] = limits.webhook, limits.asked
	}
	m.mu.Unlock()
	if len(webhooks) == 0 {
		return
	}
	demand := m.opt.Demand(ordinals)
	m.mu.Lock()
	defer m.mu.Unlock()
	for i, limits := range webhooks {
		if !limits.held {
			continue
		}
		if limits.asked != asked[i] {
			demand[i].Ready = limits.demand.Ready // Check was called meanwhile, so this is newer
		}
		limits.demand = demand[i]
	}
}

// returnPoll is how often ReturnAll checks whether all owners know.
const returnPoll = 10 * time.Millisecond

// ReturnAll returns the quota that this node borrowed, before a planned stop. The owners would otherwise reserve it for
// as long as an attempt may take. It sends every owner a full sync with nothing in it, also to owners that have only
// just taken over from this node, once their address is known.
func (m *Manager) ReturnAll(ctx context.Context) {
	if m.opt.Peers == nil {
		return
	}
	m.voidAll()
	tick := time.NewTicker(returnPoll)
	defer tick.Stop()
	for !m.allReturned() {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// voidAll stops using borrowed quota until the owners know what this node has in flight.
func (m *Manager) voidAll() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, shard := range m.shards {
		if shard.owner != nil {
			shard.voidQuota()
			shard.owner.wake()
		}
	}
}

func (m *Manager) allReturned() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := m.opt.Now()
	m.refreshOwners(now)
	return !slices.ContainsFunc(m.shards, func(s *ownerShard) bool { return !m.owns(s, now) && !s.synced })
}
