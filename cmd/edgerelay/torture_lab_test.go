//go:build linux && e2e

package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/omnisales/edgerelay/cluster/nettest"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/poll"
	"github.com/omnisales/edgerelay/sdk/client"
)

// lab has nodes on separate hosts, and one more host for publishers and the receiver.
type lab struct {
	testing.TB
	rng     *rand.Rand // used only by the goroutine that causes faults
	net     *nettest.Network
	outside *nettest.Host
	http    *http.Client // outside
	hosts   []*nettest.Host
	nodes   []*child.Process
	disk    int // the node that has its own disk
	dir     string
	logs    []*os.File
	peers   []string
	report  report
	load    *tortureLoad
	seen    *tortureReceiver
}

const (
	labKey   = "an-admin-key-of-the-test"
	labDisk  = 2 << 30
	labQuiet = 2 * time.Minute // nothing takes longer, unless it never ends
)

func newLab(t testing.TB, size int, seed uint64) *lab {
	l := &lab{TB: t, rng: rand.New(rand.NewPCG(seed, 0)), net: nettest.New(seed), nodes: make([]*child.Process, size), dir: t.TempDir(), disk: size - 1}
	t.Cleanup(l.close)
	l.outside = l.host(100)
	l.http = &http.Client{Transport: &http.Transport{DialContext: l.outside.DialContext, MaxIdleConnsPerHost: 256}}
	var names []string
	for i := range size {
		l.hosts = append(l.hosts, l.host(byte(i+1)))
		l.peers = append(l.peers, l.hosts[i].Addr.String()+":7070")
		names = append(names, child.NodeName(i))
		log, err := os.Create(filepath.Join(t.ArtifactDir(), child.NodeName(i)+".log"))
		l.check(err)
		l.logs = append(l.logs, log)
	}
	clitest.Local(t, append([]string{"cluster", "init-ca", "--dir", l.dir}, names...)...).Want(t, 0)
	l.check(os.WriteFile(filepath.Join(l.dir, "admin.key"), []byte(labKey), 0o600))
	l.makeDisk()
	l.start(l.all()...)
	return l
}

// check fails the test if the environment doesn't work.
func (l *lab) check(err error) {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
}

func (l *lab) host(number byte) *nettest.Host {
	h, err := l.net.Host(number)
	l.check(err)
	return h
}

// makeDisk gives one node a disk that is small enough to be filled.
func (l *lab) makeDisk() {
	image, at := filepath.Join(l.dir, "disk"), l.data(l.disk)
	l.check(os.WriteFile(image, nil, 0o600))
	l.check(os.Truncate(image, labDisk))
	l.check(os.Mkdir(at, 0o700))
	for _, args := range [][]string{{"mkfs.ext4", "-q", "-m", "0", image}, {"mount", "-o", "loop", image, at}} {
		if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
			l.Fatalf("%v: %v %s (needs root, loop devices, and Debian's packages e2fsprogs and mount)", args, err, out)
		}
	}
}

func (l *lab) close() {
	for _, n := range l.nodes {
		if n != nil {
			_ = n.Cmd.Process.Signal(syscall.SIGCONT) // may have ended
			n.Kill()
		}
	}
	for _, log := range l.logs {
		log.Close()
	}
	_ = unix.Unmount(l.data(l.disk), unix.MNT_DETACH) // may not be mounted
	if l.http != nil {
		l.http.CloseIdleConnections()
	}
	if err := l.net.Close(); err != nil {
		l.Error(err)
	}
}

func (l *lab) data(i int) string { return filepath.Join(l.dir, child.NodeName(i)) }

func (l *lab) all() (nodes []int) {
	for i := range l.nodes {
		nodes = append(nodes, i)
	}
	return nodes
}

func (l *lab) url(i int) string { return "http://" + l.hosts[i].Addr.String() + ":8080" }

// start starts or restarts nodes, and waits until all are ready.
func (l *lab) start(nodes ...int) {
	l.Helper()
	errs := make([]error, len(nodes))
	var wg sync.WaitGroup
	for at, i := range nodes {
		wg.Go(func() { errs[at] = l.startNode(i) })
	}
	wg.Wait()
	l.check(errors.Join(errs...))
	l.ready()
}

func (l *lab) startNode(i int) (err error) {
	file := func(name string) string { return filepath.Join(l.dir, name) }
	ctx, cancel := context.WithTimeout(context.Background(), labQuiet)
	defer cancel()
	l.nodes[i], err = child.StartWith(ctx, l.hosts[i].Start, l.logs[i], "serve", "--data-dir", l.data(i), "--http-addr", l.hosts[i].Addr.String()+":8080", "--admin-key-file", file("admin.key"),
		"--allow-destinations", "198.18.0.0/24", "--node-id", child.NodeName(i), "--cluster-addr", l.peers[i], "--join", strings.Join(l.peers, ","), "--bootstrap-expect", fmt.Sprint(len(l.peers)),
		"--cluster-ca", file("ca.pem"), "--cluster-cert", file(child.NodeName(i)+".pem"), "--cluster-key", file(child.NodeName(i)+".key"), "--log-format", "json")
	return err
}

