package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
)

// joinCmd measures how copies affect publishers. It fills three nodes, then publishes at a steady rate before a fourth
// node joins, while it replaces the third, and afterwards. A node that only joined would get no copies.
type joinCmd struct {
	Bytes   int64         `default:"1000000000" help:"Bytes of event data that each of the three nodes stores before the fourth joins."`
	Rate    int           `default:"200" help:"Events per second, sent to the first two nodes in turn."`
	For     time.Duration `default:"10s" help:"Duration of a measurement. There are three before and three after the join, and as many as needed while data is copied."`
	DataDir string        `help:"Data directory. It is deleted at the end. Default: a temporary directory."`
}

// Run prints the latency of accepted publishes before, during and after the join.
func (c *joinCmd) Run(ctx context.Context) error {
	nodes, err := bench.StartNodes(ctx, "", c.DataDir, 3)
	if err != nil {
		return err
	}
	defer bench.Remove(nodes)
	const pad = 48 << 10
	if _, err := bench.Publish(ctx, nodes.Nodes, 4, 20, "--events", strconv.FormatInt(c.Bytes/pad*3/4, 10), "--pad", strconv.Itoa(pad)); err != nil {
		return err
	}

	before := joinPhase{name: "before"}
	meanwhile := joinPhase{name: "while it is copied"}
	after := joinPhase{name: "after"}
	if err := c.measure(ctx, nodes, &before, 3); err != nil {
		return err
	}
	began := time.Now()
	if err := nodes.Add(ctx); err != nil {
		return err
	}
	if err := nodes.Nodes[0].Client().RemoveNode(ctx, child.NodeName(2), true); err != nil {
		return err
	}
	for done := false; !done; {
		if err := c.measure(ctx, nodes, &meanwhile, 1); err != nil {
			return err
		}
		if done, err = joined(ctx, nodes); err != nil {
			return err
		}
	}
	took := time.Since(began)
	if err := c.measure(ctx, nodes, &after, 3); err != nil {
		return err
	}
	fmt.Printf("%d MB of events on each of three nodes, %d events published per second. The fourth node had replaced the third after %v\n\n", c.Bytes/1e6, c.Rate, took.Round(time.Second))
	fmt.Printf("| | 202 p99, each %v | median | machine stalled |\n| --- | --- | ---: | ---: |\n", c.For)
	for _, p := range []*joinPhase{&before, &meanwhile, &after} {
		fmt.Printf("| %s | %.1f ms | %.1f ms | %.1f %%, longest %.1f ms |\n", p.name, p.p99, median(p.p99), 100*p.still.Stood.Seconds()/max(p.still.Watched.Seconds(), 1e-9), p.still.LongestMS)
	}
	fmt.Printf("\n%.2f times as long as before the join, %.2f times as long as after it\n", median(meanwhile.p99)/median(before.p99), median(meanwhile.p99)/median(after.p99))
	return nil
}

func median(all []float64) float64 { return slices.Sorted(slices.Values(all))[len(all)/2] }

type joinPhase struct {
	name  string
	p99   []float64
	still bench.StallDetector
}

// measure publishes at the configured rate the given number of times, and adds the p99 latencies to p.
func (c *joinCmd) measure(ctx context.Context, nodes *child.Cluster, p *joinPhase, times int) error {
	defer p.still.Watch()()
	for range times {
		sent, err := bench.Publish(ctx, nodes.Nodes[:2], 4, 1, "--events", strconv.Itoa(int(c.For.Seconds()*float64(c.Rate))), "--rate", strconv.Itoa(c.Rate))
		if err != nil {
			return err
		}
		p.p99 = append(p.p99, sent.P99MS)
	}
	return nil
}

// joined reports whether the fourth node has a replica of every partition.
func joined(ctx context.Context, nodes *child.Cluster) (bool, error) {
	now, err := nodes.Nodes[0].Client().GetCluster(ctx)
	if err != nil {
		return false, err
	}
	held := 0
	for _, p := range now.Partitions {
		if slices.Contains(p.Replicas, child.NodeName(3)) {
			held++
		}
	}
	return held == len(now.Partitions) && bench.Settled(now), nil
}
