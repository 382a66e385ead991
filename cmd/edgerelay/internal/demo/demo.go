// Package demo is the guided demo: real nodes, a receiver, and failures that the gateway handles.
package demo

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/poll"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Command shows what the gateway does, with real nodes, a real receiver and real failures.
type Command struct {
	Once bool `help:"Exit when done. Exit code 1 if a check failed."`
}

// hook is a webhook of the demo. answers returns the status code with which the receiver responds to an attempt.
type hook struct {
	name        string
	events      []string
	description string
	answers     func(attempt int) int
	module      []byte
	plugin      client.PluginUse // no name: no plugin
	id          string
}

var basicHooks = []*hook{
	{name: "orders", events: []string{"order.*", "payment.*"}, description: "returns 200", answers: always(200)},
	{name: "flaky", events: []string{"customer.created"}, description: "returns 503 twice, then 200", answers: func(n int) int {
		if n <= 2 {
			return 503
		}
		return 200
	}},
	{name: "down", events: []string{"product.inventory_low"}, description: "always returns 500", answers: always(500)},
}

// Run plays the demo. It collects unexpected results, and reports them at the end.
func (c *Command) Run(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "edgerelay-demo-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	receiver, err := startReceiver(slices.Concat(basicHooks, pluginHooks, []*hook{erpHook}))
	if err != nil {
		return err
	}
	defer receiver.close()
	started := time.Now()
	nodes, err := child.StartCluster(ctx, "", dir, 3)
	if err != nil {
		return fmt.Errorf("start three nodes: %w", err)
	}
	defer nodes.Stop()
	fmt.Printf("Three nodes  %s and two more, up in %.1f s, data in %s\nA receiver   %s, checks both signatures of every request\n",
		nodes.Nodes[0].URL, time.Since(started).Seconds(), dir, receiver.url)
	d := &demo{api: nodes.Nodes[0].Client(), receiver: receiver, cluster: nodes}
	play, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()

	acts := []func(context.Context) error{
		d.begin, d.publish, d.attempts, d.deadLetter, d.resend, d.checkStats, d.killLeader, d.plugins, d.inbound,
	}
	for _, act := range acts {
		if err := act(play); err != nil {
			if ctx.Err() != nil {
				return nil // Ctrl-C
			}
			return err
		}
	}
	if len(d.failedChecks) > 0 {
		return errors.New("checks failed: " + strings.Join(d.failedChecks, "; "))
	}
	fmt.Println("\nAll checks passed.")
	if c.Once {
		return nil
	}
	fmt.Printf(stays, nodes.Nodes[0].URL, basicHooks[0].id, os.Args[0])
	receiver.narrate(ctx, nodes.Nodes[0])
	return nil
}

const stays = `
The nodes are still running. Try these commands in another terminal. Press Ctrl-C here to stop the nodes and delete their data.
  export EDGERELAY_SERVER=%[1]s
  %[3]s cluster status
  %[3]s webhooks list
  %[3]s webhooks logs %[2]s
  %[3]s inbound requests shopify
  %[3]s publish order.created --sample
  curl %[1]s/api/webhooks/%[2]s/stats
`

type demo struct {
	api          *client.Client
	receiver     *exampleReceiver
	cluster      *child.Cluster
	failedEvent  string
	failedChecks []string
}

func (d *demo) expect(ok bool, format string, args ...any) {
	if !ok {
		d.failedChecks = append(d.failedChecks, fmt.Sprintf(format, args...))
	}
}

func (d *demo) begin(ctx context.Context) error {
	fmt.Println("\nWebhooks")
	return d.subscribe(ctx, basicHooks)
}

func (d *demo) subscribe(ctx context.Context, hooks []*hook) error {
	for _, h := range hooks {
		fields := client.WebhookFields{Name: h.name, URL: d.receiver.url + "/" + h.name, Events: h.events}
		if h.plugin.Name != "" {
			fields.Plugins = []client.PluginUse{h.plugin}
		}
		w, err := d.api.CreateWebhook(ctx, fields)
		if err != nil {
			return err
		}
		h.id = w.ID
		if err := d.receiver.trust(h.name, w.Secret); err != nil {
			return err
		}
		fmt.Printf("  %-8s %-24s %s\n", h.name, strings.Join(h.events, ", "), h.description)
	}
	return nil
}

// publish publishes the sample events of the built-in types.
func (d *demo) publish(ctx context.Context) error {
	fmt.Println("\nPublishing (202 = stored on disk)")
	for _, name := range []string{"order.created", "payment.received", "customer.created", "product.inventory_low"} {
		sample, _ := catalogue.BuiltIn(name)
		before := time.Now()
		accepted, err := d.api.Publish(ctx, client.NewEvent{Event: name, Data: json.RawMessage(sample.Sample)})
		if err != nil {
			return err
		}
		fmt.Printf("  %-22s %s  matched %d, accepted in %.1f ms\n", name, accepted.ID, accepted.Matched, float64(time.Since(before).Microseconds())/1000)
		d.expect(accepted.Matched == 1, "%s matched %d webhooks, not 1", name, accepted.Matched)
	}
	return nil
}

