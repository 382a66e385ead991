package quota

import (
	"maps"
	"slices"
	"time"
)

// ownerShard has the limits of the webhooks whose quota is owned by the leader of one partition.
type ownerShard struct {
	partition int
	webhooks  []*Limits
	// These fields are used while this node is the owner. unsyncedNodes are the nodes that have not reported yet what
	// they hold.
	localTerm     uint64 // raft term; 0: another node is the owner
	ownedSince    time.Time
	otherNodes    int
	unsyncedNodes map[string]bool
	// These fields remain from this node's last leader term. idleNodes are the nodes that held nothing at its end.
	lastTerm  uint64
	idleNodes []string
	// These fields are used while another node is the owner. remoteTerm is the term that it reported, and synced is set
	// when it has the full state of this node. A new generation voids everything that was granted before.
	owner      *ownerConn
	remoteTerm uint64
	synced     bool
	generation uint64
	unsynced   []*Limits        // rest of a full sync that takes several requests; nil: it has not begun
	wantQuota  map[*Limits]bool // webhooks that wait for more quota
}

// shardOf returns the owner shard of a webhook, or nil if the owner partitions are not known yet.
func (m *Manager) shardOf(limits *Limits) *ownerShard {
	if limits.shard == nil && m.shards != nil {
		limits.shard = m.shards[int(limits.webhook)%len(m.shards)]
		limits.shardIndex = len(limits.shard.webhooks)
		limits.shard.webhooks = append(limits.shard.webhooks, limits)
		switch {
		case limits.shard.localTerm == 0:
			limits.borrowed = &borrowedQuota{}
		case limits.shard.otherNodes > 0:
			limits.skipOldPermits()
		}
	}
	return limits.shard
}

// refreshOwners updates which node owns which shard.
func (m *Manager) refreshOwners(now time.Time) {
	if first, n := m.opt.Peers.OwnerPartitions(); n > 0 && (len(m.shards) == 0 || m.shards[0].partition != first) {
		m.setOwnerPartitions(first, n)
	}
	if m.shards != nil {
		m.refreshLayout(now)
	}

	for _, shard := range m.shards {
		if m.owns(shard, now) {
			m.dropRemovedNodes(shard)
			continue
		}
		leader := m.opt.Peers.Leader(shard.partition)
		if leader == "" || leader == m.opt.Peers.Self() || shard.owner != nil && shard.owner.node == leader {
			continue
		}
		if shard.localTerm != 0 {
			shard.lastTerm, shard.idleNodes = shard.localTerm, shard.findIdleNodes(m.opt.Peers.OtherNodes(), now)
			shard.localTerm, shard.unsyncedNodes = 0, nil
			for _, limits := range shard.webhooks {
				limits.lent, limits.borrowed = nil, &borrowedQuota{}
			}
		}
		shard.owner, shard.remoteTerm, shard.synced = m.connTo(leader), 0, false
		shard.generation++
		shard.owner.wake()
	}
}

// dropRemovedNodes stops waiting for reports from nodes that have left the cluster.
func (m *Manager) dropRemovedNodes(shard *ownerShard) {
	if len(shard.unsyncedNodes) > 0 {
		others := m.opt.Peers.OtherNodes()
		shard.nodesSynced(func(node string) bool { return !slices.Contains(others, node) })
	}
}

// nodesSynced records that this node, the owner, knows what some nodes hold.
func (shard *ownerShard) nodesSynced(is func(node string) bool) {
	before := len(shard.unsyncedNodes)
	maps.DeleteFunc(shard.unsyncedNodes, func(node string, _ bool) bool { return is(node) })
	if len(shard.unsyncedNodes) < before {
		for _, limits := range shard.webhooks {
			limits.m.wakeWebhook(limits)
		}
	}
}

// findIdleNodes returns the nodes that hold nothing of the quota that this node owned until now. The next owner can't
// ask those that are down.
func (shard *ownerShard) findIdleNodes(others []string, now time.Time) []string {
	busy := map[string]bool{}
	maps.Copy(busy, shard.unsyncedNodes)
	for _, limits := range shard.webhooks {
		if limits.lent == nil {
			continue
		}
		for _, l := range limits.lent.loans {
			if l.slotsInUse(now, limits.config.Timeout()) > 0 {
				busy[l.borrower.node] = true
			}
		}
	}
	return slices.DeleteFunc(others, func(node string) bool { return busy[node] })
}

