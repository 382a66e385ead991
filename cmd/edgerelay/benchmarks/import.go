package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/poll"
)

// importCmd measures how long orders take while a catalogue import is published and delivered. The import has its own
// processes for publishing and receiving. This process only publishes and receives the orders.
type importCmd struct {
	Programs   []string      `arg:"" name:"program" type:"existingfile" help:"Executables, which run in turn."`
	Nodes      []int         `default:"1" help:"Cluster sizes. Each program runs in each of them."`
	Events     int           `default:"200000" help:"Product updates of the import."`
	Fanout     int           `default:"10" help:"Webhooks that get the import."`
	Batch      int           `default:"500" help:"Product updates per request."`
	Conns      int           `default:"4" help:"Connections that publish the import."`
	Script     bool          `help:"Each webhook of the import runs a script."`
	Ordered    bool          `help:"The webhooks of the import are ordered, and each product is an ordering key."`
	Updates    int           `default:"4" help:"Updates of each product, with --ordered."`
	SameTenant bool          `help:"The orders belong to the tenant of the import."`
	Rate       float64       `default:"20" help:"Orders per second."`
	LostAfter  time.Duration `default:"1m" help:"Missing deliveries count as lost if none arrives for this long."`
	NodeFlag   []string      `sep:"none" help:"A flag for all nodes, such as --node-flag=--max-backlog=50000000."`
	DataDir    string        `help:"Data directory. It is deleted at the end. Default: a temporary directory."`
	DebugAddr  string        `help:"Address for profiles. If it is on 127.0.0.1, node 2 uses 127.0.0.2, and so on."`
}

// importResult has the measurements of one program in one cluster size.
type importResult struct {
	sent    *bench.LoadResult
	seen    bench.ReceiverResult
	lost    int64 // deliveries of the import
	orders  orderResult
	cpu     time.Duration // of all nodes
	peakRSS int64         // of the largest node
}

// Run prints a table for each program and cluster size. It fails if a delivery is lost, duplicated or out of order.
func (c *importCmd) Run(ctx context.Context) error {
	if min(slices.Min(append(c.Nodes, 1)), c.Events, c.Fanout, c.Batch, c.Conns, c.Updates) < 1 || c.Rate <= 0 {
		return errors.New("--nodes, --events, --fanout, --batch, --conns, --updates and --rate must be greater than 0")
	}
	fmt.Printf("%d product updates to %d webhooks, %g orders/s. Script: %t, ordered: %t, same tenant: %t\n",
		c.Events, c.Fanout, c.Rate, c.Script, c.Ordered, c.SameTenant)

	var failures []error
	for _, size := range c.Nodes {
		var first *importResult
		for _, program := range c.Programs {
			name := fmt.Sprintf("%s, nodes: %d", program, size)
			result, err := c.runProgram(ctx, program, size)
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			first = cmp.Or(first, result)

			result.print(name, first)
			if faults, found := result.faults(); found {
				failures = append(failures, fmt.Errorf("%s: %s", name, faults))
			}
		}
	}
	return errors.Join(failures...)
}

// runProgram measures an import on new nodes.
func (c *importCmd) runProgram(ctx context.Context, program string, size int) (*importResult, error) {
	r, err := bench.NewRunner(ctx, &bench.Command{Program: program, Nodes: size, DataDir: c.DataDir, DebugAddr: c.DebugAddr})
	if err != nil {
		return nil, err
	}
	defer r.Close()

	nodes, err := r.Start(ctx, c.NodeFlag...)
	if err != nil {
		return nil, err
	}
	defer bench.Remove(nodes)

	if err := c.subscribe(ctx, nodes, r.Receiver.URL); err != nil {
		return nil, err
	}

	orders, err := newOrderStream(ctx, nodes.Nodes, !c.SameTenant)
	if err != nil {
		return nil, err
	}
	defer orders.close()

	r.Printf("the import starts\n")
	return c.measure(ctx, nodes, r.Receiver.URL, orders)
}

func (c *importCmd) keys() bench.KeyLayout {
	if !c.Ordered {
		return bench.KeyLayout{}
	}
	return bench.KeyLayout{Batch: c.Batch, Updates: c.Updates}
}

// subscribe creates the webhooks of the import, and tells the receiver what to expect.
func (c *importCmd) subscribe(ctx context.Context, nodes *child.Cluster, receiver string) error {
	s := &bench.Side{Nodes: nodes, Ordered: c.Ordered}
	s.Event = bench.ShopEvents["stock"].EventType
	s.Expect = bench.PhaseSpec{Events: c.Events, Contains: `"sku":"SKU-`, Keys: c.keys(), Untimed: true}
	if c.Script {
		if err := bench.Pairs["script"].Change(ctx, s); err != nil {
			return err
		}
	}

	if err := s.CreateWebhooks(ctx, []string{receiver}, c.Fanout); err != nil {
		return err
	}
	return bench.Call(ctx, "POST", receiver+"/phase", s.Expect, nil)
}

