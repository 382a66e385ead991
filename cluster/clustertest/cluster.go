// Package clustertest runs several nodes in one process, with a network and disks in memory, in virtual time: inside a
// testing/synctest bubble. A seed determines the faults. No goroutine outlives Close.
package clustertest

import (
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/testcheck"
)

// Cluster is a set of nodes with groups of CounterMachines. Its methods may be called from several goroutines.
type Cluster struct {
	T       testing.TB
	Net     *Network
	Checker *Checker
	opt     func(*cluster.Options)
	// starting is held while a node or a group is started or stopped. It is a channel, because virtual time stops while
	// a goroutine waits for a mutex.
	starting chan struct{}
	onStart  func(l *Process) (end func())
	log      Log

	mu     sync.Mutex
	rng    *rand.Rand
	nodes  map[string]*machine
	groups []cluster.GroupID
}

// machine is a node's disk, which its successive processes use.
type machine struct {
	fs      *vfs.MemFS
	process *Process // the current process, or the last one
	groups  map[cluster.GroupID]bool
}

// Process is a node from one start to its end.
type Process struct {
	*cluster.Node
	Name string
	Disk *Disk
	Host *Host
	// dead is set before the disk's content is copied for the next process. Answers and applied entries after that do
	// not count.
	dead   atomic.Bool
	exited chan struct{} // closed if the node ended its process itself
	reason error         // set before exited is closed
	once   sync.Once
	onStop func() // ends what OnStart's function has started
}

func (l *Process) close() error {
	l.Disk.Release()
	l.onStop()
	return l.Close()
}

// Failure returns why the node has ended its process, or nil.
func (l *Process) Failure() error {
	select {
	case <-l.exited:
		return l.reason
	default:
		return nil
	}
}

// Alive reports whether the process is running.
func (l *Process) Alive() bool { return !l.dead.Load() }

// New returns a cluster without nodes. opt may change the options of each node.
func New(t testing.TB, seed uint64, opt func(*cluster.Options)) *Cluster {
	c := &Cluster{T: t, Net: NewNetwork(seed), Checker: NewChecker(), nodes: map[string]*machine{}, starting: make(chan struct{}, 1), rng: rand.New(rand.NewPCG(seed, 4)), opt: opt}
	t.Cleanup(func() { t.Logf("the nodes logged:\n%s", &c.log) }) // printed after the test's errors
	return c
}

func (c *Cluster) lockStarting() (done func()) {
	c.starting <- struct{}{}
	return func() { <-c.starting }
}

// Process returns a node's current process, or its last one.
func (c *Cluster) Process(name string) *Process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodes[name].process
}

// Processes returns the processes of all nodes, ordered by name.
func (c *Cluster) Processes() (processes []*Process) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(c.nodes)) {
		processes = append(processes, c.nodes[name].process)
	}
	return processes
}

// OnStart calls fn for every running node, and for each node that is started later. The returned function is called
// before the node is closed.
func (c *Cluster) OnStart(fn func(l *Process) (end func())) {
	c.onStart = fn
	for _, l := range c.Processes() {
		l.onStop = fn(l)
	}
}

// Add starts a node with an empty disk. It replaces an earlier node of the same name, which must be dead.
func (c *Cluster) Add(name string) *Process {
	c.T.Helper()
	defer c.lockStarting()()
	return c.start(name, &machine{fs: vfs.NewCrashableMem(), groups: map[cluster.GroupID]bool{}})
}

func (c *Cluster) start(name string, m *machine) *Process {
	c.T.Helper()
	l := &Process{Name: name, Host: c.Net.Host(name), Disk: &Disk{FS: m.fs}, exited: make(chan struct{}), onStop: func() {}}
	opt := cluster.Options{Dir: "data", FS: l.Disk, NodeID: name, Merge: sum, FlushBytes: 256 << 10, Listener: l.Host.Listen(name), Advertise: name, Dial: l.Host.Dial,
		Logger: c.Logger(name), Fatal: func(err error) {
			l.once.Do(func() {
				if l.Alive() {
					c.T.Logf("%s ends: %v", name, err)
				}
				l.Host.Kill() // the process has ended
				l.reason = err
				close(l.exited)
			})
		}}
	if c.opt != nil {
		c.opt(&opt)
	}
	var err error
	if l.Node, err = cluster.Open(opt); err != nil {
		c.T.Fatalf("open %s: %v", name, err)
	}
	testcheck.NoError(c.T, l.SetCluster("test"))
	c.mu.Lock()
	m.process, c.nodes[name] = l, m
	c.mu.Unlock()
	c.setPeers()
	if c.onStart != nil {
		l.onStop = c.onStart(l)
	}
	return l
}