// attempts prints and checks the attempts: two to orders, three to flaky and three to down.
func (d *demo) attempts(ctx context.Context) error {
	fmt.Println("\nDelivery attempts, as the receiver sees them")
	want := map[string][]int{"orders": {200, 200}, "flaky": {503, 503, 200}, "down": {500, 500, 500}}
	gaps := []time.Duration{0, time.Second, 2 * time.Second}
	seen := map[string][]int{}
	for range 8 {
		h, err := d.receiver.next(ctx)
		if err != nil {
			return fmt.Errorf("wait for 8 attempts, saw %v: %w", seen, err)
		}
		fmt.Println("  " + h.String())
		seen[h.hook] = append(seen[h.hook], h.status)
		d.expect(h.fault == nil, "%s: %v", h.hook, h.fault)
		if h.hook != "orders" {
			d.expect(h.attempt >= 1 && h.attempt <= 3 && h.gap >= gaps[h.attempt-1],
				"attempt %d of %s came %v after the one before", h.attempt, h.hook, h.gap)
		}
	}
	for name, statuses := range want {
		d.expect(fmt.Sprint(seen[name]) == fmt.Sprint(statuses), "%s saw %v, not %v", name, seen[name], statuses)
	}
	return nil
}

func (d *demo) down() *hook { return basicHooks[2] }

func (d *demo) deadLetter(ctx context.Context) error {
	return poll.Until(ctx, func() (bool, error) {
		f, err := cli.Collect(d.api.ListFailures(ctx, d.down().id))
		if err != nil || len(f) == 0 {
			return false, err
		}
		d.failedEvent = f[0].EventID
		fmt.Printf("\nFailed delivery\n  %s  %s: %d attempts, %s\n", f[0].ID, f[0].Event, f[0].Attempts, f[0].LastError)
		d.expect(len(f) == 1 && f[0].Attempts == 3 && f[0].Status == "dead", "%d deliveries have failed, the first is %s after %d attempts", len(f), f[0].Status, f[0].Attempts)
		return true, nil
	})
}

// resend repairs the receiver and resends the failed delivery.
func (d *demo) resend(ctx context.Context) error {
	d.receiver.repair("down")
	fmt.Println("\nThe receiver is fixed; resending the failed delivery")
	answer, err := d.api.Resend(ctx, d.down().id, client.ResendRequest{EventID: d.failedEvent})
	if err != nil {
		return err
	}
	d.expect(answer.Replayed == 1, "resent %d, not 1", answer.Replayed)
	h, err := d.receiver.next(ctx)
	if err != nil {
		return fmt.Errorf("wait for the resend: %w", err)
	}
	fmt.Println("  " + h.String())
	d.expect(h.hook == "down" && h.status == 200 && h.fault == nil, "the resend was %s", h)
	return poll.Until(ctx, func() (bool, error) {
		f, err := cli.Collect(d.api.ListFailures(ctx, d.down().id))
		if err != nil || len(f) != 1 || f[0].Status != "replayed" {
			return false, err
		}
		fmt.Printf("  %s  delivered\n", f[0].ID)
		return true, nil
	})
}

// recordTime is how long checkStats waits for outcomes. They are recorded after the receiver has responded.
const recordTime = 30 * time.Second

// checkStats prints and checks the statistics of the node.
func (d *demo) checkStats(ctx context.Context) error {
	fmt.Println("\nSummary")
	for i, want := range []expectedStats{{2, 2, 0}, {3, 1, 0}, {4, 1, 0}} {
		h := basicHooks[i]
		var got expectedStats
		var average float64
		deadline := time.Now().Add(recordTime)
		err := poll.Until(ctx, func() (recorded bool, err error) {
			got, average, err = d.stats(ctx, h)
			return got == want || time.Now().After(deadline), err
		})
		if err != nil {
			return err
		}
		fmt.Printf("  %-8s %d attempts logged, %d delivered, %d failed, %.1f ms on average\n", h.name, got.attempts, got.succeeded, got.failed, average)
		d.expect(got == want, "%s has (attempts logged, delivered, failed) %v, not %v", h.name, got, want)
	}
	return nil
}

func (d *demo) stats(ctx context.Context, h *hook) (got expectedStats, averageMS float64, err error) {
	stats, err := d.api.GetStats(ctx, h.id, "1h")
	if err != nil {
		return got, 0, err
	}
	got.succeeded, got.failed = stats.Succeeded, stats.Failed
	attempts, err := cli.Collect(d.api.ListAttempts(ctx, h.id, client.AttemptFilter{}))
	got.attempts = int64(len(attempts))
	return got, *cmp.Or(stats.AverageResponseTimeMS, new(0.0)), err
}

// expectedStats has the results of a webhook's deliveries.
type expectedStats struct{ attempts, succeeded, failed int64 }
