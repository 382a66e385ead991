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
	// maxPartitions limits the partitions of a set. maxAllPartitions limits those of all sets, because calls between
	// nodes identify a partition by one byte.
	maxPartitions    = 64
	maxAllPartitions = 256
)

// closeIfOld closes a partition of an old set. It is still open only if it lost its majority and was created again.
func (r *Reconciler) closeIfOld(p *partition.Partition) {
	if !p.Leads() || p.IsClosed() || p.Set >= r.Metadata.Members.Placement().PartitionSet {
		return
	}

	r.attempt("close a partition", func(ctx context.Context) error {
		_, err := p.Propose(ctx, (&partitionstate.ClosePartition{Stamp: r.stamp()}).Encode())
		return err
	})
}

// Repartition sets the number of open partitions, and returns once that many accept all events. A repeated call waits
// for the same set.
func (c *Cluster) Repartition(ctx context.Context, n int) error {
	if n < 1 || n > maxPartitions {
		return relay.Invalid("partitions", "must be a whole number from 1 to 64")
	}

	var set uint32
	err := c.repeatOnConflict(ctx, func() (err error) {
		set, err = c.choosePartitions(ctx, n)
		return err
	})
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, partition.TransferTimeout)
	defer cancel()
	for c.Metadata.Members.Placement().PartitionSet < set {
		select {
		case <-time.After(reconcileEvery / 4):
		case <-ctx.Done():
			return relay.TryAgain(5, "the new partitions are not ready yet; they open once each has a leader")
		}
	}
	return nil
}

// choosePartitions records an operator's number of partitions. It returns the set that has them, and places it if
// necessary.
func (c *Cluster) choosePartitions(ctx context.Context, n int) (set uint32, err error) {
	nodes, placed := c.ClusterStatus(ctx)
	candidates := c.placementNodes(nodes)

	err = c.updatePlacement(ctx, placed, func(p *relay.Placement) error {
		p.ChosenPartitions = n
		p.NodesAtPlacement, _ = countStaying(candidates)
		set = p.PartitionSet + 1

		switch next := len(p.Partitions) - p.StartedCount(); {
		case next == 0 && len(p.Open()) == n:
			set = p.PartitionSet
		case next == 0:
			return c.placeNextSet(p, candidates, n)
		case next != n:
			return relay.Conflict("the number of partitions is already being changed; " +
				"wait until GET /api/cluster shows no partition with the state coming")
		}
		return nil
	})
	return set, err
}

// countStaying returns how many nodes are not leaving, and how many of these are ready.
func countStaying(candidates []placement.Node) (staying, ready int) {
	for _, n := range candidates {
		if !n.Leaving {
			staying++
			if n.Healthy {
				ready++
			}
		}
	}
	return staying, ready
}

// checkNextSet returns an error if a set of n partitions can't be placed. With fewer ready nodes than replicas, the
// loss of one more node could make partitions unavailable.
func checkNextSet(placed *relay.Placement, candidates []placement.Node, n int) error {
	staying, ready := countStaying(candidates)
	if replicas := min(staying, placed.WantedReplicas()); ready < replicas {
		return relay.Conflict(fmt.Sprintf("only %d of %d nodes are ready, but each event needs %d replicas; "+
			"wait for the other nodes, or remove them", ready, staying, replicas))
	}
	if len(placed.Partitions)+n > maxAllPartitions {
		return relay.Conflict("too many old partitions still hold events; wait until these are past their retention")
	}
	return nil
}

// placeNextSet adds a set of n partitions to a placement.
func (c *Cluster) placeNextSet(p *relay.Placement, candidates []placement.Node, n int) error {
	if err := checkNextSet(p, candidates, n); err != nil {
		return err
	}
	spread := placement.PlaceNew(candidates, p.WantedReplicas(), n)
	if spread == nil {
		return peer.ErrNoLeader
	}

	last := p.Partitions[len(p.Partitions)-1].Group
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
	p.NodesAtPlacement, _ = countStaying(candidates)
	return nil
}

// allLed reports whether every partition has a leader.
func allLed(nodes []relay.NodeStatus, placed *relay.Placement) bool {
	return !slices.ContainsFunc(placed.Partitions, func(p relay.PartitionPlacement) bool {
		return !anyGroup(nodes, p.Group, func(g *relay.GroupStatus) bool { return g.Leader })
	})
}

// nextSetReady reports whether there is a next set that can become active: all partitions have a leader, and every node
// that accepts events has opened its replicas of the new ones.
func nextSetReady(nodes []relay.NodeStatus, placed *relay.Placement) bool {
	next := placed.Partitions[placed.StartedCount():]
	return len(next) > 0 && allLed(nodes, placed) && !slices.ContainsFunc(nodes, func(n relay.NodeStatus) bool {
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
