package servertest

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/testcheck"
	"github.com/omnisales/edgerelay/relay/server/datadir"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Cluster is a cluster of nodes with the names node-1, node-2 and so on.
type Cluster struct {
	t     testing.TB
	nodes []atomic.Pointer[Node]
	join  string   // the addresses of the founders
	flags []string // of all nodes
}

// StartCluster starts nodes that form a cluster, and waits until all are ready.
func StartCluster(t testing.TB, size int, flags ...string) *Cluster {
	t.Helper()
	OnOneNode(t, OwnTopology)
	return startCluster(t, size, flags)
}

func startCluster(t testing.TB, size int, flags []string, zones ...string) *Cluster {
	t.Helper()
	c := &Cluster{t: t, nodes: make([]atomic.Pointer[Node], size), flags: flags}
	addresses, nodes := make([]string, size), make([]*Node, size)
	for i := range addresses {
		addresses[i] = FreeAddress()
	}
	c.join = strings.Join(addresses, ",")

	for i := range nodes {
		nodes[i] = newNode(t, t.TempDir(), vfs.NewCrashableMem(), append([]string{
			"--node-id", nodeName(i), "--cluster-addr", addresses[i],
			"--join", c.join, "--bootstrap-expect", strconv.Itoa(size),
		}, flags...))
		if i < len(zones) {
			nodes[i].flags = append(nodes[i].flags, "--zone", zones[i])
		}
	}
	c.start(nodes)
	return c
}

func nodeName(i int) string { return "node-" + strconv.Itoa(i+1) }

// Node returns the current run of a node by its index. Any goroutine may call it.
func (c *Cluster) Node(i int) *Node { return c.nodes[i].Load() }

// Restart starts nodes again that were stopped or killed, and waits until they are ready.
func (c *Cluster) Restart(indexes ...int) {
	c.t.Helper()
	nodes := make([]*Node, len(c.nodes))
	for _, i := range indexes {
		nodes[i] = c.Node(i).nextRun()
	}
	c.start(nodes)
}

func (n *Node) nextRun() *Node {
	next := newNode(n.t, n.Dir, n.disk, nil)
	next.flags = n.flags
	return next
}

// RestartAlone starts a node again that can't become ready.
func (n *Node) RestartAlone() {
	n.t.Helper()
	testcheck.NoError(n.t, n.nextRun().start())
}

// SetDelay sets how long data takes from one node to another.
func (c *Cluster) SetDelay(delay time.Duration) {
	for i := range c.nodes {
		c.Node(i).host.SetDelay(delay)
	}
}

// Traffic returns how many bytes the current runs of the nodes have sent to each other.
func (c *Cluster) Traffic() (bytes int) {
	for from := range c.nodes {
		for to := range c.nodes {
			bytes += c.Node(from).host.BytesTo(c.Node(to).host.Host)
		}
	}
	return bytes
}

// Freeze makes a node look like a stopped process to all others.
func (n *Node) Freeze() { n.host.Freeze() }

// SetBlocked sets whether a firewall drops the connections that the node opens to another one.
func (n *Node) SetBlocked(other *Node, blocked bool) { n.host.SetBlocked(other.host.Host, blocked) }

// SetRate limits the bytes per second that each connection brings to the node.
func (n *Node) SetRate(perSecond int) { n.host.SetRate(perSecond) }

// Thaw ends Freeze.
func (n *Node) Thaw() { n.host.Thaw() }

// RestartBehindLink starts a node again with slow incoming connections. It doesn't wait until it is ready.
func (c *Cluster) RestartBehindLink(i, bytesPerSecond int) {
	c.t.Helper()
	n := c.Node(i).nextRun()
	n.host.SetRate(bytesPerSecond)
	testcheck.NoError(c.t, n.start())
	c.nodes[i].Store(n)
}

// RestartCutFrom starts a node again that has no connection to or from another one. It doesn't wait until it is ready.
func (c *Cluster) RestartCutFrom(i, other int) {
	c.t.Helper()
	n := c.Node(i).nextRun()
	n.SetBlocked(c.Node(other), true)
	c.Node(other).SetBlocked(n, true)
	testcheck.NoError(c.t, n.start())
	c.nodes[i].Store(n)
}

// StartInZones is StartCluster with one node for each of the zones.
func StartInZones(t testing.TB, zones ...string) *Cluster {
	t.Helper()
	OnOneNode(t, OwnTopology)
	return startCluster(t, len(zones), nil, zones...)
}

