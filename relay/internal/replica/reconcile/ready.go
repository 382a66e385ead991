package reconcile

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/replica/placement"
)

// Ready returns the reason why this node cannot accept what other nodes can, or nil. After a start it waits for the
// leaders of its partitions. Later elections and lost partitions affect all nodes alike, so they don't count.
func (s *Status) Ready() error {
	if s.stopping.Load() {
		return errors.New("this node is shutting down")
	}
	if err := s.Metadata.Refusal(); err != nil {
		return err
	}
	if s.Metadata.CheckLease() != nil || s.Partitions.All() == nil {
		if s.Metadata.Raft().Abstains() {
			return errors.New("this node has lost writes, and waits for all other nodes")
		}
		if _, ok := s.Metadata.Raft().Leader(); !ok {
			if ids := s.unreachablePeers(); len(ids) > 0 {
				return fmt.Errorf("this node can't reach %s, and knows no metadata leader: %s",
					strings.Join(ids, ", "), cmp.Or(s.Node.Peers()[ids[0]].Error, "it is still connecting"))
			}
			return errors.New("the metadata group has no leader yet")
		}
		return errors.New("this node is still catching up with the metadata group")
	}
	if !s.foundLeaders.Load() {
		for _, p := range s.Partitions.Started() {
			if s.lacksLeader(p) && !p.IsLost() {
				return fmt.Errorf("partition %d has no leader yet", p.ID)
			}
		}
		s.foundLeaders.Store(true)
	}
	if err := s.cutOff.Load(); err != nil {
		return *err
	}
	return nil
}

// lacksLeader reports whether a partition has a local replica that knows no leader.
func (s *Status) lacksLeader(p *partition.Partition) bool {
	if !p.IsLocal() {
		return false
	}
	leader, ok := p.Raft().Leader()
	return !ok || leader == s.Self.ID && !p.Leads()
}

// watchEvery is the interval of watchLeaders.
const watchEvery = time.Second

// watchLeaders finds out why partitions have no leader that this node can reach: they are lost for all nodes, or only
// this node is cut off. It also finds out whether this node is needed although it is behind. It asks the other nodes
// only while something is wrong. The nodes notice a change at different times, so each result must be found twice.
func (s *Status) watchLeaders() {
	var wasCut, wasNeeded bool
	for cluster.WaitAlignedTick(s.ctx, watchEvery) {
		var lost []cluster.GroupID
		var cut error
		needed := false
		if isBehind := len(s.groupsBehind()) > 0; isBehind || s.suspectsLoss() {
			nodes, placed := s.ClusterStatus(s.ctx)
			for _, l := range placement.FindLost(nodes, placed) {
				lost = append(lost, cluster.GroupID(l.Group))
			}
			cut = s.findCut(nodes, placed)
			needed = isBehind && noOtherIsReady(nodes, s.Self.ID)
		}

		s.Partitions.SetLost(lost)
		s.lastResort.Store(needed && wasNeeded)
		if cut != nil && wasCut {
			s.cutOff.Store(&cut)
		} else {
			s.cutOff.Store(nil)
		}
		wasCut = cut != nil
		wasNeeded = needed
	}
}

// unreachablePeers returns the sorted ids of the nodes to which this one has no connection.
func (s *Status) unreachablePeers() (ids []string) {
	for id, other := range s.Node.Peers() {
		if !other.Connected {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// suspectsLoss reports whether a node is not connected, or a partition that should be on this node has no leader here.
func (s *Status) suspectsLoss() bool {
	if len(s.unreachablePeers()) > 0 {
		return true
	}
	return slices.ContainsFunc(s.Partitions.Started(), func(p *partition.Partition) bool {
		return s.lacksLeader(p) || !p.IsLocal() && slices.Contains(p.Placement().Replicas, s.Self.ID)
	})
}

// findCut returns an error if a partition may be led by a node that others can reach and this one can't.
func (s *Status) findCut(nodes []relay.NodeStatus, placed *relay.Placement) error {
	peers := s.Node.Peers()
	for _, p := range placed.Partitions {
		if anyGroup(nodes, p.Group, func(g *relay.GroupStatus) bool { return g.Leader }) {
			continue
		}
		for _, id := range p.Replicas {
			if other, member := peers[id]; member && !other.Connected && placement.Reached(nodes, id) {
				return fmt.Errorf("partition %d is on %s, which other nodes can reach and this one can't", p.Group, id)
			}
		}
	}
	return nil
}

// FullyReplicated returns nil if this node is ready and another node may stop, because none of this node's replicas is
// incomplete or behind. A node that is behind passes too if no other is ready, so that a load balancer has one left.
// After a start, the plugins of inbound endpoints must be loaded too, because senders wait only a few seconds.
func (s *Status) FullyReplicated() error {
	if err := s.Ready(); err != nil {
		return err
	}
	if behind := s.groupsBehind(); len(behind) > 0 && !s.lastResort.Load() {
		if behind[0] == uint32(s.Metadata.Raft().ID()) {
			return errors.New("the metadata group is still being copied to this node")
		}
		return fmt.Errorf("this node is still catching up with partition %d", behind[0])
	}
	return s.Metadata.Loader.CheckInbound()
}

// groupsBehind returns the groups in which this node can't stand in for another one. After the loss of a disk, the
// replicas are copied first. A replica that moves here later doesn't count, because nothing relies on it yet.
// Lost partitions don't count either, because they have no leader to copy from.
func (s *Status) groupsBehind() (groups []uint32) {
	wasComplete := s.wasComplete.Load()
	complete := !wasComplete && s.Ready() == nil // before that, the list of partitions may be outdated
	if !wasComplete && s.replaces(s.Metadata.Raft()) {
		complete = false
		groups = append(groups, uint32(s.Metadata.Raft().ID()))
	}

	for _, p := range s.Partitions.Started() {
		if !slices.Contains(p.Placement().Replicas, s.Self.ID) {
			continue
		}

		awaitsCopy := !wasComplete && (!p.IsLocal() || s.replaces(p.Raft()))
		complete = complete && !awaitsCopy
		if (awaitsCopy || p.IsLocal() && p.IsBehind()) && !p.IsLost() {
			groups = append(groups, uint32(p.ID))
		}
	}

	if complete {
		s.wasComplete.Store(true)
	}
	return groups
}

// noOtherIsReady reports whether most nodes answer, and each of the others is down, not ready, or behind.
func noOtherIsReady(nodes []relay.NodeStatus, self string) bool {
	answers := 0
	for _, n := range nodes {
		if n.Reachable {
			answers++
		}

		isReady := n.Ready && len(n.Behind) == 0
		mayBeReady := !n.Reachable && placement.Reached(nodes, n.Node.ID)
		if n.Node.ID != self && (isReady || mayBeReady) {
			return false
		}
	}
	return answers > len(nodes)/2
}

// replaces reports whether a group still has a server of this node's previous disk as a member.
func (s *Status) replaces(g *cluster.Group) bool {
	return slices.ContainsFunc(g.Members(), func(m cluster.Member) bool { return m.Node == s.Self.ID && m.Server != g.ServerID() })
}
