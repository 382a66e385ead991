package servertest

import (
	"context"
	"math/rand/v2"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/alecthomas/kong"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/cluster/testcheck"
	"github.com/omnisales/edgerelay/relay/server"
)

// Node is one run of a node. It stops when the test ends.
type Node struct {
	API
	Dir string // has the node's files, such as secret.key; the databases are in memory

	t        testing.TB
	server   *server.Node
	host     host
	disk     *vfs.MemFS // nil: the databases are in Dir
	diskSize atomic.Uint64
	diskFree atomic.Uint64
	flags    []string
	log      clustertest.Log
	stopOnce sync.Once

	// With -grown, a Node may stand for a whole cluster.
	cluster *Cluster
	members []*Node
}

// Start starts a node with flags of `edgerelay serve`, and waits until it is ready.
func Start(t testing.TB, flags ...string) *Node {
	t.Helper()
	if *grown {
		return startGrown(t, flags)
	}
	return newNode(t, t.TempDir(), vfs.NewCrashableMem(), flags).mustStart()
}

// StartOnDisk does the same as Start with the databases in a real directory, for tests that look at them.
func StartOnDisk(t testing.TB, dir string, flags ...string) *Node {
	t.Helper()
	OnOneNode(t, OwnTopology)
	return newNode(t, dir, nil, flags).mustStart()
}

// Refusal returns the error of a node that must not start.
func Refusal(t testing.TB, dir string, flags ...string) error {
	t.Helper()
	err := newNode(t, dir, nil, flags).start()
	if err == nil {
		t.Fatal("the node has started")
	}
	return err
}

// Restart starts the node again with its data and the given flags. It stops the node first if it is running.
func (n *Node) Restart(flags ...string) *Node {
	n.t.Helper()
	n.Stop()
	if n.cluster != nil {
		return n.cluster.restartAll(flags)
	}
	return newNode(n.t, n.Dir, n.disk, flags).mustStart()
}

func newNode(t testing.TB, dir string, disk *vfs.MemFS, flags []string) *Node {
	flags = append([]string{"--data-dir", dir, "--http-addr", "127.0.0.1:0", "--cluster-addr", FreeAddress(),
		"--log-format", "json", "--log-level", "debug"}, flags...)
	return &Node{Dir: dir, t: t, host: newHost(), disk: disk, flags: flags}
}

func (n *Node) mustStart() *Node {
	n.t.Helper()
	testcheck.NoError(n.t, n.start())
	n.WaitReady(n.t)
	return n
}

func (n *Node) start() error {
	var config server.Config
	if _, err := kong.Must(&config, server.FlagVars).Parse(n.flags); err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	machine := server.Machine{
		Version:  "test",
		Compiler: []string{self, "compile-plugin"},
		Log:      &n.log,
		Listen:   n.host.listen,
		Dial:     n.host.dial,
		Resolver: resolver{},
		Memory:   4 << 30,
		// A compiler that gets too little CPU time is started again after a timeout, but not in virtual time.
		EagerCompiler: true,
	}
	if n.disk != nil {
		machine.Disk = memoryDisk{n.disk, &n.diskSize, &n.diskFree}
	}
	ctx, cancel := context.WithTimeout(n.t.Context(), Timeout)
	defer cancel()
	if n.server, err = server.Start(ctx, config, machine); err != nil {
		return err
	}
	n.URL = n.server.URL()
	n.t.Cleanup(func() {
		n.Stop()
		if log := n.Log(); n.t.Failed() {
			n.t.Logf("the log of the node at %s ends with\n%s", n.URL, log[max(0, len(log)-4<<10):])
		}
	})
	return nil
}

// Stop stops the node as SIGTERM does. The test fails if the node does.
func (n *Node) Stop() {
	if n.onMembers((*Node).Stop) {
		return
	}
	n.stopOnce.Do(func() {
		if err := n.server.Stop(); err != nil {
			n.t.Errorf("the node at %s has failed: %v", n.URL, err)
		}
	})
}

// Kill acts like kill -9: all connections break, and the disk keeps what was written until now.
func (n *Node) Kill() {
	if n.onMembers((*Node).Kill) {
		return
	}
	n.stopOnce.Do(func() {
		n.host.Kill()
		n.disk = n.Disk()
		var stopping sync.WaitGroup
		stopping.Go(func() { _ = n.server.Stop() }) // nobody sees what it does
		n.t.Cleanup(stopping.Wait)
	})
}

// Failure waits until the node ends by itself, and returns the reason.
func (n *Node) Failure() (err error) {
	n.t.Helper()
	select {
	case <-n.server.Done():
	case <-time.After(Timeout):
		n.t.Fatal("the node still runs")
	}
	n.stopOnce.Do(func() { err = n.server.Stop() })
	return err
}

// Disk returns a copy of the disk with the node's databases, as it is now.
func (n *Node) Disk() *vfs.MemFS {
	if n.cluster != nil {
		OnOneNode(n.t, OwnTopology)
	}
	return n.disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(1, 1))})
}

// Log returns everything that the node has logged, as lines of JSON.
func (n *Node) Log() (log string) {
	for _, member := range n.members {
		log += member.Log()
	}

	return log + n.log.String()
}
