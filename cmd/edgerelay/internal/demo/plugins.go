package demo

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/poll"
	"github.com/omnisales/edgerelay/plugins/examples"
	"github.com/omnisales/edgerelay/sdk/client"
)

// pluginHooks has the webhooks of the demo that use plugins.
var pluginHooks = []*hook{
	{name: "private", events: []string{"customer.updated"}, description: "redact plugin: no email, phone or address", answers: always(200), module: examples.Redact,
		plugin: client.PluginUse{Name: "redact", Config: json.RawMessage(`{"fields":["email","phone","address"]}`)}},
	{name: "large", events: []string{"order.updated"}, description: "large_orders plugin: only totals of 100 or more", answers: always(200), module: examples.LargeOrders,
		plugin: client.PluginUse{Name: "large_orders", Config: json.RawMessage(`{"min_total":100}`)}},
}

func always(status int) func(int) int { return func(int) int { return status } }

// plugins uploads two plugins, and shows what the webhooks that use them receive.
func (d *demo) plugins(ctx context.Context) error {
	fmt.Println("\nPlugins: WebAssembly that transforms deliveries")
	for _, h := range pluginHooks {
		p, err := d.api.PushPlugin(ctx, h.plugin.Name, h.module, client.PushOptions{Event: h.events[0]})
		if err != nil {
			return err
		}
		fmt.Printf("  %s@%d: %.1f KB, compiled in %.0f ms\n", p.Name, p.Version, float64(p.Size)/1000, p.CompileMS)
	}
	if err := d.subscribe(ctx, pluginHooks); err != nil {
		return err
	}
	fmt.Println("\nA customer with an email, and orders of 20, 99.99 and 2500")
	for _, e := range []client.NewEvent{
		{Event: "customer.updated", Data: json.RawMessage(`{"customer_id":"cus_456","name":"John Doe","email":"john@example.com","phone":"+1234567890"}`)},
		{Event: "order.updated", Data: json.RawMessage(`{"order_id":"ord_1","total":20}`)},
		{Event: "order.updated", Data: json.RawMessage(`{"order_id":"ord_2","total":99.99}`)},
		{Event: "order.updated", Data: json.RawMessage(`{"order_id":"ord_3","total":2500}`)},
	} {
		if _, err := d.api.Publish(ctx, e); err != nil {
			return err
		}
	}
	seen := map[string][]string{}
	for range 5 { // the webhook orders gets all three events
		h, err := d.receiver.next(ctx)
		if err != nil {
			return fmt.Errorf("wait for 5 deliveries, saw %v: %w", seen, err)
		}
		data := h.body[strings.Index(h.body, `"data":`)+len(`"data":`) : len(h.body)-1]
		fmt.Printf("  %s\n             %s\n", h, data)
		seen[h.hook] = append(seen[h.hook], data)
		d.expect(h.fault == nil, "%s: %v", h.hook, h.fault)
	}
	d.expect(fmt.Sprint(seen["private"]) == `[{"customer_id":"cus_456","name":"John Doe","email":"[redacted]","phone":"[redacted]"}]`, "private saw %v", seen["private"])
	d.expect(fmt.Sprint(seen["large"]) == `[{"order_id":"ord_3","total":2500}]`, "large saw %v", seen["large"])
	return d.filtered(ctx)
}

// filtered shows the log entries of the orders that the plugin dropped.
func (d *demo) filtered(ctx context.Context) error {
	var rows []*client.Attempt
	err := poll.Until(ctx, func() (_ bool, err error) {
		rows, err = cli.Collect(d.api.ListAttempts(ctx, pluginHooks[1].id, client.AttemptFilter{Status: "filtered"}))
		return len(rows) == 2, err
	})
	if err != nil {
		return err
	}
	fmt.Println("\nThe log of large")
	for _, a := range rows {
		for _, p := range a.Plugins {
			fmt.Printf("  %s  skipped by %s@%d in %d µs: %s\n", a.EventID, p.Name, p.Version, p.DurationUS, p.Reason)
		}
		d.expect(len(a.Plugins) == 1 && a.Plugins[0].Decision == "drop" && a.Request == nil, "a filtered order is logged as %+v", a)
	}
	return nil
}
