package bench

import (
	"context"
	"fmt"
	"runtime"
	"time"
)

// scaleCmd measures clusters of several sizes on one machine. Each node is limited to a share of a core. The share is
// small enough that all nodes, the load generator and the receiver fit on the machine, so the nodes are the bottleneck
// and not the machine.
type scaleCmd struct {
	Nodes   []int         `default:"1,3,6,9" help:"Cluster sizes to measure."`
	CPU     float64       `name:"cpu" default:"0.12" help:"CPU limit of each node, in cores."`
	Fanout  int           `default:"10" help:"Webhooks that get every event."`
	For     time.Duration `default:"15s" help:"Duration of each measurement."`
	DataDir string        `help:"Data directory. It is deleted at the end. Default: a temporary directory."`
}

// Run prints a row for each size. It fails if a delivery is lost or duplicated.
func (c *scaleCmd) Run(ctx context.Context) error {
	fmt.Printf("%d cores. Each node may use %.2f of a core. Fan-out %d, one event per request, sent to all nodes in turn\n\n", runtime.NumCPU(), c.CPU, c.Fanout)
	fmt.Println("| nodes | delivered/s | compared to the size before | used of the CPU limit | node CPU per delivery | 202 p99 |\n| ---: | ---: | ---: | ---: | ---: | ---: |")
	before := 0.0
	for _, n := range c.Nodes {
		row, used, err := c.measure(ctx, n)
		if err != nil {
			return fmt.Errorf("%d nodes: %w", n, err)
		}
		times := "-"
		if before > 0 {
			times = fmt.Sprintf("%.2f", row.DeliveredPerS/before)
		}
		before = row.DeliveredPerS
		fmt.Printf("| %d | %.0f | %s | %.0f %% | %.0f µs | %.0f ms |\n", n, row.DeliveredPerS, times, used*100, row.CPUPerDeliveryUS, row.AnswerP99MS)
	}
	return nil
}

// measure returns the measurements of a cluster with size nodes, and how much of its CPU limit it used.
func (c *scaleCmd) measure(ctx context.Context, size int) (row *resultRow, used float64, err error) {
	b, err := NewRunner(ctx, &Command{Nodes: size, Conns: 32 * size, DataDir: c.DataDir})
	if err != nil {
		return nil, 0, err
	}
	defer b.Close()
	nodes, err := b.start(ctx)
	if err != nil {
		return nil, 0, err
	}
	defer remove(nodes)
	if err := nodes.LimitCPU(c.CPU); err != nil {
		return nil, 0, err
	}
	// A short first run warms up the cluster, and determines how long the second run has to be.
	b.cmd.Deliveries = 20_000 * size
	all, err := b.Prepare(ctx, nodes, c.Fanout, 1)
	if err != nil {
		return nil, 0, err
	}
	trial := *all[0]
	if err := b.closed(ctx, nodes, &trial, b.cmd.Deliveries/c.Fanout/4); err != nil {
		return nil, 0, err
	}
	trial.sum()
	began := time.Now()
	if err := b.closed(ctx, nodes, all[0], int(trial.row.DeliveredPerS*c.For.Seconds())/c.Fanout); err != nil {
		return nil, 0, err
	}
	all[0].sum()
	return &all[0].row, all[0].cpu / (time.Since(began).Seconds() * c.CPU * float64(size)), nil
}
