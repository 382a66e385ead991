package diagnosis

import (
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/sdk/client"
)

// Availability says in a sentence whether events are accepted, and whether another node may fail.
func Availability(c *client.Cluster) string {
	leaderless := slices.ContainsFunc(c.Partitions, func(p client.Partition) bool {
		return p.Leader == "" && p.State != "coming"
	})

	switch lost, spare := countLost(c), spareNodes(c); {
	case c.MetaLeader == "":
		return "No events are accepted."
	case lost > 0:
		return fmt.Sprintf("%d of %d partitions accept and deliver nothing.", lost, len(c.Partitions))
	case leaderless:
		return "Some events wait until their partition has a leader."
	case spare <= 0:
		return "The cluster is running, but the next failure of a node can stop events."
	case spare == 1:
		return "The cluster is running, and continues if any one node fails."
	default:
		return fmt.Sprintf("The cluster is running, and continues if any %d nodes fail.", spare)
	}
}

// spareNodes returns how many more nodes may fail in the worst case. Every missing node counts, because it may vote in
// the metadata group, which has at least as many voters as a partition.
func spareNodes(c *client.Cluster) int {
	smallestGroup := len(c.Nodes)
	for _, p := range c.Partitions {
		smallestGroup = min(smallestGroup, len(p.Replicas))
	}

	spare := (smallestGroup - 1) / 2
	for _, n := range c.Nodes {
		if n.Status != "ready" {
			spare--
		}
	}
	return spare
}
