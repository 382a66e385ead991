package reconcile

import (
	"errors"
	"fmt"
	"slices"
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
			return errors.New("the metadata group has no leader yet")
		}
		if old := s.connectedOldMembers(); len(old) > 0 {
			return s.checkNeighbour(old[0])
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
// this node is cut off. It asks the other nodes only while something is wrong.
func (s *Status) watchLeaders() {
	var before error
	for {
		select {
		case <-cluster.AlignedTick(watchEvery):
		case <-s.ctx.Done():
			return
		}
		var lost []cluster.GroupID
		var now error
		if s.suspectsLoss() {
			nodes, placed := s.ClusterStatus(s.ctx)
			for _, l := range placement.FindLost(nodes, placed) {
				lost = append(lost, cluster.GroupID(l.Group))
			}
			now = s.findCut(nodes, placed)
		}
		s.Partitions.SetLost(lost)
		if now != nil && before != nil { // the nodes notice a dead one at different times
			s.cutOff.Store(&now)
		} else {
			s.cutOff.Store(nil)
		}
		before = now
	}
}

// suspectsLoss reports whether a node is not connected, or a partition that should be on this node has no leader here.
func (s *Status) suspectsLoss() bool {
	for _, other := range s.Node.Peers() {
		if !other.Connected {
			return true
		}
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

// FullyReplicated returns nil once this node is ready and all replicas that it should have at its start are complete.
// After the loss of a disk, for example, they are copied first, and the loss of another disk in the meantime could lose
// data. It stays nil from then on: replicas that move here later keep their old copies until they are complete.
func (s *Status) FullyReplicated() error {
	if err := s.Ready(); err != nil || s.fullyReplicated.Load() {
		return err
	}
	if s.replaces(s.Metadata.Raft()) {
		return errors.New("the metadata group is still being copied to this node")
	}
	complete := true
	for _, p := range s.Partitions.Started() {
		if slices.Contains(p.Placement().Replicas, s.Self.ID) && (!p.IsLocal() || s.replaces(p.Raft())) {
			if complete = false; !p.IsLost() { // nothing can be copied of a lost one
				return fmt.Errorf("partition %d is still being copied to this node", p.ID)
			}
		}
	}
	if complete {
		s.fullyReplicated.Store(true)
	}
	return nil
}

// replaces reports whether a group still has a server of this node's previous disk as a member.
func (s *Status) replaces(g *cluster.Group) bool {
	return slices.ContainsFunc(g.Members(), func(m cluster.Member) bool { return m.Node == s.Self.ID && m.Server != g.ServerID() })
}
