package reconcile

import (
	"context"
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
)

// CanReplace returns nil if this node or a stopped member may give up its data, because each of its groups has a healthy
// majority without it.
func (c *Cluster) CanReplace(ctx context.Context, node string) error {
	if err := c.Metadata.CatchUp(ctx); err != nil {
		return fmt.Errorf("the other nodes have no majority: %w", err)
	}
	if c.Metadata.Members.Node(node) == nil {
		return fmt.Errorf("%s is not a member of the cluster: check --node-id", node)
	}

	nodes, placed := c.ClusterStatus(ctx)
	isNode := func(n relay.NodeStatus) bool { return n.Node.ID == node && n.Reachable }
	if node != c.Self.ID && slices.ContainsFunc(nodes, isNode) {
		return fmt.Errorf("another process runs as %s", node)
	}
	healthy := slices.DeleteFunc(slices.Clone(nodes), func(n relay.NodeStatus) bool {
		return isNode(n) || n.CatchingUp || slices.ContainsFunc(n.Problems, isUnhealedDamage)
	})

	voters := slices.DeleteFunc(c.Metadata.Raft().Members(), func(m cluster.Member) bool { return !m.Voter })
	if placed == nil || countLedVoters(healthy, 0) <= len(voters)/2 {
		return fmt.Errorf("the metadata group has no healthy majority without %s", node)
	}
	return checkPartitionsWithout(node, nodes, healthy, placed)
}

// checkPartitionsWithout returns an error if a partition may need the data of a node.
func checkPartitionsWithout(node string, nodes, healthy []relay.NodeStatus, placed *relay.Placement) error {
	for _, p := range placed.Partitions {
		// A moving partition may have other voters than its placement names. If the node has stopped, a leader proves
		// that they don't need it.
		moving := !membersMatch(nodes, &p, placed.Version)
		if moving && statusIn(nodes, node).Reachable {
			return fmt.Errorf("partition %d is moving or has no leader", p.Group)
		}

		mayVote := moving || slices.Contains(p.Replicas, node)
		if mayVote && countLedVoters(healthy, p.Group) <= len(p.Replicas)/2 {
			return fmt.Errorf("partition %d has no healthy majority without %s", p.Group, node)
		}
	}
	return nil
}

func isUnhealedDamage(p relay.NodeProblem) bool { return p.Kind == relay.ProblemDamage && p.Unfit }

// countLedVoters returns how many of the nodes vote in a group and have its leader. Nodes that have caught up have the
// leader of the metadata group.
func countLedVoters(nodes []relay.NodeStatus, group uint32) (count int) {
	for _, n := range nodes {
		for _, g := range n.Groups {
			if g.Group == group && g.Voter && (g.Led || group == 0) {
				count++
			}
		}
	}
	return count
}
