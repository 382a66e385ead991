package servertest

import (
	"errors"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/relay/server"
	"github.com/omnisales/edgerelay/sdk/client"
)

// APIs returns the API of each node.
func (c *Cluster) APIs() (all []API) {
	for i := range c.nodes {
		all = append(all, c.Node(i).API)
	}
	return all
}

// AddNodes adds nodes until the cluster has a size, and waits until they are ready.
func (c *Cluster) AddNodes(size int) {
	c.t.Helper()
	nodes := make([]*Node, size)
	for i := len(c.nodes); i < size; i++ {
		own := []string{"--node-id", nodeName(i), "--join", c.join}
		nodes[i] = newNode(c.t, c.t.TempDir(), vfs.NewCrashableMem(), append(own, c.flags...))
		c.nodes = append(c.nodes, atomic.Pointer[Node]{})
	}
	c.start(nodes)
}

// Shrink removes the nodes beyond a size all at once, and waits until they have ended.
func (c *Cluster) Shrink(size int) {
	c.t.Helper()
	for i := size; i < len(c.nodes); i++ {
		c.Node(0).Must(c.t, 200, "DELETE", "/api/cluster/nodes/"+nodeName(i), "")
	}

	for i := size; i < len(c.nodes); i++ {
		if err := c.Node(i).Failure(); !errors.Is(err, server.ErrRemoved) {
			c.t.Fatalf("%s ended for another reason than its removal: %v", nodeName(i), err)
		}
	}
	c.nodes = c.nodes[:size]
}

// AllLead waits until the cluster has size nodes, each of which leads an open partition. It returns the number of open
// partitions.
func (a API) AllLead(t testing.TB, size int) (open int) {
	t.Helper()
	Eventually(t, "every node to lead an open partition", func() bool {
		c := a.Cluster(t)
		var leaders []string
		for _, p := range c.Partitions {
			if p.State == "open" {
				leaders = append(leaders, p.Leader)
			}
		}
		open = len(leaders)

		leadsNone := func(n client.Node) bool { return !slices.Contains(leaders, n.ID) }
		return len(c.Nodes) == size && !slices.ContainsFunc(c.Nodes, leadsNone)
	})
	return open
}