// setOwnerPartitions switches to the partitions of a new partition set. Their leaders receive what this node has in
// flight, as after a change of leaders.
func (m *Manager) setOwnerPartitions(first, n int) {
	generation := uint64(0)
	for _, shard := range m.shards {
		generation = max(generation, shard.generation+1) // quota granted before is void
		// Dropped limits with a pending report may still refer to this shard.
		shard.synced = false
	}
	m.shards = make([]*ownerShard, n)
	for i := range m.shards {
		m.shards[i] = &ownerShard{partition: first + i, generation: generation, wantQuota: map[*Limits]bool{}}
	}
	for _, webhook := range slices.Sorted(maps.Keys(m.webhooks)) {
		limits := m.webhooks[webhook]
		if limits.shard == nil {
			continue // shardOf assigns it later
		}
		limits.shard, limits.lent = m.shards[int(webhook)%n], nil
		limits.shardIndex = len(limits.shard.webhooks)
		limits.shard.webhooks = append(limits.shard.webhooks, limits)
		if limits.borrowed == nil {
			limits.borrowed = &borrowedQuota{}
		}
	}
}

// shardOfPartition returns the shard of a partition, or nil if the partition does not belong to the active partition
// set.
func (m *Manager) shardOfPartition(partition uint64) *ownerShard {
	if len(m.shards) == 0 || partition < uint64(m.shards[0].partition) ||
		partition-uint64(m.shards[0].partition) >= uint64(len(m.shards)) {
		return nil
	}
	return m.shards[partition-uint64(m.shards[0].partition)]
}

// owns reports whether this node owns a shard now. When a new leader term begins, the node starts with what it knew as
// a borrower.
func (m *Manager) owns(shard *ownerShard, now time.Time) bool {
	term, leads := m.opt.Peers.LeaderTerm(shard.partition)
	if !leads || term == shard.localTerm {
		return leads
	}
	others, idle := m.opt.Peers.OtherNodes(), []string(nil)
	if shard.localTerm != 0 && term == shard.localTerm+1 { // nobody else was the owner in between
		idle = shard.findIdleNodes(slices.Clone(others), now)
	}
	shard.localTerm, shard.ownedSince, shard.otherNodes, shard.owner, shard.synced = term, now, len(others), nil, false
	shard.generation++
	shard.unsyncedNodes, shard.wantQuota = map[string]bool{}, map[*Limits]bool{}
	for _, node := range others {
		if !slices.Contains(idle, node) {
			shard.unsyncedNodes[node] = true
		}
		conn := m.connTo(node)
		conn.requestContact = true
		conn.wake()
	}
	for _, limits := range shard.webhooks {
		if limits.borrowed != nil {
			limits.apply(&limits.borrowed.unreported, now)
		}
		limits.borrowed, limits.lent = nil, nil
		if shard.otherNodes > 0 {
			limits.skipOldPermits()
		}
		m.wakeWebhook(limits)
	}
	return true
}

func (m *Manager) connTo(node string) *ownerConn {
	conn := m.owners[node]
	if conn == nil {
		conn = &ownerConn{m: m, node: node, kick: make(chan struct{}, 1)}
		m.owners[node] = conn
	}
	return conn
}

// ownerPoll is how often a node checks who owns the quota.
const ownerPoll = 50 * time.Millisecond

// nextStart returns when the next attempt may start. ok is false if that is not known; then another event wakes the
// webhook.
func (m *Manager) nextStart(limits *Limits, now time.Time) (at time.Time, ok bool) {
	if m.opt.Peers == nil {
		return limits.nextStart(), limits.inFlight < limits.clusterSlots()
	}
	switch shard := m.shardOf(limits); {
	case shard == nil:
		return now.Add(ownerPoll), true
	case limits.borrowed != nil:
		return limits.nextBorrowedStart(now)
	case !m.owns(shard, now):
		return now.Add(ownerPoll), true
	case limits.inFlight >= limits.clusterSlots():
		return at, false // the end of an attempt wakes it
	case limits.inFlight >= limits.localSlots(now):
		if limits.lent != nil && now.Sub(limits.lent.plannedAt) >= planEvery {
			limits.planSlots(nil, now)
		}
		if limits.inFlight >= limits.localSlots(now) {
			return now.Add(planEvery), true
		}
	}
	return limits.nextOwnStart(now), true
}

// stillAllows reports whether a webhook may still start an attempt that Check has allowed.
func (m *Manager) stillAllows(limits *Limits, now time.Time) bool {
	shard := m.shardOf(limits)
	if shard != nil && limits.borrowed != nil {
		at, ok := limits.nextBorrowedStart(now)
		return ok && !now.Before(at)
	}
	return shard != nil && m.owns(shard, now) &&
		limits.inFlight < limits.localSlots(now) && !now.Before(limits.nextOwnStart(now))
}

// leaveShard removes dropped limits from their shard and returns the quota that was borrowed for them.
func (m *Manager) leaveShard(limits *Limits) {
	if shard := limits.shard; shard != nil {
		if limits.borrowed != nil && limits.borrowed.generation == shard.generation && shard.owner != nil {
			shard.owner.returned = append(shard.owner.returned, limits.webhook)
		}
		delete(shard.wantQuota, limits)
		last := shard.webhooks[len(shard.webhooks)-1]
		shard.webhooks[limits.shardIndex], last.shardIndex = last, limits.shardIndex
		shard.webhooks = shard.webhooks[:len(shard.webhooks)-1]
	}
}
