// Package replicatest runs nodes in memory for tests: a single one, or three that form a cluster in virtual time.
package replicatest

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/cluster/testcheck"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/clock"
	"github.com/omnisales/edgerelay/relay/internal/replica/reconcile"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// Cluster is three nodes on an in-memory network, in virtual time.
type Cluster struct {
	testing.TB
	Net           *clustertest.Network
	Nodes         map[string]*Node
	Voters        []string
	AddressSuffix string              // the end of the nodes' addresses
	ClockAhead    atomic.Int64        // of all nodes
	Plugins       map[string]*Plugins // by node
	Format        int                 // the command format of the nodes' programs

	change  func(*replica.Options)
	attach  Attach // nil: attempts succeed immediately
	mu      sync.Mutex
	running map[string]*replica.Service // the nodes that are up
}

// Node is one run of a node. The disk in FS survives it.
type Node struct {
	*Instance
	Host  *clustertest.Host
	FS    *vfs.MemFS
	Dead  bool
	Joins bool // it joins a running cluster instead of founding it

	Removed    atomic.Bool  // it was told that it was removed
	DiskFull   atomic.Bool  // its disk is full
	ClockAhead atomic.Int64 // of this node only
	Log        clustertest.Log
	Applied    atomic.Pointer[func()] // called whenever a partition's state has grown
}

// NodeNames are the names of the three nodes.
var NodeNames = clustertest.Names(3)

// WithThreeNodes runs a test with three nodes and four partitions.
func WithThreeNodes(t *testing.T, fn func(r *Cluster)) {
	t.Helper()
	withThreeNodes(t, &Cluster{Format: state.Format, change: func(*replica.Options) {}}, fn)
}

// WithOptions is WithThreeNodes with other options. They also apply to nodes that join.
func WithOptions(t *testing.T, change func(*replica.Options), fn func(r *Cluster)) {
	t.Helper()
	withThreeNodes(t, &Cluster{Format: state.Format, change: change}, fn)
}

// WithDeliveries is WithThreeNodes with something else that delivers the events of each node.
func WithDeliveries(t *testing.T, attach Attach, fn func(r *Cluster)) {
	t.Helper()
	withThreeNodes(t, &Cluster{Format: state.Format, change: func(*replica.Options) {}, attach: attach}, fn)
}

// WithThreeNodesOf is WithThreeNodes with programs that know the command formats up to the given one.
func WithThreeNodesOf(t *testing.T, format int, fn func(r *Cluster)) {
	t.Helper()
	withThreeNodes(t, &Cluster{Format: format, change: func(*replica.Options) {}}, fn)
}

func withThreeNodes(t *testing.T, r *Cluster, fn func(r *Cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { r.run(t, fn) })
}

// InRealTime is WithDeliveries for benchmarks.
func InRealTime(b *testing.B, attach Attach, change func(*replica.Options), fn func(r *Cluster)) {
	b.Helper()
	(&Cluster{Format: state.Format, change: change, attach: attach}).run(b, fn)
}

func (c *Cluster) run(t testing.TB, fn func(r *Cluster)) {
	t.Helper()
	c.TB, c.Net, c.Nodes = t, clustertest.NewNetwork(1), map[string]*Node{}
	c.running, c.Plugins = map[string]*replica.Service{}, map[string]*Plugins{}
	for _, name := range NodeNames {
		c.Plugins[name] = &Plugins{Blocked: Closed()}
		c.Nodes[name] = &Node{FS: vfs.NewCrashableMem()}
		c.Open(name)
		c.Voters = append(c.Voters, c.Nodes[name].Node.ServerID())
	}
	for _, name := range NodeNames {
		c.Join(name)
	}
	defer c.Close()
	c.Ready()
	fn(c)
}