// LoseDisk kills a node, and leaves it an empty data directory for its next run.
func (n *Node) LoseDisk() {
	n.Kill()
	n.Dir, n.disk = n.t.TempDir(), vfs.NewCrashableMem()
	n.flags = append(slices.Clip(n.flags), "--data-dir", n.Dir)
}

// LiveDisk returns the disk that the node uses.
func (n *Node) LiveDisk() *vfs.MemFS { return n.disk }

// SetDisk replaces the databases of a node that was stopped or killed.
func (n *Node) SetDisk(disk *vfs.MemFS) { n.disk = disk }

// Copy returns a cluster whose only node has a copy of this node's directory and another address. It is not started.
func (n *Node) Copy() *Cluster {
	n.t.Helper()
	dir := n.t.TempDir()
	disk := vfs.NewCrashableMem()
	_, err := vfs.Clone(n.Disk(), disk, n.Dir, dir, vfs.CloneSync)
	testcheck.NoError(n.t, errors.Join(err, os.CopyFS(dir, os.DirFS(n.Dir)), os.Chmod(dir+"/secret.key", 0o600)))

	flags := append(slices.Clip(n.flags), "--data-dir", dir, "--cluster-addr", FreeAddress())
	c := &Cluster{t: n.t, nodes: make([]atomic.Pointer[Node], 1)}
	c.nodes[0].Store(newNode(n.t, dir, disk, flags))
	return c
}

// Recover does what `edgerelay cluster recover --yes` does with a node that was stopped or killed.
func (n *Node) Recover(options ...func(*datadir.Survivor)) {
	n.t.Helper()
	survivor, err := datadir.Dir(n.Dir).OpenSurvivor(n.disk)
	if err == nil {
		for _, option := range options {
			option(survivor)
		}
		_, err = survivor.Recover()
		err = errors.Join(err, survivor.Close())
	}
	testcheck.NoError(n.t, err)
}

// RestartToEnd starts a node again that must end by itself, and returns the reason.
func (c *Cluster) RestartToEnd(i int) error {
	c.t.Helper()
	n := c.Node(i).nextRun()
	if err := n.start(); err != nil {
		return err
	}
	c.nodes[i].Store(n)
	return n.Failure()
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
	testcheck.NoError(c.t, errors.Join(errs...))
	for _, n := range nodes {
		if n != nil {
			n.WaitReady(c.t)
		}
	}
}

// GrowCluster starts a node without --join, and lets the others join it.
func GrowCluster(t testing.TB, size int) *Cluster {
	t.Helper()
	c, first := &Cluster{t: t, nodes: make([]atomic.Pointer[Node], size)}, FreeAddress()
	c.nodes[0].Store(Start(t, "--node-id", nodeName(0), "--cluster-addr", first))
	for i := 1; i < size; i++ {
		c.nodes[i].Store(Start(t, "--node-id", nodeName(i), "--join", first))
	}
	return c
}

// Cluster returns the state of the cluster.
func (a API) Cluster(t testing.TB) (c client.Cluster) {
	t.Helper()
	a.Must(t, 200, "GET", "/api/cluster", "").Into(t, &c)
	return c
}

// Settled waits until each partition has a leader and is at rest on that many nodes, and returns the cluster.
func (a API) Settled(t testing.TB, replicas int) (c client.Cluster) {
	t.Helper()
	var since time.Time
	Eventually(t, "the partitions to settle", func() bool {
		c = a.Cluster(t)
		if since.IsZero() || len(c.Partitions) == 0 || slices.ContainsFunc(c.Partitions, func(p client.Partition) bool {
			return len(p.Replicas) != replicas || p.Moving || p.Leader == ""
		}) {
			since = time.Now()
		}
		return time.Since(since) > 3*time.Second // the metadata leader plans the next move within two seconds
	})
	return c
}

// Balanced waits until every partition is led by its preferred node, and returns the cluster.
func (a API) Balanced(t testing.TB) (c client.Cluster) {
	t.Helper()
	Eventually(t, "the preferred nodes to lead", func() bool {
		c = a.Cluster(t)
		return !slices.ContainsFunc(c.Partitions, func(p client.Partition) bool { return p.Leader != p.Replicas[0] })
	})
	return c
}

// Leader waits until a group has a leader, and returns its index in the Cluster. Group 0 is the metadata group, and
// the others are partitions.
func (a API) Leader(t testing.TB, group int) (leader int) {
	t.Helper()
	Eventually(t, "a leader", func() bool {
		c := a.Cluster(t)
		name := c.MetaLeader
		if group > 0 {
			name = c.Partitions[group-1].Leader
		}
		_, err := fmt.Sscanf(name, "node-%d", &leader)
		return err == nil
	})
	return leader - 1
}