// ready waits until every node is ready, and every partition has a leader and three voters that have nearly caught up.
func (l *lab) ready() {
	l.Helper()
	began := time.Now()
	l.until("every node is ready", func() bool {
		for i := range l.nodes {
			resp, err := l.http.Get(l.url(i) + "/readyz")
			if err != nil {
				return false
			}
			resp.Body.Close()
			if resp.StatusCode != 200 {
				return false
			}
		}
		c := l.cluster(l.rng.IntN(len(l.nodes)))
		if c == nil {
			return false
		}
		votes, want := 0, 3*len(c.Partitions)+min((len(c.Nodes)-1)/2*2+1, 5)
		for _, n := range c.Nodes {
			votes += n.Voters
		}
		return votes == want && c.MetaLeader != "" && !slices.ContainsFunc(c.Nodes, func(n client.Node) bool { return n.Status != "ready" || len(n.CannotReach) > 0 }) &&
			!slices.ContainsFunc(c.Partitions, func(p client.Partition) bool { return p.Leader == "" || p.Lag > 200 })
	})
	l.Logf("all ready after %v", time.Since(began).Round(time.Millisecond))
}

// until waits for a condition that has to become true, even on a slow machine.
func (l *lab) until(what string, ready func() bool) {
	l.Helper()
	ctx, cancel := context.WithTimeout(l.Context(), labQuiet)
	defer cancel()
	if err := poll.Until(ctx, func() (bool, error) { return ready(), nil }); err != nil {
		for i := range l.nodes {
			l.Logf("%s: %+v", child.NodeName(i), l.cluster(i))
		}
		l.Fatalf("%s: %v (the nodes' logs: -artifacts)", what, err)
	}
}

func (l *lab) api(i int) *client.Client {
	c, err := client.New(client.Options{Server: l.url(i), Key: labKey, HTTP: l.http, Timeout: 5 * time.Second, Retries: 4})
	l.check(err)
	return c
}

// cluster returns the cluster as a node sees it, or nil if the node doesn't respond.
func (l *lab) cluster(i int) *client.Cluster {
	c, err := l.api(i).GetCluster(l.Context())
	if err != nil {
		return nil
	}
	return c
}

// openOf returns the open partitions. A slow copy to a wiped disk replaces them with as many new ones.
func openOf(c *client.Cluster) []client.Partition {
	return slices.DeleteFunc(slices.Clone(c.Partitions), func(p client.Partition) bool { return p.State != "open" })
}

// leaders returns the nodes that lead the open partitions and the metadata group.
func (l *lab) leaders() (partitions []int, meta int) {
	l.Helper()
	l.until("leaders", func() bool {
		c := l.cluster(l.rng.IntN(len(l.nodes)))
		if c == nil {
			return false
		}
		partitions, meta = nil, l.index(c.MetaLeader)
		for _, p := range openOf(c) {
			partitions = append(partitions, l.index(p.Leader))
		}
		return meta >= 0 && !slices.Contains(partitions, -1)
	})
	return partitions, meta
}

func (l *lab) index(name string) int {
	return slices.IndexFunc(l.all(), func(i int) bool { return child.NodeName(i) == name })
}

// partitionsOf returns the partitions that a node leads.
func (l *lab) partitionsOf(node int) (led []int) {
	partitions, _ := l.leaders()
	for p, at := range partitions {
		if at == node {
			led = append(led, p)
		}
	}
	return led
}

// holders returns the nodes that have a replica of a partition.
func (l *lab) holders(partition int) (nodes []int) {
	l.until("a partition", func() bool {
		c := l.cluster(l.rng.IntN(len(l.nodes)))
		if c == nil {
			return false
		}
		for _, name := range openOf(c)[partition].Replicas {
			nodes = append(nodes, l.index(name))
		}
		return true
	})
	return nodes
}

// transfer moves the leadership of a partition to another replica, like a planned transfer by an operator.
func (l *lab) transfer(partition, from int) {
	others := slices.DeleteFunc(l.holders(partition), func(node int) bool { return node == from })
	l.transferTo(partition, others[l.rng.IntN(len(others))])
}

func (l *lab) transferTo(partition, to int) {
	l.Helper()
	l.until("a transfer", func() bool {
		c := l.cluster(to)
		if c == nil {
			return false
		}
		_, err := l.api(to).TransferPartition(l.Context(), openOf(c)[partition].ID, child.NodeName(to))
		return err == nil
	})
}

// moveLeadersAway moves the leadership of all partitions away from a node.
func (l *lab) moveLeadersAway(node int) {
	for _, p := range l.partitionsOf(node) {
		l.transfer(p, node)
	}
}

func (l *lab) other(node int) int { return (node + 1 + l.rng.IntN(len(l.nodes)-1)) % len(l.nodes) }

// spread rebalances the leaders and waits until that is done, so that a fault of one leader doesn't affect all
// partitions.
func (l *lab) spread() {
	l.Helper()

	// After a broken link has failed several times, its ends wait longer than labQuiet before they lead again.
	waitsForLink := func(n client.Node) bool {
		return slices.ContainsFunc(n.Problems, func(p client.NodeProblem) bool { return p.Kind == "link" })
	}
	l.check(poll.Until(l.Context(), func() (bool, error) {
		c := l.cluster(l.rng.IntN(len(l.nodes)))
		return c == nil || !slices.ContainsFunc(c.Nodes, waitsForLink), nil
	}))

	l.until("a rebalance", func() bool {
		_, err := l.api(l.rng.IntN(len(l.nodes))).Rebalance(l.Context())
		return err == nil
	})
	l.until("leaders are spread", func() bool {
		c := l.cluster(l.rng.IntN(len(l.nodes)))
		return c != nil && !slices.ContainsFunc(c.Partitions, func(p client.Partition) bool { return p.Leader != p.Replicas[0] })
	})
}
