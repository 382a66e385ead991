package reconcile

import (
	"context"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/placement"
)

// A repair changes the placement twice. The first change stops all replicas of the lost partitions, so that none of
// them grows any more. The second makes the most advanced one the source of a new generation, and the only replica.
// The nodes follow in partition.Partitions.Sync, and the planner adds replicas as usual.

// clearWait is how long a repair waits for nodes that are starting, or whose connections are about to time out.
const clearWait = 15 * time.Second

// FindLost returns the partitions that have lost their majority.
func (c *Cluster) FindLost(ctx context.Context) ([]placement.Lost, error) {
	nodes, placed, err := c.clearStatus(ctx)
	return placement.FindLost(nodes, placed), err
}

// Repair rebuilds each partition that has lost its majority from its most advanced replica, and returns these
// partitions. It returns before they have all their replicas again. It can be repeated.
func (c *Cluster) Repair(ctx context.Context) (lost []placement.Lost, err error) {
	if err := c.repeatOnConflict(ctx, func() error {
		nodes, placed, err := c.clearStatus(ctx)
		if lost = placement.FindLost(nodes, placed); len(lost) == 0 {
			return err
		}
		return c.updatePlacement(ctx, placed, func(p *relay.Placement) error {
			for _, l := range lost {
				placeOf(p, l.Group).StopReplicas()
			}
			return nil
		})
	}); err != nil || len(lost) == 0 {
		return nil, err
	}
	err = c.repeatOnConflict(ctx, func() error {
		nodes, placed, err := c.clearStatus(ctx)
		if err != nil || !awaitsSources(placed) { // the metadata leader may have been faster
			return err
		}
		rebuilt, err := c.chooseSources(ctx, nodes, placed)
		if err == nil {
			lost = rebuilt
		}
		return err
	})
	return lost, err
}

// clearStatus returns the status of the cluster as soon as every node that runs tells which replicas it has.
func (c *Cluster) clearStatus(ctx context.Context) ([]relay.NodeStatus, *relay.Placement, error) {
	if err := c.Metadata.CheckLease(); err != nil {
		return nil, nil, err
	}
	for deadline := time.Now().Add(clearWait); ; {
		nodes, placed := c.ClusterStatus(ctx)
		unclear := placement.Unclear(nodes)
		if unclear == "" {
			return nodes, placed, nil
		}
		select {
		case <-time.After(reconcileEvery):
			if time.Now().Before(deadline) {
				continue
			}
		case <-ctx.Done():
		case <-c.ctx.Done():
		}
		return nil, nil, relay.TryAgain(5,
			"node "+unclear+" runs, but doesn't tell which replicas it has; wait until it is ready, or stop it")
	}
}

// chooseSources ends the repair of all partitions whose replicas are stopped, and returns them. A partition without any
// replica starts empty on this node.
func (c *Cluster) chooseSources(ctx context.Context, nodes []relay.NodeStatus, placed *relay.Placement) ([]placement.Lost, error) {
	lost := slices.DeleteFunc(placement.FindLost(nodes, placed), func(l placement.Lost) bool {
		return !placeOf(placed, l.Group).AwaitsSource()
	})
	if err := c.updatePlacement(ctx, placed, func(p *relay.Placement) error {
		for _, l := range lost {
			place, source := placeOf(p, l.Group), &c.Self
			if l.Survivor != nil {
				source = l.Survivor
			}
			place.Generation = max(place.Generation, cluster.GenerationOf(l.Log.Term)+1)
			place.Source, place.Replicas, place.Voters = source.RaftServerID, []string{source.ID}, nil
		}
		return nil
	}); err != nil {
		return nil, err
	}
	for _, l := range lost {
		if l.Survivor == nil {
			c.Logger.Error("a partition starts empty, because no replica has survived", "partition", l.Group, "missing", l.Missing)
		} else {
			c.Logger.Warn("repaired a partition", "partition", l.Group, "from", l.Survivor.ID, "missing", l.Missing)
		}
	}
	return lost, nil
}

// finishRepair chooses the sources of stopped partitions once all their nodes are back, with their old disks or with
// empty ones. No better replica can appear then. This ends a recovery, or a repair that was interrupted.
func (r *Reconciler) finishRepair(ctx context.Context, nodes []relay.NodeStatus, placed *relay.Placement) error {
	for _, p := range placed.Partitions {
		if p.AwaitsSource() && slices.ContainsFunc(p.Replicas, func(id string) bool {
			return !slices.ContainsFunc(nodes, func(n relay.NodeStatus) bool { return n.Node.ID == id && n.Reachable })
		}) {
			return nil
		}
	}
	if placement.Unclear(nodes) != "" {
		return nil
	}
	_, err := r.chooseSources(ctx, nodes, placed)
	return err
}

func awaitsSources(placed *relay.Placement) bool {
	return slices.ContainsFunc(placed.Partitions, func(p relay.PartitionPlacement) bool { return p.AwaitsSource() })
}

// placeOf returns the placement of a partition, or nil if there is no such partition.
func placeOf(placed *relay.Placement, group uint32) *relay.PartitionPlacement {
	if i := slices.IndexFunc(placed.Partitions, func(p relay.PartitionPlacement) bool { return p.Group == group }); i >= 0 {
		return &placed.Partitions[i]
	}
	return nil
}
