package servertest

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/sdk/client"
)

// Cluster is a cluster of nodes with the names node-1, node-2 and so on.
type Cluster struct {
	t     testing.TB
	nodes []atomic.Pointer[Node]
}

// StartCluster starts nodes that form a cluster, and waits until all are ready.
func StartCluster(t testing.TB, size int, flags ...string) *Cluster {
	t.Helper()
	c := &Cluster{t: t, nodes: make([]atomic.Pointer[Node], size)}
	addresses, nodes := make([]string, size), make([]*Node, size)
	for i := range addresses {
		addresses[i] = FreeAddress()
	}
	for i := range nodes {
		nodes[i] = newNode(t, t.TempDir(), vfs.NewCrashableMem(), append([]string{
			"--node-id", nodeName(i), "--cluster-addr", addresses[i],
			"--join", strings.Join(addresses, ","), "--bootstrap-expect", strconv.Itoa(size),
		}, flags...))
	}
	c.start(nodes)
	return c
}

func nodeName(i int) string { return "node-" + strconv.Itoa(i+1) }

// Node returns the current run of a node by its index. Any goroutine may call it.
func (c *Cluster) Node(i int) *Node { return c.nodes[i].Load() }

// Restart starts nodes again that were stopped or killed, and waits until all are ready.
func (c *Cluster) Restart(indexes ...int) {
	c.t.Helper()
	nodes := make([]*Node, len(c.nodes))
	for _, i := range indexes {
		nodes[i] = newNode(c.t, c.Node(i).Dir, c.Node(i).disk, nil)
		nodes[i].flags = c.Node(i).flags
	}
	c.start(nodes)
}

// start starts the nodes that are not nil. They start together, because each may wait for the others.
func (c *Cluster) start(nodes []*Node) {
	c.t.Helper()
	errs := make([]error, len(nodes))
	var starting sync.WaitGroup
	for i, n := range nodes {
		if n != nil {
			starting.Go(func() {
				errs[i] = n.start()
				c.nodes[i].Store(n)
			})
		}
	}
	starting.Wait()
	if err := errors.Join(errs...); err != nil {
		c.t.Fatal(err)
	}
	for i := range c.nodes {
		c.Node(i).WaitReady(c.t)
	}
}

// Leader waits until a group has a leader, and returns its index in the Cluster. Group 0 is the metadata group, and
// the others are partitions.
func (a API) Leader(t testing.TB, group int) (leader int) {
	t.Helper()
	Eventually(t, "a leader", func() bool {
		var c client.Cluster
		a.Must(t, 200, "GET", "/api/cluster", "").Into(t, &c)
		name := c.MetaLeader
		if group > 0 {
			name = c.Partitions[group-1].Leader
		}
		_, err := fmt.Sscanf(name, "node-%d", &leader)
		return err == nil
	})
	return leader - 1
}
