package main

import (
	"flag"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// loadPause slows down the load of tests that mostly wait for elections and leases. At full speed, the load takes all
// cores from other tests meanwhile. make slow runs these tests without a pause.
var loadPause = flag.Duration("load.pause", 20*time.Millisecond, "pause of a publisher after each event")

// settled waits until no partition moves and each has replicas on three of these nodes.
func (r *trio) settled(through int, nodes ...string) {
	r.Helper()
	servertest.Eventually(r, "every partition is on three of "+strings.Join(nodes, ", "), func() bool {
		c := r.cluster(through)
		for _, p := range c.Partitions {
			if p.Leader == "" || p.Moving || len(p.Replicas) != 3 || slices.ContainsFunc(p.Replicas, func(n string) bool { return !slices.Contains(nodes, n) }) {
				return false
			}
		}
		held := map[string]bool{}
		for _, p := range c.Partitions {
			for _, n := range p.Replicas {
				held[n] = true
			}
		}
		return len(held) == len(nodes) && len(c.Nodes) == len(nodes)
	})
}

func (r *trio) cluster(through int) (c client.Cluster) {
	r.Helper()
	apiOf(r.at(through)).Must(r, 200, "GET", "/api/cluster", "").Into(r, &c)
	return c
}

// comes waits until a node gets a replica of a partition, whether the replica has caught up or not.
func (r *trio) comes(through int, node string) (partition client.Partition) {
	r.Helper()
	servertest.Eventually(r, "a partition comes to "+node, func() bool {
		for _, p := range r.cluster(through).Partitions {
			if p.Moving && slices.Contains(p.Replicas, node) {
				partition = p
				return true
			}
		}
		return false
	})
	return partition
}

// add starts another node.
func (r *trio) add() {
	r.Helper()
	if err := r.Cluster.Add(r.Context()); err != nil {
		r.Fatal(err)
	}
	nodes := make([]atomic.Pointer[child.Process], len(r.Cluster.Nodes))
	r.nodes = nodes
	r.know()
}

// wipe deletes the data directory of a node and starts it with an empty one.
func (r *trio) wipe(i int) {
	r.Helper()
	if err := os.RemoveAll(r.DataDir(i)); err != nil {
		r.Fatal(err)
	}
}
