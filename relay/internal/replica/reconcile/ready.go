package reconcile

import (
	"errors"
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/cluster"
)

// Ready returns the reason why this node cannot take traffic yet, or nil.
func (s *Status) Ready() error {
	if s.stopping.Load() {
		return errors.New("this node is shutting down")
	}
	if _, ok := s.Metadata.Raft().Leader(); !ok {
		return errors.New("the metadata group has no leader yet")
	}
	if s.Metadata.CheckLease() != nil || s.Partitions.All() == nil {
		return errors.New("this node is still catching up with the metadata group")
	}
	for _, p := range s.Partitions.Started() {
		if !p.IsLocal() {
			continue // other nodes answer for it
		}
		if leader, ok := p.Raft().Leader(); !ok || leader == s.Self.ID && !p.Leads() {
			return fmt.Errorf("partition %d has no leader yet", p.ID)
		}
	}
	if n := s.Metadata.Loader.CountMissing(); n > 0 {
		return fmt.Errorf("%d plugins are still being compiled", n)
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
	for _, p := range s.Partitions.Started() {
		if slices.Contains(p.Placement().Replicas, s.Self.ID) && (!p.IsLocal() || s.replaces(p.Raft())) {
			return fmt.Errorf("partition %d is still being copied to this node", p.ID)
		}
	}
	s.fullyReplicated.Store(true)
	return nil
}

// replaces reports whether a group still has a server of this node's previous disk as a member.
func (s *Status) replaces(g *cluster.Group) bool {
	return slices.ContainsFunc(g.Members(), func(m cluster.Member) bool { return m.Node == s.Self.ID && m.Server != g.ServerID() })
}