// Open opens a node without its service.
func (c *Cluster) Open(name string) {
	c.Helper()
	n := c.Nodes[name]
	secrets := &SecretFile{}
	if n.Instance != nil {
		secrets = n.SecretFile
	}
	n.Host, n.Dead, n.Instance = c.Net.Host(name), false, &Instance{Registry: registry.New(), Attach: c.attach, SecretFile: secrets}

	minPeerFormat := 0 // as in earlier releases
	if c.Format == state.Format {
		minPeerFormat = state.MinFormat
	}

	var err error
	n.Node, err = cluster.Open(cluster.Options{
		Dir:           "data",
		FS:            n.FS,
		NodeID:        name,
		Merge:         partitionstate.MergeCounters,
		Format:        c.Format,
		MinPeerFormat: minPeerFormat,
		Layout:        cluster.Layout(partitionstate.Layout),
		Listener:      n.Host.Listen(name + c.AddressSuffix),
		Advertise:     name + c.AddressSuffix,
		Dial:          n.Host.Dial,
		Fatal:         func(err error) { c.Logf("%s: fatal: %v", name, err) },
	})
	testcheck.NoError(c, err)
	testcheck.NoError(c, n.Node.SetCluster("test"))
}

// Join opens the service of a node that is open.
func (c *Cluster) Join(name string) {
	c.Helper()
	n := c.Nodes[name]
	peers := map[string]string{}
	for _, other := range NodeNames {
		peers[other] = other
	}
	n.Instance.Open(c, func(opt *replica.Options, using *replica.Consumers) {
		opt.Self, opt.Founders, opt.Partitions = relay.Node{ID: name, Address: name + c.AddressSuffix, CommandFormat: c.Format}, peers, 4
		opt.ResolvePeers = func(context.Context) []string {
			return []string{"nowhere", NodeNames[0] + c.AddressSuffix, NodeNames[1] + c.AddressSuffix}
		}
		if slices.Contains(NodeNames, name) && !n.Joins {
			opt.Voters = c.Voters
		}
		opt.FreeDisk = func() (free, total uint64, err error) {
			if total = 1 << 40; !n.DiskFull.Load() {
				free = total
			}
			return free, total, nil
		}
		using.OnApplied = func() {
			if notify := n.Applied.Load(); notify != nil {
				(*notify)()
			}
		}
		using.Plugins = c.Plugins[name]
		opt.Logger = slog.New(slog.NewTextHandler(io.MultiWriter(c.Output(), &n.Log), &slog.HandlerOptions{Level: slog.LevelDebug})).With("at", name)
		opt.Clock = clock.New(func() time.Time { return time.Now().Add(time.Duration(c.ClockAhead.Load() + n.ClockAhead.Load())) })
		opt.ReplaceDeadAfter = 20 * time.Second
		opt.Fatal = func(err error) {
			if n.Removed.Store(errors.Is(err, reconcile.ErrNodeRemoved)); !n.Removed.Load() {
				c.Errorf("%s: fatal: %v", name, err)
			}
		}
		c.change(opt)
	})
	c.mu.Lock()
	c.running[name] = n.Service
	c.mu.Unlock()
}

// Kill stops a node as kill -9 does. The node's disk keeps only what was synced.
func (c *Cluster) Kill(name string) {
	c.mu.Lock()
	delete(c.running, name)
	c.mu.Unlock()
	n := c.Nodes[name]
	n.Host.Kill()
	n.FS = n.FS.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(1, 1))})
	n.stop(c.Logf)
}

// Running returns a node's service, or nil if the node is down. It may be called from other goroutines.
func (c *Cluster) Running(name string) *replica.Service {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.running[name]
}

// Up returns the names of the nodes that run, in order.
func (c *Cluster) Up() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.Nodes)), func(name string) bool {
		return c.Nodes[name].Dead || c.Nodes[name].Service == nil
	})
}

// Stop stops a node as planned.
func (n *Node) Stop(r *Cluster) { n.stop(r.Errorf) }

func (n *Node) stop(report func(format string, args ...any)) {
	n.Dead = true
	n.CloseService()
	if err := n.Node.Close(); err != nil {
		report("close: %v", err)
	}
}

