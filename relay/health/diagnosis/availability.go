package diagnosis

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay"
)

// Availability says in a sentence whether events are accepted, and whether another node may fail.
func Availability(c *Cluster) string {
	leaderless := slices.ContainsFunc(c.Partitions, func(p Partition) bool {
		return p.Leader == "" && p.State != PartitionComing
	})

	refusing, open := countRefusing(c)

	switch lost, spare := countLost(c), spareNodes(c); {
	case isCutOff(c):
		return "No events are accepted at this node, because it can't reach some other nodes. " +
			"If only the network has failed, those may still accept events."
	case c.MetaLeader == "":
		return "No events are accepted."
	case refusing > 0 && refusing == open:
		return "No events are accepted, because the disks are full."
	case refusing > 0:
		return fmt.Sprintf("%d of %d open partitions accept no events, because their disks are full.", refusing, open)
	case lost > 0:
		return fmt.Sprintf("%d of %d partitions accept and deliver nothing.", lost, len(c.Partitions))
	case leaderless:
		return "Some events wait until their partition has a leader."
	case slices.ContainsFunc(c.Partitions, func(p Partition) bool { return awaitsReplica(c, &p) }):
		return "Some events are refused or wait until a replica has caught up."
	case spare <= 0:
		return "The cluster is running, but the next failure of a node can stop events."
	case spare == 1:
		return "The cluster is running, and continues if any one node fails."
	default:
		return fmt.Sprintf("The cluster is running, and continues if any %d nodes fail.", spare)
	}
}

// isCutOff reports whether the node that has answered knows no metadata leader, while there may be one beyond its
// reach.
func isCutOff(c *Cluster) bool {
	responding := 0
	missesRunningNode := false
	for _, n := range c.Nodes {
		if n.Reachable {
			responding++
		} else if othersReach(c, n.Node.ID) {
			missesRunningNode = true
		}
	}
	return c.MetaLeader == "" && (responding <= len(c.Nodes)/2 || missesRunningNode)
}

// othersReach reports whether a node is connected to a ready node, and out of reach of another one.
func othersReach(c *Cluster, id string) bool {
	misses := func(n relay.NodeStatus) bool { return slices.Contains(n.UnreachablePeers, id) }
	reaches := func(n relay.NodeStatus) bool { return n.IsReady() && !misses(n) }
	return slices.ContainsFunc(c.Nodes, reaches) && slices.ContainsFunc(c.Nodes, misses)
}

// countRefusing returns how many open partitions have a leader with a full disk, and how many are open.
func countRefusing(c *Cluster) (refusing, open int) {
	for _, p := range c.Partitions {
		if p.State != PartitionOpen {
			continue
		}

		open++
		if slices.ContainsFunc(c.Nodes, func(n relay.NodeStatus) bool { return n.Node.ID == p.Leader && n.DiskFull }) {
			refusing++
		}
	}
	return refusing, open
}

// awaitsReplica reports whether a partition has a majority only with a replica that is behind.
func awaitsReplica(c *Cluster, p *Partition) bool {
	up, _ := splitByResponse(c, p.Replicas)
	return len(p.Behind) > 0 && len(up)-len(p.Behind) <= p.Voters/2
}

// spareNodes returns how many more nodes may fail in the worst case.
func spareNodes(c *Cluster) int {
	spare := (len(c.Nodes) - 1) / 2
	for i := range c.Partitions {
		spare = min(spare, spareReplicas(c, &c.Partitions[i]))
	}
	return spare
}

// spareReplicas is spareNodes for one partition. Every node that is not ready or has a broken link counts, because it
// may vote in the metadata group, which has at least as many voters as a partition.
func spareReplicas(c *Cluster, p *Partition) int {
	missing, withSpace := 0, 0
	for _, n := range c.Nodes {
		cutOff, _ := splitByResponse(c, n.UnreachablePeers)
		switch {
		case !n.IsReady(), len(cutOff) > 0:
			missing++
		case slices.Contains(p.Replicas, n.Node.ID) && !n.DiskFull:
			withSpace++
		}
	}

	spare := (cmp.Or(p.Voters, len(p.Replicas))-1)/2 - missing
	if p.State == PartitionOpen {
		return min(spare, withSpace-1) // one of them must lead
	}
	return spare
}
