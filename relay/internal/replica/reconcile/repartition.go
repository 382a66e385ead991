package reconcile

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/replica/placement"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// The number of partitions changes by starting a new partition set. Each step is derived from the placement and the
// state of the partitions, so any leader may take it, and more than once. The partitions of the next set are placed
// (placeNextSet) and elect leaders. They become active when the partitions of the current set are closed
// (activateNextSet).

const (
	// partitionsPerNode is how many partitions a node gets when there are too few. There are too few if ten nodes would
	// have fewer than minPerTenNodes.
	partitionsPerNode = 2
	minPerTenNodes    = 13
	// maxPartitions limits the partitions of a set. maxAllPartitions limits those of all sets, because calls between
	// nodes identify a partition by one byte.
	maxPartitions    = 64
	maxAllPartitions = 256
)

// closeIfOld closes a partition of an old set. It is still open only if it lost its majority and was created again.
func (r *Reconciler) closeIfOld(ctx context.Context, p *partition.Partition) error {
	if !p.Leads() || p.IsClosed() || p.Set >= r.Metadata.Members.Placement().PartitionSet {
		return nil
	}
	_, err := p.Propose(ctx, (&partitionstate.ClosePartition{Stamp: r.stamp()}).Encode())
	return err
}

// Repartition starts a new set of n partitions and returns once it accepts all events. A repeated call waits for the
// same set.
func (c *Cluster) Repartition(ctx context.Context, n int) error {
	if n < 1 || n > maxPartitions {
		return relay.Invalid("partitions", "must be a whole number from 1 to 64")
	}
	nodes, placed := c.ClusterStatus(ctx)
	if placed == nil || len(c.Partitions.All()) == 0 {
		return peer.ErrNoLeader
	}
	started := placed.StartedCount()
	switch next := len(placed.Partitions) - started; {
	case next == 0 && started-placed.ClosedCount() == n:
		return nil
	case next == 0:
		if err := c.placeNextSet(ctx, nodes, placed, n); err != nil {
			return err
		}
	case next != n:
		return &relay.Error{
			Code:    relay.CodeConflict,
			Message: "the number of partitions is already being changed; wait until GET /api/cluster shows no partition with the state coming",
		}
	}
	ctx, cancel := context.WithTimeout(ctx, partition.TransferTimeout)
	defer cancel()
	for c.Metadata.Members.Placement().PartitionSet == placed.PartitionSet {
		select {
		case <-time.After(reconcileEvery / 4):
		case <-ctx.Done():
			return &relay.Error{
				Code:       relay.CodeUnavailable,
				Message:    "the new partitions are not ready yet; they open once each has a leader",
				RetryAfter: 5,
			}
		}
	}
	return nil
}

// placeNextSet places the partitions of the next set. It refuses if fewer nodes are ready than should hold each
// partition, because the loss of one more node could then make partitions unavailable.
func (c *Cluster) placeNextSet(ctx context.Context, nodes []relay.NodeStatus, placed *relay.Placement, n int) error {
	remaining, ready := 0, 0
	for _, node := range c.placementNodes(nodes) {
		if !node.Leaving {
			remaining++
			if node.Healthy {
				ready++
			}
		}
	}
	if ready < min(remaining, placed.WantedReplicas()) {
		return &relay.Error{
			Code: relay.CodeConflict,
			Message: fmt.Sprintf("only %d of %d nodes are ready, but each event needs %d replicas; "+
				"wait for the other nodes, or remove them", ready, remaining, min(remaining, placed.WantedReplicas())),
		}
	}
	if len(placed.Partitions)+n > maxAllPartitions {
		return &relay.Error{
			Code:    relay.CodeConflict,
			Message: "too many old partitions still hold events; wait until these are past their retention",
		}
	}
	return c.updatePlacement(ctx, placed, func(p *relay.Placement) error {
		last := p.Partitions[len(p.Partitions)-1].Group
		spread := placement.PlaceNew(c.placementNodes(nodes), p.WantedReplicas(), n)
		if spread == nil {
			return peer.ErrNoLeader
		}
		for i, replicas := range spread {
			voters, ok := c.servers(c.Metadata.Raft().Members(), replicas)
			if !ok {
				return peer.ErrNoLeader
			}
			p.Partitions = append(p.Partitions, relay.PartitionPlacement{
				Group:    last + 1 + uint32(i),
				Replicas: replicas,
				Epoch:    p.PartitionSet + 1,
				Voters:   voters,
			})
		}
		p.NodesAtPlacement = len(nodes)
		return nil
	})
}

