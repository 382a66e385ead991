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

// workload is a load on the webhooks that get one event type, and its measurements. The webhooks have either no plugin
// or one.
type workload struct {
	row    resultRow
	event  string
	expect phaseSpec

	data     string // a key of shopEvents; "": all events have the same sample
	customer string // of all events; "": none
	channels int    // number of channels; each event gets one by a Zipf distribution; 0: none
	pad      int    // random bytes in each event
	kilobyte bool   // events have 1 KB instead of 0.5 KB
	client   string // how the Go client publishes: single or collect; "": it is not used
	conns    int    // of the load generator; 0: as the command says

	runs                 float64
	events, deliveries   float64
	publishing, arriving float64 // seconds
	cpu, written         float64 // seconds, bytes
	peakMB               float64 // of a node
}

// measure runs a closed and an open loop against a new node.
func (r *Runner) measure(ctx context.Context, fanout, batch int) (rows []resultRow, err error) {
	nodes, err := r.start(ctx)
	if err != nil {
		return nil, err
	}
	defer remove(nodes)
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
			if err := r.closed(ctx, nodes, w, max(events/slices, 1)); err != nil {
				return nil, err
			}
		}
	}
	for _, w := range all {
		w.sum()
		// The open loop publishes at a third of the measured throughput, and takes no longer than the closed loop.
		w.row.Open.EventsPerS = w.row.DeliveredPerS / float64(fanout) / 3
		_, seen, err := r.Run(ctx, nodes, w, max(events/3, 1), batch, w.row.Open.EventsPerS)
		if err != nil {
			return nil, err
		}
		w.row.Open.P50MS, w.row.Open.P99MS = seen.P50MS, seen.P99MS
		rows = append(rows, w.row)
	}
	return rows, nil
}

// Prepare creates the webhooks and warms up the node: connections, pools, compiled webhooks and plugins.
func (r *Runner) Prepare(ctx context.Context, nodes *child.Cluster, fanout, batch int) (all []*workload, err error) {
	api := nodes.Nodes[0].Client()
	all = []*workload{{event: "order.created"}}
	if r.cmd.Plugin {
		if _, err := api.PushPlugin(ctx, "review", examples.SetField, client.PushOptions{}); err != nil {
			return nil, err
		}
		all = append(all, &workload{event: "order.updated", row: resultRow{Plugin: true}})
	}
	for _, w := range all {
		w.row.Fanout, w.row.Batch = fanout, batch
		fields := client.WebhookFields{Name: "bench", Events: []string{w.event}}
		w.expect.Contains = sampleText
		if w.row.Plugin {
			fields.Plugins, w.expect.Contains = []client.PluginUse{{Name: "review"}}, `"status":"reviewed"`
		}
		if err := w.subscribe(ctx, api, fields, r.receiver.URL+"/h", fanout); err != nil {
			return nil, err
		}
		if _, _, err := r.Run(ctx, nodes, w, max(r.cmd.Deliveries/fanout/10, 1), batch, 0); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// subscribe creates n webhooks whose receivers are below url. They get every event of the workload.
func (w *workload) subscribe(ctx context.Context, api *client.Client, fields client.WebhookFields, url string, n int) error {
	for range n {
		fields.URL = fmt.Sprintf("%s/%d", url, len(w.expect.Secrets))
		h, err := api.CreateWebhook(ctx, fields)
		if err != nil {
			return err
		}
		w.expect.Secrets = append(w.expect.Secrets, h.Secret)
	}
	return nil
}

// closed runs a closed loop, and adds its measurements to w.
func (r *Runner) closed(ctx context.Context, nodes *child.Cluster, w *workload, events int) error {
	_, err := r.observe(ctx, nodes, w, events, 0)
	return err
}

// observe does the same as Run, and adds the measurements to w.
func (r *Runner) observe(
	ctx context.Context, nodes *child.Cluster, w *workload, events int, rate float64,
) (*receiverResult, error) {
	before, err := nodes.Usage()
	if err != nil {
		return nil, err
	}
	sent, seen, err := r.Run(ctx, nodes, w, events, w.row.Batch, rate)
	if err != nil {
		return nil, err
	}
	after, err := nodes.Usage()
	if err != nil {
		return nil, err
	}
	w.runs++
	w.events += float64(events)
	w.deliveries += float64(seen.Received)
	w.publishing += sent.Seconds
	w.arriving += float64(seen.LastUS-sent.StartUS) / 1e6
	w.cpu += (after.CPU - before.CPU).Seconds()
	w.written += float64(after.Written - before.Written)
	w.row.answerP50MS += sent.P50MS
	w.row.AnswerP99MS += sent.P99MS
	w.row.Refused += sent.Refused
	w.row.RSSMB = float64(after.RSS) / (1 << 20) / float64(len(nodes.Nodes))
	w.peakMB = float64(after.PeakRSS) / (1 << 20) / float64(len(nodes.Nodes))
	return seen, nil
}

// sum computes the row from the measurements.
func (w *workload) sum() {
	w.row.AcceptedPerS = w.events / w.publishing
	w.row.DeliveredPerS = w.deliveries / w.arriving
	w.row.answerP50MS /= w.runs
	w.row.AnswerP99MS /= w.runs
	w.row.CPUPerDeliveryUS = w.cpu * 1e6 / w.deliveries
	w.row.BytesPerDelivery = w.written / w.deliveries
}

// Run publishes, waits until every webhook has received every event, and returns an error if a delivery was lost,
// duplicated or wrongly signed.
func (r *Runner) Run(ctx context.Context, nodes *child.Cluster, w *workload, events, batch int, rate float64) (*loadResult, *receiverResult, error) {
	w.expect.Events = events
	if err := call(ctx, "POST", r.receiver.URL+"/phase", w.expect, nil); err != nil {
		return nil, nil, err
	}
	if rate > 0 {
		defer r.Stalls.watch()()
	}
	conns := cmp.Or(w.conns, r.cmd.Conns)
	if w.client != "" {
		conns = clientGoroutines
	}
	sent, err := publish(ctx, nodes.Nodes, conns, batch, "--event", w.event, "--events", strconv.Itoa(events), "--rate", strconv.FormatFloat(rate, 'f', 1, 64),
		"--data="+w.data, fmt.Sprint("--seed=", r.seed.Add(1)),
		"--channels", strconv.Itoa(w.channels), "--pad", strconv.Itoa(w.pad), "--customer="+w.customer, fmt.Sprint("--kilobyte=", w.kilobyte), "--client="+w.client)
	if err != nil {
		return nil, nil, err
	}
	want := int64(events * len(w.expect.Secrets))
	var seen receiverResult
	progress := time.Now()
	err = poll.Until(ctx, func() (bool, error) {
		before := seen.Received
		if err := call(ctx, "GET", r.receiver.URL+"/phase", nil, &seen); err != nil {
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
