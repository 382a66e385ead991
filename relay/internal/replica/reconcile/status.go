package reconcile

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/clock"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// statusTimeout is how long to wait for the status of a node.
const statusTimeout = time.Second

// Status reports the state of this node and asks the others for theirs.
type Status struct {
	*host
	stopping     atomic.Bool
	foundLeaders atomic.Bool           // set once by Ready
	wasComplete  atomic.Bool           // set once by groupsBehind
	lastResort   atomic.Bool           // written by watchLeaders: this node is behind, but no other one is ready
	cutOff       atomic.Pointer[error] // written by watchLeaders; nil: this node reaches what the others reach
	// timeAhead: the time of a partition is ahead of this machine's clock, which may be the wrong one of the two.
	timeAhead atomic.Bool
	offsets   clockOffsets // of all nodes, while this node leads the metadata group
	// Certificates describes the certificates of this node. Set it before Start. It is nil if there are none.
	Certificates func() relay.Certificates
	// WithoutJoin means that this node was started without --join. Set it before Start.
	WithoutJoin bool
	// Settings returns the settings that must be the same on all nodes. Set it before Start, or leave it nil.
	Settings func() map[string]string
	// Egress returns the problem of this node in reaching receivers, or nil. Set it before Start, or leave it nil.
	Egress func() *relay.NodeProblem
	// Usage is the latest measurement of this node. Package server stores it.
	Usage atomic.Pointer[relay.NodeUsage]

	diskProbation   probation
	egressProbation probation
	linkProbation   probation
	problemSources  []func() []relay.NodeProblem
}

// ClusterStatus returns the status of every node and the placement.
func (s *Status) ClusterStatus(ctx context.Context) ([]relay.NodeStatus, *relay.Placement) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	nodes := s.Metadata.Members.All()
	all := make([]relay.NodeStatus, len(nodes))
	var wg sync.WaitGroup
	peers := s.Node.Peers()
	for i, n := range nodes {
		all[i] = relay.NodeStatus{Node: *n, ConnectionError: peers[n.ID].Error, TooOld: peers[n.ID].TooOld}
		wg.Go(func() {
			asked := time.Now()
			if response := s.askStatus(ctx, n.ID); response != nil {
				all[i] = *response
				all[i].Node.Leaving = n.Leaving
				all[i].Node.Drained = n.Drained
				all[i].ClockOffset = clockOffset(response.Now, s.Clock.Now(), time.Since(asked))
			}
		})
	}
	wg.Wait()
	relativeToMedian(all)
	findBrokenLinks(all)
	setAside(all)
	return all, s.Metadata.Members.Placement()
}

// askStatus returns the status of a node, or nil if it does not answer.
func (s *Status) askStatus(ctx context.Context, node string) *relay.NodeStatus {
	if node == s.Self.ID {
		return s.status()
	}
	response, err := s.Metadata.Peers.Call(ctx, node, peer.MethodStatus, nil)
	if err != nil {
		return nil
	}
	theirs, err := peer.ReadJSON[relay.NodeStatus](response)
	if err != nil {
		return nil
	}
	theirs.Reachable = true
	return theirs
}

