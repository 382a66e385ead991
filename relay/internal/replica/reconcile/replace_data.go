package reconcile

import (
	"context"
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay"
)

// CanReplace returns nil if a stopped member may give up its data, because each of its groups has a leader and a
// majority without it.
func (c *Cluster) CanReplace(ctx context.Context, node string) error {
	if err := c.Metadata.CatchUp(ctx); err != nil {
		return fmt.Errorf("the other nodes have no majority: %w", err)
	}
	if c.Metadata.Members.Node(node) == nil {
		return fmt.Errorf("%s is not a member of the cluster: check --node-id", node)
	}

	nodes, placed := c.ClusterStatus(ctx)
	if slices.ContainsFunc(nodes, func(n relay.NodeStatus) bool { return n.Node.ID == node && n.Reachable }) {
		return fmt.Errorf("another process runs as %s", node)
	}
	if placed == nil {
		return nil
	}

	for _, p := range placed.Partitions {
		voters := 0
		for i := range nodes {
			if anyGroup(nodes[i:i+1], p.Group, func(g *relay.GroupStatus) bool { return g.Voter && g.Led }) {
				voters++
			}
		}
		if slices.Contains(p.Replicas, node) && voters <= len(p.Replicas)/2 {
			return fmt.Errorf("partition %d has no majority without %s", p.Group, node)
		}
	}
	return nil
}
