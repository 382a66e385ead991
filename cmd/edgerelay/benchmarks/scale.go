package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
)

// scaleCmd compares clusters of several sizes on one machine. In its last measurement, each node is limited to a share
// of a core. The share is small enough that all processes fit on the machine, so the nodes are the bottleneck.
type scaleCmd struct {
	Nodes     []int         `default:"1,3,6,9" help:"Cluster sizes to measure. Larger clusters grow from three nodes."`
	New       []int         `help:"Sizes of further clusters, which start with all their nodes."`
	PerNode   []int         `name:"partitions-per-node" default:"0" help:"Numbers to compare. 0: the cluster decides."`
	Stored    int           `default:"10000" help:"Orders that a cluster gets for every three nodes, as it grows."`
	Delay     time.Duration `default:"1ms" help:"Delay between nodes, in each direction."`
	CPU       float64       `name:"cpu" default:"0.12" help:"CPU limit of each node, in cores. 0: no limit."`
	Fanout    int           `default:"10" help:"Webhooks that get every event."`
	For       time.Duration `default:"15s" help:"Duration of each measurement of a cluster, in all rounds together."`
	Rounds    int           `default:"5" help:"Turns of each cluster in a measurement."`
	DataDir   string        `help:"Data directory. It is deleted at the end. Default: a temporary directory."`
	DebugAddr string        `help:"Address for profiles of the last cluster, on 127.0.0.1. Node 2 uses 127.0.0.2."`
	Program   string        `type:"existingfile" help:"Executable of the nodes. Default: this program."`
}

const (
	connsPerNode  = 32
	warmUpPerNode = 200 // events
	lightRate     = 50  // events per second
)

// Run prints a table for each measurement. It fails if a delivery is lost or duplicated.
func (c *scaleCmd) Run(ctx context.Context) error {
	counts := slices.Concat(c.Nodes, c.New, []int{c.Stored, c.Fanout, c.Rounds})
	if len(c.Nodes) == 0 || slices.Min(counts) < 1 || c.For <= 0 {
		return errors.New("--nodes, --new, --stored, --fanout, --rounds and --for must be greater than 0")
	}
	if len(c.PerNode) == 0 || slices.Min(c.PerNode) < 0 || c.CPU < 0 || c.Delay < 0 {
		return errors.New("--partitions-per-node, --cpu and --delay must be 0 or more")
	}

	dir, err := os.MkdirTemp(c.DataDir, "edgerelay-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	b, err := bench.NewRunner(ctx, &bench.Command{Conns: connsPerNode})
	if err != nil {
		return err
	}
	defer b.Close()

	clusters := c.plan(dir)
	for _, s := range clusters {
		defer s.nodes.Stop()
	}
	if err := bench.Parallel(len(clusters), func(i int) error { return clusters[i].build(ctx, c.Stored) }); err != nil {
		return err
	}

	var all []*contender
	for _, s := range clusters {
		loads, err := b.Prepare(ctx, s.nodes, c.Fanout, 1)
		if err != nil {
			return err
		}

		load := loads[0]
		load.Data = "orders"
		load.Conns = connsPerNode * s.size
		all = append(all, &contender{name: s.String(), nodes: s.nodes, load: load})
	}
	return c.measure(ctx, b, all)
}

// measure limits the CPU last, because the pauses of a limited node would dominate its latency.
func (c *scaleCmd) measure(ctx context.Context, b *bench.Runner, all []*contender) error {
	fmt.Printf("%d cores, %v between nodes. Single orders with ids go to all nodes in turn. Fan-out %d.\n"+
		"Medians of %d rounds. In parentheses: the last row divided by this one.\n",
		runtime.NumCPU(), c.Delay, c.Fanout, c.Rounds)

	fmt.Print("\nFull load, without a CPU limit:\n\n")
	if err := c.compare(ctx, b, all, 0, deliveredPerS, cpuPerDelivery, coresPerNode, answerP99); err != nil {
		return err
	}

	fmt.Printf("\n%d events/s, without a CPU limit:\n\n", lightRate)
	if err := c.compare(ctx, b, all, lightRate, answerP50, answerP99, coresPerNode); err != nil {
		return err
	}

	if c.CPU == 0 {
		return nil
	}
	for _, x := range all {
		if err := x.nodes.LimitCPU(c.CPU); err != nil {
			return err
		}
	}

	fmt.Printf("\nFull load, with %g of a core for each node:\n\n", c.CPU)
	return c.compare(ctx, b, all, 0, deliveredPerS, cpuPerDelivery, coresPerNode, answerP99)
}

// compare lets the clusters take turns at a rate, or at full load if it is 0, and prints a table.
func (c *scaleCmd) compare(ctx context.Context, b *bench.Runner, all []*contender, rate float64, columns ...figure) error {
	for _, x := range all {
		x.slices = nil
		x.events = warmUpPerNode * len(x.nodes.Nodes)
	}

	turns := compareCmd{Rate: rate, Rounds: c.Rounds, Slice: c.For / time.Duration(c.Rounds)}
	if err := turns.takeTurns(ctx, b, all); err != nil {
		return err
	}

	last := all[len(all)-1]
	printFigures("cluster", all, columns, func(f figure, x *contender) []float64 { return f.ratios(last, x) })
	return nil
}