// status returns the status of this node.
func (s *Status) status() *relay.NodeStatus {
	free, err := s.Disk.Free()
	if err != nil {
		s.Logger.Warn("failed to measure free disk space", "error", err)
	}
	own := &relay.NodeStatus{
		Node:        s.Self,
		Reachable:   true,
		Ready:       s.Ready() == nil,
		FreeBytes:   free,
		LowDisk:     s.Disk.IsLow(),
		DiskFull:    s.Disk.IsFull(),
		NearLimit:   s.nearLimit(),
		Groups:      []relay.GroupStatus{statusOf(s.Metadata.Raft())},
		CatchingUp:  s.Metadata.CheckLease() != nil || s.Partitions.Complete() == nil,
		WithoutJoin: s.WithoutJoin,
		Refusals:    s.Refusals.Recent(),
		Syncs:       relay.SyncTimes(s.Node.SyncTimes()),
		Usage:       s.Usage.Load(),
	}
	for _, p := range s.Problems() {
		if p.Kind == relay.ProblemRefused {
			own.RefusedBy = append(own.RefusedBy, p)
		} else {
			own.Problems = append(own.Problems, p)
		}
	}

	// This call notes that the node is complete before replicas move here. None do before a status says that the node
	// is ready.
	own.Behind = s.groupsBehind()
	own.UnreachablePeers = s.unreachablePeers()

	peers := s.Node.Peers()
	for _, p := range s.Partitions.All() {
		led := s.isLed(p, peers)
		if !led {
			own.Leaderless = s.appendLog(own.Leaderless, p)
		}
		if !p.HasReplica() {
			continue
		}
		g := statusOf(p.Raft())
		g.Led = led
		g.PlacementVersion = s.memberVersion(p)
		g.Backlog, g.Load = p.Load()
		if g.Leader && g.Backlog > 0 {
			g.OldestPending, err = p.Counts.OldestPending(p.Raft().View())
			if err != nil {
				s.Logger.Warn("failed to find the oldest pending delivery", "partition", p.ID, "error", err)
			}
		}
		if g.Drained, err = s.isDrained(p); err != nil {
			s.Logger.Warn("failed to check whether a partition still holds data", "partition", p.ID, "error", err)
		}
		own.Groups = append(own.Groups, g)
	}
	if s.Certificates != nil {
		own.Certificates = s.Certificates()
	}
	if s.Settings != nil {
		own.Settings = s.Settings()
	}
	own.Now, own.Clock = s.Clock.Machine().UnixMilli(), s.clockState().String()
	return own
}

// nearLimitPercent is below the size at which retention deletes early, so that replicas can move away first.
const nearLimitPercent = 70

func (s *Status) nearLimit() bool {
	self := s.Metadata.Members.Node(s.Self.ID)
	return self != nil && self.Retention != nil && s.Node.Usage().Counted() > self.Retention.Bytes/100*nearLimitPercent
}

// isLed reports whether the local replica of a partition leads, or this node is connected to its leader.
func (s *Status) isLed(p *partition.Partition, peers map[string]cluster.Status) bool {
	if !p.HasReplica() {
		return false
	}
	leader, ok := p.Raft().Leader()
	return ok && p.Raft().HeardFromLeader() && (leader == s.Self.ID || peers[leader].Connected)
}

// appendLog appends how far the local replica of a partition reaches, if there is one.
func (s *Status) appendLog(logs []relay.ReplicaLog, p *partition.Partition) []relay.ReplicaLog {
	term, index, err := s.Node.LastEntry(p.ID)
	if err != nil {
		s.Logger.Error("failed to read the last entry of a partition", "partition", p.ID, "error", err)
	}
	if index == 0 {
		return logs
	}
	log := relay.ReplicaLog{Group: uint32(p.ID), Term: term, Index: index}
	if p.HasReplica() && cluster.GenerationOf(term) == p.Raft().Generation() {
		log.Abstains = p.Raft().Abstains()
		for _, m := range p.Raft().Members() {
			if m.Voter {
				log.Voters = append(log.Voters, m.Server)
			}
		}
	}
	return append(logs, log)
}

func statusOf(g *cluster.Group) relay.GroupStatus {
	s := relay.GroupStatus{
		Group:   uint32(g.ID()),
		Leader:  g.IsLeader(),
		Voter:   metadata.Votes(g),
		Term:    g.Term(),
		Applied: g.AppliedIndex(),
	}
	for _, m := range g.Members() {
		if m.Voter && s.Leader {
			s.Voters++
		}
	}
	if percent, arriving := g.SnapshotProgress(); arriving {
		s.SnapshotPercent = &percent
	}
	return s
}

// clockState returns the state of the clock. It is also unconfirmed if a partition's time is ahead of it.
func (s *Status) clockState() clock.State {
	if now := s.Clock.State(); now != clock.Alone && now != clock.Agreed || !s.timeAhead.Load() {
		return now
	}
	return clock.Unconfirmed
}

// isDrained reports whether a closed partition that this node leads has no data left.
func (s *Status) isDrained(p *partition.Partition) (bool, error) {
	if !p.IsClosed() || !p.Leads() {
		return false, nil
	}
	if p.Counts.HasUnsent() {
		return false, nil // if they have just expired, their deletion is not reported yet
	}

	since, ok := s.Partitions.KeptSince()
	if !ok {
		return false, nil
	}
	return partitionstate.IsDrained(p.Raft().View(), since)
}