// Restart starts a node again.
func (c *Cluster) Restart(name string) {
	c.Open(name)
	c.Join(name)
}

// Close stops all nodes and checks their dispatchers.
func (c *Cluster) Close() {
	for _, n := range c.Nodes {
		if !n.Dead {
			n.Stop(c)
		}
		n.checkDispatchers(c)
	}
}

// WaitFor waits until a condition is met.
func (c *Cluster) WaitFor(what string, done func() bool) {
	c.Helper()
	for range 6000 {
		if done() {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
	c.Fatalf("not within a minute: %s", what)
}

// Ready waits until all running nodes are ready.
func (c *Cluster) Ready() {
	c.Helper()
	c.WaitFor("every node is ready", func() bool {
		for _, n := range c.Nodes {
			if !n.Dead && n.Service.Cluster.Ready() != nil {
				return false
			}
		}
		return true
	})
}

// MetaLeader returns the leader of the metadata group.
func (c *Cluster) MetaLeader() (name string) {
	c.Helper()
	c.WaitFor("the metadata group has a leader", func() bool {
		for _, at := range c.Up() {
			if meta := c.Nodes[at].Service.Metadata; meta.Leads() && meta.Raft().LeaseValid() {
				name = at
				return true
			}
		}
		return false
	})
	return name
}

// NewWebhook returns a webhook that gets all events of a tenant.
func NewWebhook(id string) *relay.Webhook {
	return &relay.Webhook{Tenant: 1, ID: id, Events: []string{"*"}, Active: true}
}

// Put creates a webhook through a node, and retries until that succeeds.
func (c *Cluster) Put(n *Node, id string) *relay.Webhook {
	c.Helper()
	var w *relay.Webhook
	c.WaitFor("the webhook is created", func() bool {
		var err error
		w, err = n.Service.Changes.PutWebhook(c.Context(), NewWebhook(id))
		return err == nil
	})
	return w
}

// Publish publishes an event through a node, and retries until that succeeds.
func (c *Cluster) Publish(n *Node, id string) partitionstate.Accepted {
	c.Helper()
	var a partitionstate.Accepted
	c.WaitFor(id+" is accepted", func() bool {
		got, err := n.Service.Publisher.Accept(c.Context(), []partitionstate.NewEvent{Event(id)})
		if err == nil {
			a = got[0]
		}
		return err == nil
	})
	return a
}

// Found returns how often an event exists in all partitions, as read through a node.
func (c *Cluster) Found(n *Node, id string) (times int) {
	c.Helper()
	readers, err := CurrentReaders(c.Context(), n.Service.Partitions)
	testcheck.NoError(c, err)
	return Count(c, readers, id)
}

// Count returns how often an event exists in partitions.
func Count(r *Cluster, readers []state.Reader, id string) (times int) {
	r.Helper()
	for _, reader := range readers {
		sequences, err := partitionstate.FindEvents(reader, 1, id)
		testcheck.NoError(r, err)
		times += len(sequences)
	}
	return times
}

// LeaderOf returns the leader of a partition.
func (c *Cluster) LeaderOf(partition int) (name string) {
	c.Helper()
	c.WaitFor("the partition has a leader", func() bool {
		for _, at := range c.Up() {
			if all := c.Nodes[at].Service.Partitions.Started(); len(all) > partition && all[partition].Leads() {
				name = at
				return true
			}
		}
		return false
	})
	return name
}

// UpgradeTogether does the same as StartUpgraded, and waits until all nodes are ready.
func (c *Cluster) UpgradeTogether() {
	c.StartUpgraded()
	c.Ready()
}

// StartUpgraded stops all nodes, and starts them with the newest command format.
func (c *Cluster) StartUpgraded() {
	for _, n := range c.Nodes {
		n.Stop(c)
	}

	c.Format = state.Format
	for _, name := range NodeNames {
		c.Restart(name)
	}
}
