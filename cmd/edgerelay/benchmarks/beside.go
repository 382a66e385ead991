package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/poll"
	"github.com/omnisales/edgerelay/sdk/client"
)

// besideCmd measures how much failing receivers slow down deliveries to healthy ones. It alternates between a node with
// failing receivers and one without. A closed loop measures the throughput. An open loop, at a third of the throughput
// without failing receivers, measures the latency.
type besideCmd struct {
	Healthy     int    `default:"89" help:"Webhooks with a healthy receiver. Each gets every event."`
	Hanging     int    `default:"1" help:"Webhooks whose receiver never responds."`
	Refusing    int    `default:"5" help:"Webhooks whose receiver refuses connections."`
	Failing     int    `default:"5" help:"Webhooks whose receiver returns 500."`
	Backlog     int    `help:"Pending deliveries to one more webhook, whose receiver never responds."`
	Customers   int    `help:"Customers in trouble, each with 10 webhooks and 5,000 pending deliveries. Their receivers hang, are paused, refuse connections or return 500. The healthy webhooks belong to one more customer."`
	OtherTenant bool   `help:"The customers in trouble belong to another tenant."`
	Rounds      int    `default:"4" help:"Number of rounds."`
	Deliveries  int    `default:"150000" help:"Deliveries to healthy receivers per run."`
	Conns       int    `default:"64" help:"Connections of the load generator."`
	DataDir     string `help:"Data directory. It is deleted at the end. Default: a temporary directory."`
	DebugAddr   string `help:"Address for profiles of the node under test."`
}

// variant is one side of the comparison. A node with a backlog is kept for all rounds. Any other node is new in each
// round, so that one round doesn't affect the next.
type variant struct {
	bench.Workload
	troubled bool
	nodes    *child.Cluster
	p50, p99 float64 // sums over the rounds
}

// Run prints the results of both sides and their ratio.
func (c *besideCmd) Run(ctx context.Context) error {
	b, err := bench.NewRunner(ctx, &bench.Command{Conns: c.Conns, DataDir: c.DataDir, DebugAddr: c.DebugAddr})
	if err != nil {
		return err
	}
	defer b.Close()
	without, with := &variant{}, &variant{troubled: true}
	defer func() {
		for _, s := range []*variant{without, with} {
			if s.nodes != nil {
				bench.Remove(s.nodes)
			}
		}
	}()
	for range c.Rounds {
		for _, s := range []*variant{without, with} {
			if err := c.runRound(ctx, b, s, without); err != nil {
				return err
			}
		}
	}
	fmt.Printf("%d webhooks with healthy receivers. Failing receivers: %d hang, %d refuse connections, %d return 500. Backlog of one more: %d deliveries. Customers in trouble: %d. %d rounds\n\n",
		c.Healthy, c.Hanging, c.Refusing, c.Failing, c.Backlog, c.Customers, c.Rounds)
	fmt.Println("| | delivered/s to healthy receivers | p50 at a third of that | p99 | node CPU per delivery | RSS |\n| --- | ---: | ---: | ---: | ---: | ---: |")
	for _, s := range []*variant{without, with} {
		s.Sum()
		n := float64(c.Rounds)
		s.Row.Open.P50MS, s.Row.Open.P99MS = s.p50/n, s.p99/n
		fmt.Printf("| %s | %.0f | %.1f ms | %.1f ms | %.0f µs | %.0f MB |\n", map[bool]string{false: "without", true: "with"}[s.troubled], s.Row.DeliveredPerS, s.Row.Open.P50MS, s.Row.Open.P99MS, s.Row.CPUPerDeliveryUS, s.Row.RSSMB)
	}
	fmt.Printf("\nhealthy receivers keep %.1f %% of their throughput, and their p99 is %.2f times as long\n", 100*with.Row.DeliveredPerS/without.Row.DeliveredPerS, with.Row.Open.P99MS/without.Row.Open.P99MS)
	b.Stalls.Print()
	return nil
}

func (c *besideCmd) runRound(ctx context.Context, b *bench.Runner, s, without *variant) error {
	events := max(c.Deliveries/c.Healthy, 1)
	if s.nodes == nil {
		if err := c.prepare(ctx, b, s); err != nil {
			return err
		}
		if _, _, err := b.Run(ctx, s.nodes, &s.Workload, max(events/10, 1), 1, 0); err != nil { // warm-up
			return err
		}
	}
	if err := b.Closed(ctx, s.nodes, &s.Workload, events); err != nil {
		return err
	}
	rate := without.Events / without.Arriving / 3
	_, seen, err := b.Run(ctx, s.nodes, &s.Workload, max(events/3, 1), 1, rate)
	if err != nil {
		return err
	}
	b.Printf("with failing receivers: %t; p99 %.1f ms at %.0f events/s\n", s.troubled, seen.P99MS, rate)
	s.p50, s.p99 = s.p50+seen.P50MS, s.p99+seen.P99MS
	if c.Backlog == 0 && c.Customers == 0 {
		bench.Remove(s.nodes)
		s.nodes = nil
	}
	return nil
}

