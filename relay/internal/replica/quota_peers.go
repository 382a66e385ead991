package replica

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
)

// QuotaPeers connects the quota managers of all nodes, which share the limits of webhooks. It implements quota.Peers.
type QuotaPeers struct {
	ctx        context.Context
	peers      *peer.Transport
	partitions *partition.Partitions
	meta       *metadata.Group
}

// quotaTimeout limits a quota request, because the response is not worth waiting longer.
const quotaTimeout = 500 * time.Millisecond

// serve passes quota requests from other nodes to this node's quota manager.
func (q *QuotaPeers) serve(own Quotas) {
	q.peers.Handle(peer.MethodQuota, func(_ context.Context, from string, request []byte) ([]byte, error) {
		return own.HandleRequest(from, request)
	})
}

// SendQuotaRequest sends a quota request to another node and returns its response.
func (q *QuotaPeers) SendQuotaRequest(node string, request []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(q.ctx, quotaTimeout)
	defer cancel()
	return q.peers.Call(ctx, node, peer.MethodQuota, request)
}

// OwnerPartitions returns the partitions whose leaders own the quotas of webhooks: n partitions starting at index
// first. n is 0 until they are open.
func (q *QuotaPeers) OwnerPartitions() (first, n int) {
	active := q.partitions.Active()
	if len(active) == 0 {
		return 0, 0
	}
	return active[0].Index, len(active)
}

// LeaderTerm returns the current term of a partition, and whether this node leads in it with a valid leader lease.
func (q *QuotaPeers) LeaderTerm(index int) (term uint64, leads bool) {
	p := q.partitions.At(index)
	if p == nil || p.Raft() == nil || p.IsClosed() {
		return 0, false // a closed partition is about to lose its quotas to the next set
	}
	g := p.Raft()
	term = g.Term()
	return term, g.LeaseValid() && g.Term() == term
}

// Leader returns the leader of a partition as far as this node knows, or "".
func (q *QuotaPeers) Leader(index int) string {
	p := q.partitions.At(index)
	if p == nil {
		return ""
	}
	node, _ := p.Leader()
	return node
}

// OtherNodes returns all members except this node.
func (q *QuotaPeers) OtherNodes() []string { return q.meta.OtherNodes() }

// MayFail returns how many nodes may die at once without stopping a partition.
func (q *QuotaPeers) MayFail() int {
	if placed := q.meta.Members.Placement(); placed != nil {
		return placed.WantedReplicas() / 2
	}
	return 1
}

// ZoneSizes returns the number of members in each zone. Members without a zone count as one zone.
func (q *QuotaPeers) ZoneSizes() []int {
	sizes := map[string]int{}
	for _, n := range q.meta.Members.All() {
		sizes[n.Zone]++
	}
	return slices.Collect(maps.Values(sizes))
}

// Self returns the id of this node.
func (q *QuotaPeers) Self() string { return q.peers.Self() }
