package main

import (
	"context"
	"fmt"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/sdk/client"
)

// manyCmd measures a node with many webhooks, each on a channel of its own, and one webhook without a channel. Events
// without a channel match only that webhook, which shows the cost of the webhooks that don't match. Events with a
// channel each match one of the many webhooks, chosen with a Zipf distribution.
type manyCmd struct {
	Webhooks []int  `default:"100,100000" help:"Numbers of webhooks to measure."`
	Events   int    `default:"100000" help:"Events per run."`
	Conns    int    `default:"64" help:"Connections of the load generator."`
	DataDir  string `help:"Data directory. It is deleted at the end. Default: a temporary directory."`

	DebugAddr string `help:"Address for profiles of the node under test."`
}

// Run prints a row for each number of webhooks and kind of event. A closed loop measures the throughput. Then an open
// loop runs at half of that rate.
func (c *manyCmd) Run(ctx context.Context) error {
	b, err := bench.NewRunner(ctx, &bench.Command{Conns: c.Conns, DataDir: c.DataDir, DebugAddr: c.DebugAddr})
	if err != nil {
		return err
	}
	defer b.Close()
	fmt.Println("| webhooks | events go to | accepted/s | 202 p99 | 202 p50 at half of that | 202 p99 | arrives p99 | RSS |\n| ---: | --- | ---: | ---: | ---: | ---: | ---: | ---: |")
	for _, n := range c.Webhooks {
		if err := c.measure(ctx, b, n); err != nil {
			return fmt.Errorf("%d webhooks: %w", n, err)
		}
	}
	b.Stalls.Print()
	return nil
}

func (c *manyCmd) measure(ctx context.Context, b *bench.Runner, webhooks int) error {
	nodes, err := b.Start(ctx)
	if err != nil {
		return err
	}
	defer bench.Remove(nodes)
	api := nodes.Nodes[0].Client()
	first, err := api.CreateWebhook(ctx, client.WebhookFields{Name: "on no channel", URL: b.Receiver.URL + "/h/0", Events: []string{"order.created"}})
	if err != nil {
		return err
	}
	f := bench.NewSeeder(nodes.Nodes[0])
	err = f.Parallel(webhooks, func(i int) error { // the receiver checks only one secret, so all webhooks share it
		_, err := f.Post("/api/webhooks", fmt.Appendf(nil, `{"name":"webhook %d","url":"%s/h/0","events":["order.created"],"channels":["c%d"],"secret":"%s"}`, i, b.Receiver.URL, i, first.Secret))
		return err
	})
	if err != nil {
		return err
	}
	for _, w := range []*bench.Workload{{}, {Channels: webhooks}} {
		to := "one more; these do not match"
		if w.Channels > 0 {
			to = "one of them, by Zipf's law"
			if err := api.DeleteWebhook(ctx, first.ID); err != nil {
				return err
			}
		}
		w.Event = "order.created"
		w.Row.Batch = 1
		w.Expect = bench.PhaseSpec{Secrets: []string{first.Secret}, Contains: bench.SampleText}
		if err := c.row(ctx, b, nodes, w, webhooks, to); err != nil {
			return err
		}
	}
	return nil
}

func (c *manyCmd) row(ctx context.Context, b *bench.Runner, nodes *child.Cluster, w *bench.Workload, webhooks int, to string) error {
	if _, _, err := b.Run(ctx, nodes, w, max(c.Events/10, 1), 1, 0); err != nil {
		return err
	}
	if err := b.Closed(ctx, nodes, w, c.Events); err != nil {
		return err
	}
	w.Sum()
	sent, seen, err := b.Run(ctx, nodes, w, max(c.Events/2, 1), 1, w.Row.AcceptedPerS/2)
	if err != nil {
		return err
	}
	after, err := nodes.Usage()
	if err != nil {
		return err
	}
	fmt.Printf("| %d | %s | %.0f | %.1f ms | %.1f ms | %.1f ms | %.1f ms | %.0f MB |\n", webhooks, to, w.Row.AcceptedPerS, w.Row.AnswerP99MS, sent.P50MS, sent.P99MS, seen.P99MS, float64(after.RSS)/(1<<20))
	return nil
}
