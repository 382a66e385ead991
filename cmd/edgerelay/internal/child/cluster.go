package child

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// Cluster is a cluster of nodes on loopback. Each node is a process of its own.
type Cluster struct {
	Dir     string
	Peers   []string      // their cluster addresses
	Program string        // the executable that Start runs; empty: this program
	Flags   []string      // as for StartCluster
	Delay   time.Duration // between nodes, in each direction
	Nodes   []*Process

	advertised []string // by node: its address in Peers, or with a Delay that of its proxy
	proxies    []net.Listener
}

// StartCluster starts size nodes that form a cluster, or a single node. program is their executable, or "" for this
// program. In flags, {node} stands for the name of each node, and {number} for its number, from 1.
func StartCluster(ctx context.Context, program, dir string, size int, flags ...string) (*Cluster, error) {
	c := &Cluster{Dir: dir, Program: program, Flags: flags}
	if err := c.Bootstrap(ctx, size); err != nil {
		c.Stop()
		return nil, err
	}
	return c, nil
}

// Bootstrap starts the first nodes of a cluster. The caller has to call Stop, also after an error.
func (c *Cluster) Bootstrap(ctx context.Context, size int) error {
	for range size {
		if err := c.reserveNode(); err != nil {
			return err
		}
	}

	ctx, giveUp := context.WithCancel(ctx)
	defer giveUp()
	errs := make([]error, size)
	var wg sync.WaitGroup
	for i := range size {
		wg.Go(func() {
			if errs[i] = c.Start(ctx, i); errs[i] != nil {
				giveUp() // the other nodes wait for this one
			}
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

// reserveNode chooses the addresses of another node.
func (c *Cluster) reserveNode() error {
	free, err := FreeAddresses(1)
	if err != nil {
		return err
	}

	advertised := free[0]
	if c.Delay > 0 {
		proxy, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return err
		}
		go serveDelayed(proxy, free[0], c.Delay)
		c.proxies = append(c.proxies, proxy)
		advertised = proxy.Addr().String()
	}

	c.Peers = append(c.Peers, free[0])
	c.advertised = append(c.advertised, advertised)
	c.Nodes = append(c.Nodes, nil)
	return nil
}

// given has the addresses that FreeAddresses returned, so that clusters that start at the same time get different ones.
var given sync.Map

// FreeAddresses returns n loopback addresses that are free now. Their ports are below the range for outgoing
// connections, which on a busy system would take a port before the node opens it.
func FreeAddresses(n int) (addresses []string, err error) {
	for tries := 0; len(addresses) < n; tries++ {
		l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", 10_000+rand.IntN(20_000)))
		switch {
		case err == nil:
			defer l.Close()
			if _, taken := given.LoadOrStore(l.Addr().String(), true); !taken {
				addresses = append(addresses, l.Addr().String())
			}
		case tries > 100:
			return nil, err
		}
	}
	return addresses, nil
}

// NodeName returns the name of a node by its index, such as node-1 for 0.
func NodeName(i int) string { return fmt.Sprintf("node-%d", i+1) }

// Start starts or restarts a node.
func (c *Cluster) Start(ctx context.Context, i int) (err error) {
	start := func(cmd *exec.Cmd) error {
		if c.Program != "" {
			cmd.Path, cmd.Args[0] = c.Program, c.Program
		}
		return cmd.Start()
	}
	c.Nodes[i], err = StartWith(ctx, start, io.Discard, c.Args(i)...)
	return err
}

// Args returns the command line of a node.
func (c *Cluster) Args(i int) []string {
	args := []string{"serve", "--data-dir", c.DataDir(i), "--http-addr", "127.0.0.1:0", "--log-format", "json", "--node-id", NodeName(i), "--cluster-addr", c.Peers[i]}
	if len(c.Peers) > 1 {
		args = append(args, "--join", strings.Join(c.advertised, ","), "--bootstrap-expect", fmt.Sprint(len(c.Peers)))
	}
	if c.Delay > 0 {
		args = append(args, "--advertise-addr", c.advertised[i])
	}
	own := strings.NewReplacer("{node}", NodeName(i), "{number}", fmt.Sprint(i+1))
	for _, flag := range c.Flags {
		args = append(args, own.Replace(flag))
	}
	return args
}

// DataDir returns the data directory of a node.
func (c *Cluster) DataDir(i int) string { return filepath.Join(c.Dir, NodeName(i)) }

// Add starts another node, which joins the cluster.
func (c *Cluster) Add(ctx context.Context) error {
	if err := c.reserveNode(); err != nil {
		return err
	}
	return c.Start(ctx, len(c.Nodes)-1)
}

// Stop stops all nodes.
func (c *Cluster) Stop() {
	var wg sync.WaitGroup
	for _, n := range c.Nodes {
		if n != nil {
			wg.Go(n.Stop)
		}
	}
	wg.Wait()

	for _, proxy := range c.proxies {
		proxy.Close()
	}
}

// Index returns the index of the node with that name, or -1.
func (c *Cluster) Index(name string) int {
	for i := range c.Nodes {
		if NodeName(i) == name {
			return i
		}
	}
	return -1
}