// prepare starts the node of one side and creates its webhooks.
func (c *besideCmd) prepare(ctx context.Context, b *bench.Runner, s *variant) (err error) {
	s.nodes, err = b.Start(ctx)
	if err != nil {
		return err
	}
	api := s.nodes.Nodes[0].Client()
	s.Event = "order.created"
	s.Row.Batch = 1
	s.Expect = bench.PhaseSpec{Contains: bench.SampleText}
	if c.Customers > 0 {
		s.Customer = "well"
	}
	fields := client.WebhookFields{Name: "well", Events: []string{s.Event}, Customer: s.Customer}
	err = s.Subscribe(ctx, api, fields, b.Receiver.URL+"/h", c.Healthy)
	if err != nil || !s.troubled {
		return err
	}
	closed, err := closedAddress()
	if err != nil {
		return err
	}
	for address, n := range map[string]int{b.Receiver.URL + "/hang": c.Hanging, closed: c.Refusing, b.Receiver.URL + "/500": c.Failing} {
		for range n {
			if _, err := api.CreateWebhook(ctx, client.WebhookFields{Name: "in trouble", URL: address, Events: []string{s.Event}}); err != nil {
				return err
			}
		}
	}
	if err := c.addCustomers(ctx, s.nodes.Nodes[0], b.Receiver.URL, closed); err != nil || c.Backlog == 0 {
		return err
	}
	if _, err := api.CreateWebhook(ctx, client.WebhookFields{Name: "far behind", URL: b.Receiver.URL + "/hang", Events: []string{"customer.deleted"}}); err != nil {
		return err
	}
	return c.publishBacklog(ctx, s.nodes.Nodes[0])
}

// addCustomers creates the customers in trouble, and publishes their events.
func (c *besideCmd) addCustomers(ctx context.Context, node *child.Process, receiver, closed string) (err error) {
	api := node.Client()
	if c.OtherTenant {
		if _, err := api.CreateTenant(ctx, "troubled"); err != nil {
			return err
		}
		if api, err = client.New(client.Options{Server: node.URL, Tenant: "troubled", Retries: 4}); err != nil {
			return err
		}
	}
	troubles := []client.WebhookFields{
		{URL: receiver + "/hang"}, {URL: receiver + "/hang", Paused: new(true)}, {URL: closed}, {URL: receiver + "/500"},
	}
	for i := range c.Customers {
		fields := troubles[i%len(troubles)]
		fields.Name, fields.Customer, fields.Events = "in trouble", fmt.Sprint("customer-", i), []string{"order.created"}
		for range 10 {
			if _, err := api.CreateWebhook(ctx, fields); err != nil {
				return err
			}
		}
		event := client.NewEvent{Event: "order.created", Customer: fields.Customer, Data: map[string]any{}}
		if _, err := api.PublishBatch(ctx, slices.Repeat([]client.NewEvent{event}, 500)); err != nil {
			return err
		}
	}
	return poll.Until(ctx, func() (bool, error) { // like the backlog, they are measured once they are on disk
		m, err := bench.ReadMetrics(ctx, node)
		return m["edgerelay_window_events"] < 1000, err
	})
}

// closedAddress returns the URL of a port on which nothing listens.
func closedAddress() (string, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	return "http://" + l.Addr().String(), l.Close()
}

// publishBacklog publishes the backlog, and waits until all of it is on disk.
func (c *besideCmd) publishBacklog(ctx context.Context, node *child.Process) error {
	event := fmt.Sprintf(`{"event":"customer.deleted","data":{"text":%q}}`, strings.Repeat("x", 900))
	if err := bench.NewSeeder(node).Publish(c.Backlog, func(int) string { return event }); err != nil {
		return err
	}
	return poll.Until(ctx, func() (bool, error) {
		m, err := bench.ReadMetrics(ctx, node)
		if err == nil && m["edgerelay_deliveries_pending"] < float64(c.Backlog) {
			err = errors.New("the backlog differs from what was published")
		}
		return m["edgerelay_deliveries_queued"] < 1000 && m["edgerelay_window_events"] < 1000, err
	})
}
