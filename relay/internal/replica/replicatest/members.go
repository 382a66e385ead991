package replicatest

import (
	"fmt"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/testcheck"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/bootstrap"
)

// Member returns a node that is open as it asks to join the cluster.
func (c *Cluster) Member(name string) bootstrap.Member {
	return bootstrap.Member{
		Node:         relay.Node{ID: name, Address: name, CommandFormat: c.Format},
		RaftServerID: c.Nodes[name].Node.ServerID(),
	}
}

// AddNode adds a node with an empty disk to the cluster.
func (c *Cluster) AddNode(name string) *Node {
	c.Helper()
	c.Nodes[name] = &Node{FS: vfs.NewCrashableMem(), Joins: true}
	c.Open(name)
	c.WaitFor(name+" has joined", func() bool {
		err := c.Nodes[c.MetaLeader()].Service.Cluster.AddNode(c.Context(), c.Member(name))
		if err != nil {
			c.Logf("take %s in: %v", name, err)
		}
		return err == nil
	})
	c.Join(name)
	return c.Nodes[name]
}

// Placed waits until no partition is moving, and returns the nodes of each.
func (c *Cluster) Placed() (all [][]string) {
	c.Helper()
	const quiet = 3 * time.Second // the metadata leader plans the next move within two seconds
	var version uint64
	var since time.Time
	c.WaitFor("no partition is moving", func() bool {
		nodes, placed := c.Nodes[c.MetaLeader()].Service.Cluster.ClusterStatus(c.Context())
		if placed.Version != version || c.moving(nodes, placed) {
			version, since = placed.Version, time.Now()
			return false
		}
		all = make([][]string, len(placed.Partitions))
		for i, p := range placed.Partitions {
			all[i] = p.Replicas
		}
		return time.Since(since) > quiet
	})
	return all
}

// moving reports whether a partition is moving, or a node's status is not up to date yet. A partition that waits for a
// dead node is not moving.
func (c *Cluster) moving(nodes []relay.NodeStatus, placed *relay.Placement) bool {
	healthy, matches := map[string]bool{}, map[uint32]bool{}
	for _, n := range nodes {
		id := n.Node.ID
		if healthy[id] = n.Reachable && n.Ready; healthy[id] == c.Nodes[id].Dead {
			return true
		}
		for _, g := range n.Groups {
			matches[g.Group] = matches[g.Group] || g.PlacementVersion == placed.Version
		}
	}
	return slices.ContainsFunc(placed.Partitions, func(p relay.PartitionPlacement) bool {
		waits := slices.ContainsFunc(p.Replicas, func(node string) bool { return !healthy[node] })
		return !waits && !matches[p.Group]
	})
}

// WaitActive waits until a node is ready and accepts events in that many partitions.
func (c *Cluster) WaitActive(n *Node, partitions int) {
	c.Helper()
	c.WaitFor(fmt.Sprint(partitions, " partitions accept events"), func() bool {
		return len(n.Service.Partitions.Active()) == partitions && n.Service.Cluster.Ready() == nil
	})
}

// NodeWithoutReplica returns a node that has no replica of the only active partition.
func (c *Cluster) NodeWithoutReplica() *Node {
	c.Helper()
	c.AddNode("n4")
	c.Placed()
	c.Publish(c.Nodes["n1"], "evt_0") // otherwise the old partitions are drained and dropped
	testcheck.NoError(c, c.Nodes["n1"].Service.Cluster.Repartition(c.Context(), 1))
	for _, n := range c.Nodes {
		c.WaitActive(n, 1)
	}
	c.Placed()
	for _, n := range c.Nodes {
		if n.Service.Partitions.Active()[0].Raft() == nil {
			return n
		}
	}
	c.Fatal("all four nodes have a replica")
	return nil
}

// Pause pauses or resumes all deliveries through a node.
func (c *Cluster) Pause(name string, paused bool) {
	c.Helper()
	c.WaitFor("deliveries are paused or resumed", func() bool {
		return c.Nodes[name].Service.Cluster.PauseDeliveries(c.Context(), paused) == nil
	})
}