// measure publishes the import, and publishes orders until the import is delivered.
func (c *importCmd) measure(
	ctx context.Context, nodes *child.Cluster, receiver string, orders *orderStream,
) (*importResult, error) {
	before, err := nodes.Usage()
	if err != nil {
		return nil, err
	}

	result := &importResult{}
	missingUpdates := func() (int64, error) {
		err := bench.Call(ctx, "GET", receiver+"/phase", nil, &result.seen)
		return int64(c.Events*c.Fanout) - result.seen.Received, err
	}
	err = orders.publishDuring(ctx, c.Rate, func(ctx context.Context) (err error) {
		result.sent, err = bench.Publish(ctx, nodes.Nodes, c.Conns, c.Batch, "--event", bench.ShopEvents["stock"].EventType,
			"--data=stock", fmt.Sprint("--events=", c.Events), fmt.Sprint("--updates=", c.keys().Updates))
		if err != nil {
			return err
		}
		return awaitArrivals(ctx, c.LostAfter, missingUpdates)
	})
	if err != nil {
		return nil, err
	}
	if err := awaitArrivals(ctx, c.LostAfter, orders.missing); err != nil {
		return nil, err
	}

	result.cpu = -before.CPU
	for _, node := range nodes.Nodes {
		usage, err := node.Usage()
		if err != nil {
			return nil, err
		}
		result.cpu += usage.CPU
		result.peakRSS = max(result.peakRSS, usage.PeakRSS)
	}

	const duplicateWait = 2 * time.Second // longer than the delay of a first retry
	if !sleep.For(ctx, duplicateWait) {
		return nil, ctx.Err()
	}
	start := time.UnixMicro(result.sent.StartUS)
	result.orders = orders.result(start, start.Add(time.Duration(result.sent.Seconds*float64(time.Second))))
	result.lost, err = missingUpdates()
	return result, err
}

// awaitArrivals waits until no delivery is missing, or until none has arrived for the time of patience.
func awaitArrivals(ctx context.Context, patience time.Duration, missing func() (int64, error)) error {
	var last int64
	var progress time.Time
	return poll.Until(ctx, func() (bool, error) {
		n, err := missing()
		if n != last {
			last = n
			progress = time.Now()
		}
		return n == 0 || time.Since(progress) > patience, err
	})
}

// faults describes the wrong deliveries of the import and the orders, and reports whether there are any.
func (r *importResult) faults() (text string, found bool) {
	lost := r.lost + r.orders.lost
	doubled := r.seen.Doubled + r.orders.doubled
	text = fmt.Sprintf("%d lost, %d doubled, %d out of order, %d malformed", lost, doubled, r.seen.Early, r.seen.Forged)
	return text, lost+doubled+r.seen.Early+r.seen.Forged > 0
}

func (r *importResult) secondsToDeliver() float64 {
	return float64(max(r.seen.LastUS-r.sent.StartUS, 0)) / 1e6
}

// print prints the result. first is the result of the first program with as many nodes.
func (r *importResult) print(name string, first *importResult) {
	fmt.Printf("\n%s\n\n| orders | count | p50 | p99 | max |\n| --- | ---: | ---: | ---: | ---: |\n", name)
	printDelays("publish to 202", r.orders.all.accepted)
	printDelays("publish to 202, while the import is published", r.orders.during.accepted)
	printDelays("publish to receiver", r.orders.all.arrived)
	printDelays("publish to receiver, while the import is published", r.orders.during.arrived)
	printDelays("the benchmark's own delay, included above", r.orders.all.sent)

	fmt.Printf("\nImport: accepted after %.1f s, delivered after %.1f s (%.2f of the first program)\n",
		r.sent.Seconds, r.secondsToDeliver(), r.secondsToDeliver()/first.secondsToDeliver())
	fmt.Printf("Refused and repeated requests: %d of the import, %d of orders\n", r.sent.Refused, r.orders.refused)
	fmt.Printf("Node CPU: %.1f s, %.1f µs per delivery. Peak RSS of a node: %d MB\n",
		r.cpu.Seconds(), r.cpu.Seconds()*1e6/float64(r.seen.Received), r.peakRSS>>20)
	faults, _ := r.faults()
	fmt.Println("Deliveries:", faults)
}

func printDelays(name string, delays []time.Duration) {
	n := len(delays)
	if n == 0 {
		fmt.Printf("| %s | 0 | | | |\n", name)
		return
	}

	slices.Sort(delays)
	ms := func(i int) float64 { return delays[i].Seconds() * 1000 }
	fmt.Printf("| %s | %d | %.1f ms | %.1f ms | %.1f ms |\n", name, n, ms(n/2), ms(n*99/100), ms(n-1))
}