// nextSetReady reports whether there is a next set that can become active: all partitions have a leader, and every node
// that accepts events has opened its replicas of the new ones.
func nextSetReady(nodes []relay.NodeStatus, placed *relay.Placement) bool {
	next := placed.Partitions[placed.StartedCount():]
	for _, p := range placed.Partitions {
		if !anyGroup(nodes, p.Group, func(g *relay.GroupStatus) bool { return g.Leader }) {
			return false
		}
	}
	return len(next) > 0 && !slices.ContainsFunc(nodes, func(n relay.NodeStatus) bool {
		return n.Ready && slices.ContainsFunc(next, func(p relay.PartitionPlacement) bool {
			return slices.Contains(p.Replicas, n.Node.ID) && !slices.ContainsFunc(n.Groups, func(g relay.GroupStatus) bool { return g.Group == p.Group })
		})
	})
}

// activateNextSet closes the partitions of the current set, then makes the next set active in the placement.
func (r *Reconciler) activateNextSet(ctx context.Context, placed *relay.Placement) error {
	active := r.Partitions.InSet(placed.PartitionSet)
	if active == nil {
		return peer.ErrNoLeader // they are about to be opened on this node
	}
	errs := make([]error, len(active))
	var closing sync.WaitGroup
	for i, p := range active {
		closing.Go(func() {
			_, errs[i] = p.ProposeAtLeader(ctx, (&partitionstate.ClosePartition{Stamp: r.Clock.Now().UnixMilli()}).Encode())
		})
	}
	closing.Wait()
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	if err := r.updatePlacement(ctx, placed, func(p *relay.Placement) error { p.PartitionSet++; return nil }); err != nil {
		return err
	}
	r.Logger.Info("new partition set is active", "partition_set", placed.PartitionSet+1, "partitions", len(placed.Partitions)-placed.StartedCount())
	return nil
}

// needsMorePartitions reports whether nodes that joined since the last set was placed need a new one. They do if there
// are too few partitions for each, or if a node still waits for the data of the first partition that it will lead. If
// no node has joined, an operator may have chosen the number.
func (r *Reconciler) needsMorePartitions(nodes []relay.NodeStatus, placed *relay.Placement) bool {
	n, nextIsPlaced := len(nodes), len(placed.Partitions) > placed.StartedCount()
	enough := hasEnoughPartitions(nodes, placed) && !waitsForShare(nodes, placed)
	if r.AutoRepartitionAfter == 0 || !haveJoined(nodes, placed) || nextIsPlaced || enough {
		r.shortage.nodes = 0
		return false
	}
	if r.shortage.nodes != n { // more nodes may be joining
		r.shortage.nodes, r.shortage.since = n, time.Now()
	}
	if time.Since(r.shortage.since) < r.AutoRepartitionAfter || r.Metadata.CheckLease() != nil {
		return false
	}
	r.shortage.nodes = 0
	return true
}

// haveJoined reports whether there are more nodes than the partitions were placed for, and all of them are ready.
func haveJoined(nodes []relay.NodeStatus, placed *relay.Placement) bool {
	return len(nodes) > max(placed.NodesAtPlacement, 1) &&
		!slices.ContainsFunc(nodes, func(n relay.NodeStatus) bool { return !n.Ready || n.Node.Leaving })
}

func hasEnoughPartitions(nodes []relay.NodeStatus, placed *relay.Placement) bool {
	active := placed.StartedCount() - placed.ClosedCount()
	return active*10 >= len(nodes)*minPerTenNodes || active >= maxPartitions
}

// waitsForShare reports whether partitions are moving while some node leads no active one.
func waitsForShare(nodes []relay.NodeStatus, placed *relay.Placement) bool {
	moving := slices.ContainsFunc(placed.Partitions, func(p relay.PartitionPlacement) bool {
		return !membersMatch(nodes, &p, placed.Version)
	})
	first := placed.Partitions[placed.ClosedCount()].Group
	return moving && slices.ContainsFunc(nodes, func(n relay.NodeStatus) bool {
		return !isAvoided(&n) &&
			!slices.ContainsFunc(n.Groups, func(g relay.GroupStatus) bool { return g.Group >= first && g.Leader })
	})
}

// dropDrained removes the oldest partition set from the placement when it has no data left. No job may be running,
// because it could still have a part there.
func (r *Reconciler) dropDrained(ctx context.Context, nodes []relay.NodeStatus, placed *relay.Placement) error {
	n := countDrained(nodes, placed)
	if n == 0 {
		return nil
	}
	if open, _, err := metastate.UnfinishedJobs(r.Metadata.View()); err != nil || len(open) > 0 {
		return err
	}
	return r.updatePlacement(ctx, placed, func(p *relay.Placement) error {
		p.Partitions, p.DroppedCount = p.Partitions[n:], p.DroppedCount+n
		return nil
	})
}

// countDrained returns the number of partitions of the oldest set if all of them are drained, otherwise 0.
func countDrained(nodes []relay.NodeStatus, placed *relay.Placement) int {
	first := partitionSets(placed)[0]
	if first[0].Epoch == placed.PartitionSet {
		return 0
	}
	for _, p := range first {
		if !anyGroup(nodes, p.Group, func(g *relay.GroupStatus) bool { return g.Drained }) {
			return 0
		}
	}
	return len(first)
}
