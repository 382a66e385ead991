package bench

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/poll"
	"github.com/omnisales/edgerelay/plugins/examples"
	"github.com/omnisales/edgerelay/sdk/client"
)

// clientGoroutines is the number of publishers in a workload that uses the Go client.
const clientGoroutines = 256

// Workload is a load on the webhooks that get one event type, and its measurements. The webhooks have either no plugin
// or one.
type Workload struct {
	Row    ResultRow
	Event  string
	Expect PhaseSpec

	Data     string // a key of shopEvents; "": all events have the same sample
	Customer string // of all events; "": none
	Channels int    // number of channels; each event gets one by a Zipf distribution; 0: none
	Pad      int    // random bytes in each event
	kilobyte bool   // events have 1 KB instead of 0.5 KB
	client   string // how the Go client publishes: single or collect; "": it is not used
	Conns    int    // of the load generator; 0: as the command says

	runs                 float64
	Events, deliveries   float64
	publishing, Arriving float64 // seconds
	CPU, written         float64 // seconds, bytes
	peakMB               float64 // of a node
}

// measure runs a closed and an open loop against a new node.
func (r *Runner) measure(ctx context.Context, fanout, batch int) (rows []ResultRow, err error) {
	nodes, err := r.Start(ctx)
	if err != nil {
		return nil, err
	}
	defer Remove(nodes)
	all, err := r.Prepare(ctx, nodes, fanout, batch)
	if err != nil {
		return nil, err
	}
	// The workloads take turns, so that other activity on the machine affects all of them alike.
	slices, events := 1, max(r.cmd.Deliveries/fanout, 1)
	if len(all) > 1 {
		slices = 8
	}
	for range slices {
		for _, w := range all {
			if err := r.Closed(ctx, nodes, w, max(events/slices, 1)); err != nil {
				return nil, err
			}
		}
	}
	for _, w := range all {
		w.Sum()
		// The open loop publishes at a third of the measured throughput, and takes no longer than the closed loop.
		w.Row.Open.EventsPerS = w.Row.DeliveredPerS / float64(fanout) / 3
		_, seen, err := r.Run(ctx, nodes, w, max(events/3, 1), batch, w.Row.Open.EventsPerS)
		if err != nil {
			return nil, err
		}
		w.Row.Open.P50MS, w.Row.Open.P99MS = seen.P50MS, seen.P99MS
		rows = append(rows, w.Row)
	}
	return rows, nil
}

