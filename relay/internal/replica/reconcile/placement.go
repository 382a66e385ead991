package reconcile

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/replica/placement"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// ensurePlacement returns the placement, and writes the first one if there is none.
func (r *Reconciler) ensurePlacement(ctx context.Context) (*relay.Placement, error) {
	if p := r.Metadata.Members.Placement(); p != nil {
		return p, nil
	}
	p := &relay.Placement{Partitions: make([]relay.PartitionPlacement, r.FirstPartitions)}
	var nodes []placement.Node
	for _, id := range metadata.NodesOf(r.Metadata.Raft()) {
		nodes = append(nodes, placement.Node{ID: id, Healthy: true})
	}
	for i := range p.Partitions {
		p.Partitions[i] = relay.PartitionPlacement{
			Group:    uint32(partition.FirstGroup) + uint32(i),
			Replicas: metadata.NodesOf(r.Metadata.Raft()),
		}
	}
	p.NodesAtPlacement = min(len(nodes), r.FirstPartitions) // founders don't count as nodes that joined
	spreadLeaders(p, nodes)
	result, err := r.Metadata.Propose(ctx, &metastate.PutPlacement{Placement: p})
	if err != nil {
		return nil, err
	}
	return result.Placement, nil
}

// spreadLeaders spreads the preferred leaders of each set evenly over the nodes.
func spreadLeaders(p *relay.Placement, nodes []placement.Node) {
	for _, set := range partitionSets(p) {
		for i, replicas := range placement.BalanceLeaders(nodes, replicaLists(set)) {
			set[i].Replicas = replicas
		}
	}
}

// partitionSets returns the partitions of each set. Sets are balanced separately, because closed ones have little to
// do.
func partitionSets(p *relay.Placement) (all [][]relay.PartitionPlacement) {
	for rest := p.Partitions; len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n].Epoch == rest[0].Epoch {
			n++
		}
		all, rest = append(all, rest[:n]), rest[n:]
	}
	return all
}

// replicaLists returns the nodes of each partition.
func replicaLists(partitions []relay.PartitionPlacement) [][]string {
	all := make([][]string, len(partitions))
	for i := range all {
		all[i] = partitions[i].Replicas
	}
	return all
}

// Transfer makes a node the preferred leader of a partition, and returns once it leads.
func (c *Cluster) Transfer(ctx context.Context, group uint32, to string) error {
	nodes, _ := c.ClusterStatus(ctx)
	if n := statusIn(nodes, to); isAvoided(n) {
		return setAsideError(n)
	}

	err := c.updatePlacement(ctx, c.Metadata.Members.Placement(), func(p *relay.Placement) error {
		place := placeOf(p, group)
		if place == nil {
			return relay.NotFound("no such partition; GET /api/cluster lists them")
		}
		replicas := place.Replicas
		if !slices.Contains(replicas, to) {
			return relay.Invalid("to", "must be a node that holds a replica of the partition; GET /api/cluster lists them")
		}
		if c.isAbroad(to) && slices.ContainsFunc(replicas, func(id string) bool { return !c.isAbroad(id) }) {
			return relay.Conflict(
				to + " is outside the leader zones; change them first with edgerelay cluster leader-zones")
		}

		rest := slices.DeleteFunc(slices.Clone(replicas), func(node string) bool { return node == to })
		place.Replicas = append([]string{to}, rest...)
		return nil
	})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, partition.TransferTimeout+2*balanceEvery)
	defer cancel()
	tick := time.NewTicker(balanceEvery / 10)
	defer tick.Stop()
	for {
		if s := c.askStatus(ctx, to); s != nil && slices.ContainsFunc(s.Groups, func(g relay.GroupStatus) bool { return g.Leader && g.Group == group }) {
			return nil
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return relay.TryAgain(5,
				"the node doesn't lead the partition yet; it takes over once it is up and has caught up")
		}
	}
}

// setAsideError returns the error for a transfer to a node that is set aside.
func setAsideError(n *relay.NodeStatus) error {
	message := n.Node.ID + " may not lead now"
	if problem, found := firstUnfit(n.Problems); found {
		message += ": " + problem.Message + "; " + problem.Advice
	}
	return relay.Conflict(message)
}

// SetReplicas sets how many replicas each partition has. It returns before they are added or removed.
func (c *Cluster) SetReplicas(ctx context.Context, n int) error {
	if n != relay.DefaultReplicas && n != relay.MaxReplicas {
		return relay.Invalid("replicas", "must be 3 or 5")
	}
	if placed := c.Metadata.Members.Placement(); placed != nil && placed.WantedReplicas() == n {
		return nil
	}
	staying := slices.DeleteFunc(c.Metadata.Members.All(), func(node *relay.Node) bool { return node.Leaving })
	if n == relay.MaxReplicas && len(staying) < n {
		return relay.Conflict(
			fmt.Sprintf("%d replicas need %d nodes, but the cluster has %d; add nodes first", n, n, len(staying)))
	}
	return c.repeatOnConflict(ctx, func() error {
		return c.updatePlacement(ctx, c.Metadata.Members.Placement(), func(p *relay.Placement) error { p.Replicas = n; return nil })
	})
}

// repeatOnConflict calls change again, a few times, if the planner has changed the placement at the same time.
func (c *Cluster) repeatOnConflict(ctx context.Context, change func() error) error {
	for try := 1; ; try++ {
		if err := change(); peer.CodeOf(err) != relay.CodeConflict || try == 5 {
			return err
		}
		if err := c.Metadata.CatchUp(ctx); err != nil {
			return err
		}
	}
}

// updatePlacement writes a changed placement. It fails if the placement is no longer the given one.
func (c *Cluster) updatePlacement(ctx context.Context, was *relay.Placement, change func(*relay.Placement) error) error {
	if was == nil || len(c.Partitions.Started()) == 0 {
		return peer.ErrNoLeader
	}
	p := *was
	p.Partitions = slices.Clone(was.Partitions)
	if err := change(&p); err != nil {
		return err
	}
	_, err := c.Metadata.Propose(ctx, &metastate.PutPlacement{Placement: &p})
	return err
}