// setPeers tells every node the addresses of all nodes.
func (c *Cluster) setPeers() {
	addresses := map[string]string{}
	processes := c.Processes()
	for _, l := range processes {
		addresses[l.Name] = l.Name
	}
	for _, l := range processes {
		if l.Alive() {
			l.SetPeers(addresses)
		}
	}
}

func (c *Cluster) startGroup(name string, id cluster.GroupID, voters []string) *cluster.Group {
	c.T.Helper()
	l := c.Process(name)
	if !l.Alive() {
		return nil
	}
	if g := l.Group(id); g != nil { // a restart has started it while the caller waited
		return g
	}
	g, err := l.StartGroupOf(id, &CounterMachine{group: id, checker: c.Checker, process: l}, voters)
	if err != nil {
		c.T.Fatalf("start group %d on %s: %v", id, name, err)
	}
	g.Watch(func(lead cluster.LeadershipChange) {
		if lead.Leader && l.Alive() {
			c.Checker.Lead(id, lead.Term, name)
		}
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nodes[name].groups[id] = true
	return g
}

// Crash ends a node's process. With unsynced = 100 it acts like kill -9. Lower values act like a power cut that
// preserves that percentage of the unsynced data.
func (c *Cluster) Crash(name string, unsynced int) {
	c.T.Helper()
	defer c.lockStarting()()
	l := c.Process(name)
	l.dead.Store(true)
	l.Host.Kill()
	c.mu.Lock()
	m := c.nodes[name]
	m.fs = m.fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: unsynced, RNG: rand.New(rand.NewPCG(c.rng.Uint64(), 5))})
	c.mu.Unlock()
	if err := l.close(); err != nil {
		c.T.Logf("close %s: %v", name, err) // its disk has already been replaced, so errors are expected
	}
}

// Restart starts a node again, with the groups that it had.
func (c *Cluster) Restart(name string) {
	c.T.Helper()
	defer c.lockStarting()()
	c.mu.Lock()
	m := c.nodes[name]
	ids := slices.Sorted(maps.Keys(m.groups))
	c.mu.Unlock()
	c.start(name, m)
	for _, id := range ids {
		c.startGroup(name, id, nil)
	}
}

// Close stops every node and reports the violations that Checker has found.
func (c *Cluster) Close() {
	for _, l := range c.Processes() {
		if l.dead.Swap(true) {
			continue
		}
		if err := l.close(); err != nil {
			c.T.Errorf("close %s: %v", l.Name, err)
		}
	}
	for _, wrong := range c.Checker.Violations() {
		c.T.Error(wrong)
	}
}

// Leader waits until a node leads the group and returns it.
func (c *Cluster) Leader(id cluster.GroupID) (name string, g *cluster.Group) {
	c.T.Helper()
	for range 600 {
		for _, l := range c.Processes() {
			if g := l.Group(id); l.Alive() && g != nil && g.LeaseValid() {
				return l.Name, g
			}
		}
		time.Sleep(50 * time.Millisecond)
	}
	c.T.Fatalf("group %d has no leader after 30 s", id)
	return "", nil
}

func sum(dst, a, b []byte) []byte { return append(append(dst, a...), b...) }

// Logger returns a node's logger. Its output is shown at the end if the test fails or is verbose.
func (c *Cluster) Logger(name string) *slog.Logger {
	return slog.New(slog.NewTextHandler(&c.log, &slog.HandlerOptions{Level: slog.LevelInfo})).With("node", name)
}

// Log collects the log output of nodes. It is safe for concurrent use.
type Log struct {
	mu   sync.Mutex
	text strings.Builder
}

// Write implements io.Writer.
func (l *Log) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

// String returns everything that was logged.
func (l *Log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// Times returns how often a text occurs in the log.
func (l *Log) Times(what string) int { return strings.Count(l.String(), what) }

// Names returns n1, n2, …
func Names(n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprintf("n%d", i+1))
	}
	return names
}