// Prepare creates the webhooks and warms up the node: connections, pools, compiled webhooks and plugins.
func (r *Runner) Prepare(ctx context.Context, nodes *child.Cluster, fanout, batch int) (all []*Workload, err error) {
	api := nodes.Nodes[0].Client()
	all = []*Workload{{Event: "order.created"}}
	if r.cmd.Plugin {
		if _, err := api.PushPlugin(ctx, "review", examples.SetField, client.PushOptions{}); err != nil {
			return nil, err
		}
		all = append(all, &Workload{Event: "order.updated", Row: ResultRow{Plugin: true}})
	}
	for _, w := range all {
		w.Row.Fanout, w.Row.Batch = fanout, batch
		fields := client.WebhookFields{Name: "bench", Events: []string{w.Event}}
		w.Expect.Contains = SampleText
		if w.Row.Plugin {
			fields.Plugins, w.Expect.Contains = []client.PluginUse{{Name: "review"}}, `"status":"reviewed"`
		}
		if err := w.Subscribe(ctx, api, fields, r.Receiver.URL+"/h", fanout); err != nil {
			return nil, err
		}
		if _, _, err := r.Run(ctx, nodes, w, max(r.cmd.Deliveries/fanout/10, 1), batch, 0); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// Subscribe creates n webhooks whose receivers are below url. They get every event of the workload.
func (w *Workload) Subscribe(ctx context.Context, api *client.Client, fields client.WebhookFields, url string, n int) error {
	for range n {
		fields.URL = fmt.Sprintf("%s/%d", url, len(w.Expect.Secrets))
		h, err := api.CreateWebhook(ctx, fields)
		if err != nil {
			return err
		}
		w.Expect.Secrets = append(w.Expect.Secrets, h.Secret)
	}
	return nil
}

// Closed runs a closed loop, and adds its measurements to w.
func (r *Runner) Closed(ctx context.Context, nodes *child.Cluster, w *Workload, events int) error {
	_, err := r.Observe(ctx, nodes, w, events, 0)
	return err
}

// Observe does the same as Run, and adds the measurements to w.
func (r *Runner) Observe(
	ctx context.Context, nodes *child.Cluster, w *Workload, events int, rate float64,
) (*ReceiverResult, error) {
	before, err := nodes.Usage()
	if err != nil {
		return nil, err
	}
	sent, seen, err := r.Run(ctx, nodes, w, events, w.Row.Batch, rate)
	if err != nil {
		return nil, err
	}
	after, err := nodes.Usage()
	if err != nil {
		return nil, err
	}
	w.runs++
	w.Events += float64(events)
	w.deliveries += float64(seen.Received)
	w.publishing += sent.Seconds
	w.Arriving += float64(seen.LastUS-sent.StartUS) / 1e6
	w.CPU += (after.CPU - before.CPU).Seconds()
	w.written += float64(after.Written - before.Written)
	w.Row.AnswerP50MS += sent.P50MS
	w.Row.AnswerP99MS += sent.P99MS
	w.Row.Refused += sent.Refused
	w.Row.RSSMB = float64(after.RSS) / (1 << 20) / float64(len(nodes.Nodes))
	w.peakMB = float64(after.PeakRSS) / (1 << 20) / float64(len(nodes.Nodes))
	return seen, nil
}

// Sum computes the row from the measurements.
func (w *Workload) Sum() {
	w.Row.AcceptedPerS = w.Events / w.publishing
	w.Row.DeliveredPerS = w.deliveries / w.Arriving
	w.Row.AnswerP50MS /= w.runs
	w.Row.AnswerP99MS /= w.runs
	w.Row.CPUPerDeliveryUS = w.CPU * 1e6 / w.deliveries
	w.Row.BytesPerDelivery = w.written / w.deliveries
}

// Run publishes, waits until every webhook has received every event, and returns an error if a delivery was lost,
// duplicated or wrongly signed.
func (r *Runner) Run(ctx context.Context, nodes *child.Cluster, w *Workload, events, batch int, rate float64) (*LoadResult, *ReceiverResult, error) {
	w.Expect.Events = events
	if err := Call(ctx, "POST", r.Receiver.URL+"/phase", w.Expect, nil); err != nil {
		return nil, nil, err
	}
	if rate > 0 {
		defer r.Stalls.Watch()()
	}
	conns := cmp.Or(w.Conns, r.cmd.Conns)
	if w.client != "" {
		conns = clientGoroutines
	}
	sent, err := Publish(ctx, nodes.Nodes, conns, batch, "--event", w.Event, "--events", strconv.Itoa(events), "--rate", strconv.FormatFloat(rate, 'f', 1, 64),
		"--data="+w.Data, fmt.Sprint("--seed=", r.seed.Add(1)),
		"--channels", strconv.Itoa(w.Channels), "--pad", strconv.Itoa(w.Pad), "--customer="+w.Customer, fmt.Sprint("--kilobyte=", w.kilobyte), "--client="+w.client)
	if err != nil {
		return nil, nil, err
	}
	want := int64(events * len(w.Expect.Secrets))
	var seen ReceiverResult
	progress := time.Now()
	err = poll.Until(ctx, func() (bool, error) {
		before := seen.Received
		if err := Call(ctx, "GET", r.Receiver.URL+"/phase", nil, &seen); err != nil {
			return false, err
		}
		if seen.Received > before {
			progress = time.Now()
		}
		if time.Since(progress) > 30*time.Second {
			return false, fmt.Errorf("deliveries were lost: of %d, only %d arrived, and none for 30 s", want, seen.Received)
		}
		return seen.Received == want || seen.Forged > 0, nil
	})
	if err == nil && seen.Doubled+seen.Forged > 0 {
		err = fmt.Errorf("%d duplicate deliveries, %d wrongly signed or with a wrong body", seen.Doubled, seen.Forged)
	}
	return sent, &seen, err
}
