package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
)

// compareCmd compares builds of edgerelay. Each one has a node or a cluster of its own. They take turns in short
// slices, so that other activity on the machine affects all of them alike.
type compareCmd struct {
	Programs []string      `arg:"" name:"program" type:"existingfile" help:"Executables. All are compared with the first one."`
	Nodes    []int         `default:"1" help:"Cluster sizes. Each program runs in each of them. The load goes to all nodes."`
	CPU      float64       `name:"cpu" help:"CPU limit of each node, in cores. 0: no limit."`
	Fanout   int           `default:"1" help:"Webhooks that get every event."`
	Batch    int           `default:"1" help:"Events per request."`
	Pad      int           `default:"384" help:"Random bytes in each event. With the default, an event has 1 KB."`
	Orders   bool          `help:"Publish varied orders of 3.7 KB with random ids. --pad does not apply."`
	Conns    int           `default:"64" help:"Connections of the load generator."`
	Rate     float64       `help:"Events per second. 0: as fast as possible."`
	Rounds   int           `default:"30" help:"Slices of each program."`
	Slice    time.Duration `default:"1s" help:"Duration of a slice."`
	DataDir  string        `help:"Data directory. It is deleted at the end. Default: a temporary directory."`
}

// contender is a node or a cluster that takes turns with others.
type contender struct {
	name   string
	nodes  *child.Cluster
	load   *bench.Workload
	events int               // of the next slice
	slices []bench.ResultRow // the first one is the warm-up
}

// Run prints the median of each figure, and the median of its ratio to the first contender in the same round. It fails
// if a delivery is lost or duplicated.
func (c *compareCmd) Run(ctx context.Context) error {
	if min(slices.Min(append(c.Nodes, 1)), c.Fanout, c.Batch, c.Conns, c.Rounds) < 1 || c.Slice <= 0 {
		return errors.New("--nodes, --fanout, --batch, --conns, --rounds and --slice must be greater than 0")
	}
	b, err := bench.NewRunner(ctx, &bench.Command{Conns: c.Conns, Deliveries: 20_000})
	if err != nil {
		return err
	}
	defer b.Close()
	var all []*contender
	for _, program := range c.Programs {
		for _, size := range c.Nodes {
			nodes, err := bench.StartNodes(ctx, program, c.DataDir, size)
			if err != nil {
				return fmt.Errorf("%s: %w", program, err)
			}
			defer bench.Remove(nodes)
			x := &contender{name: program, nodes: nodes, events: max(2000/c.Fanout, 1)}
			if err := c.prepare(ctx, b, x); err != nil {
				return fmt.Errorf("%s: %w", program, err)
			}
			all = append(all, x)
		}
	}

	if err := c.takeTurns(ctx, b, all); err != nil {
		return err
	}
	c.print(all)
	return nil
}

// takeTurns gives each contender a warm-up, and a slice in every round.
func (c *compareCmd) takeTurns(ctx context.Context, b *bench.Runner, all []*contender) error {
	order := slices.Clone(all)
	for range 1 + c.Rounds {
		for _, x := range order {
			if err := c.measure(ctx, b, x); err != nil {
				return fmt.Errorf("%s: %w", x.name, err)
			}
		}
		slices.Reverse(order)
	}
	return nil
}

// prepare limits the CPU of the contender's nodes, and creates its webhooks.
func (c *compareCmd) prepare(ctx context.Context, b *bench.Runner, x *contender) error {
	if c.CPU > 0 {
		if err := x.nodes.LimitCPU(c.CPU); err != nil {
			return err
		}
	}
	loads, err := b.Prepare(ctx, x.nodes, c.Fanout, c.Batch)
	if err != nil {
		return err
	}
	x.load = loads[0]
	if c.Orders {
		x.load.Data = "orders"
	} else {
		x.load.Pad = c.Pad
	}
	return nil
}

// measure adds a slice to the contender. Its duration follows from the speed of the one before.
func (c *compareCmd) measure(ctx context.Context, b *bench.Runner, x *contender) error {
	if c.Rate > 0 {
		x.events = max(int(c.Rate*c.Slice.Seconds()), 1)
	}
	w := *x.load
	began := time.Now()
	seen, err := b.Observe(ctx, x.nodes, &w, x.events, c.Rate)
	if err != nil {
		return err
	}
	w.Sum()
	w.Row.Open.P50MS, w.Row.Open.P99MS, w.Row.Open.FloorMS = seen.P50MS, seen.P99MS, b.Stalls.P99MS
	w.Row.CoresPerNode = w.CPU / time.Since(began).Seconds() / float64(len(x.nodes.Nodes))
	x.slices = append(x.slices, w.Row)
	x.events = max(int(w.Row.AcceptedPerS*c.Slice.Seconds()), 1)
	return nil
}

func (c *compareCmd) print(all []*contender) {
	fmt.Printf("Webhooks per event: %d, events per request: %d. Medians of %d slices of %v, and ratios\n\n",
		c.Fanout, c.Batch, c.Rounds, c.Slice)

	columns := []figure{deliveredPerS, cpuPerDelivery, bytesWritten, nodeRSS, answerP99, deliveryP50, deliveryP99}
	if c.Rate > 0 {
		columns = append(columns, machineP99) // the machine's stalls are only measured at a fixed rate
	}
	printFigures("program", all, columns, func(f figure, x *contender) []float64 { return f.ratios(x, all[0]) })
}
