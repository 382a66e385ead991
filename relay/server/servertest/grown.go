package servertest

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/testcheck"
	"github.com/omnisales/edgerelay/sdk/client"
)

// With -grown, Start returns five nodes that were three, behind one address. Each request goes to the next of them. So
// the tests of one node also show where a cluster behaves differently.
var grown = flag.Bool("grown", false, "run the tests of one node on five nodes that were three")

// Reason says why a test doesn't run on a grown cluster.
type Reason string

// These reasons are about the test.
const (
	OwnTopology   Reason = "it sets up its own nodes or partitions, or looks at their files"
	WaitsForHours Reason = "an hour of five nodes takes minutes to simulate"
)

// These reasons are differences for users. Each has a row in the table of relay/docs/cluster.md.
const (
	OrderPerPartition Reason = "partitions have no common order"
	BatchPerPartition Reason = "each partition fills its own batches"
	LimitPerNode      Reason = "each node or partition has the whole limit"
	MetricsPerNode    Reason = "each node has its own metrics"
	KnownPerNode      Reason = "only the node that got a request remembers it"
	DelayedState      Reason = "other nodes see the state of a webhook up to a second later"
	NeedsMajority     Reason = "a node can store nothing after the others have stopped"
)

// OnOneNode skips the rest of a test in a run with -grown.
func OnOneNode(t testing.TB, why Reason) {
	t.Helper()
	if *grown {
		t.Skip("only on one node: " + why)
	}
}

// balancers has a func() string for each address of a grown cluster. It returns the address of the next node.
var balancers sync.Map

func startGrown(t testing.TB, flags []string) *Node {
	t.Helper()
	for _, own := range []string{"--join", "--node-id", "--cluster-addr", "--http-addr", "--inbound-addr"} {
		if slices.Contains(flags, own) {
			OnOneNode(t, OwnTopology)
		}
	}

	c := startCluster(t, 3, flags)
	c.Grow(5)
	return c.asOneNode()
}

// Grow adds nodes until the cluster has a size, and waits until it has an open partition for each.
func (c *Cluster) Grow(size int) {
	c.t.Helper()
	c.AddNodes(size)

	change := fmt.Sprintf(`{"partitions":%d}`, size)
	Eventually(c.t, "more partitions", func() bool {
		return c.Node(0).Ask(c.t, "POST", "/api/cluster/partitions", change, c.adminHeaders()...).Body.Success
	})

	quietSince := time.Now()
	Eventually(c.t, "the new partitions to settle", func() bool {
		var now client.Cluster
		c.Node(0).Must(c.t, 200, "GET", "/api/cluster", "", c.adminHeaders()...).Into(c.t, &now)
		moves := func(p client.Partition) bool { return p.Moving || len(p.Replicas) != 3 || p.Leader != p.Replicas[0] }
		if len(now.Partitions) < size || slices.ContainsFunc(now.Partitions, moves) {
			quietSince = time.Now()
		}
		return time.Since(quietSince) > 3*time.Second // as in API.Settled
	})
}

func (c *Cluster) adminHeaders() []string {
	i := slices.Index(c.flags, "--admin-key-file")
	if i < 0 {
		return nil
	}

	key, err := os.ReadFile(c.flags[i+1])
	testcheck.NoError(c.t, err)
	return []string{Key{Key: strings.TrimSpace(string(key))}.Header()}
}

// asOneNode returns a Node that stands for the current runs of all nodes.
func (c *Cluster) asOneNode() *Node {
	address := FreeAddress()
	n := &Node{API: API{"http://" + address}, Dir: c.Node(0).Dir, t: c.t, cluster: c}
	var addresses []string
	for i := range c.nodes {
		n.members = append(n.members, c.Node(i))
		addresses = append(addresses, strings.TrimPrefix(c.Node(i).URL, "http://"))
	}

	var requests atomic.Int32
	balancers.Store(address, func() string {
		time.Sleep(time.Millisecond) // in virtual time, the events of successive requests would have the same time
		return addresses[int(requests.Add(1))%len(addresses)]
	})
	return n
}

// restartAll starts all nodes again with other flags.
func (c *Cluster) restartAll(flags []string) *Node {
	c.t.Helper()
	nodes := make([]*Node, len(c.nodes))
	for i := range nodes {
		n := c.Node(i).nextRun()
		n.flags = slices.Concat(n.flags[:len(n.flags)-len(c.flags)], flags)
		nodes[i] = n
	}

	c.flags = flags
	c.start(nodes)
	return c.asOneNode()
}

// onMembers calls fn at once for all nodes that n stands for, and reports whether there are any.
func (n *Node) onMembers(fn func(*Node)) bool {
	var running sync.WaitGroup
	for _, member := range n.members {
		running.Go(func() { fn(member) })
	}
	running.Wait()
	return len(n.members) > 0
}
