package bench

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/sdk/client"
)

// orderWebhooks is the number of webhooks that get each order of the load "orders".
const orderWebhooks = 3

// ordersResult has the measurements of the load "orders" for one batch size. Costs per order are sums over all nodes.
type ordersResult struct {
	Batch         int     `json:"batch"`
	AcceptedPerS  float64 `json:"accepted_per_s"`
	DeliveredPerS float64 `json:"delivered_per_s"`
	CPUUS         float64 `json:"node_cpu_us_per_order"`
	BytesWritten  float64 `json:"node_bytes_written_per_order"`
	BytesKept     float64 `json:"node_bytes_kept_per_order"`
	PeakRSSMB     float64 `json:"node_peak_rss_mb"`
}

// measureOrders measures varied orders with random ids, published singly and in batches.
func (r *Runner) measureOrders(ctx context.Context) (all []ordersResult, err error) {
	for _, batch := range slices.Compact([]int{1, r.cmd.Batch}) {
		result, err := r.deliverOrders(ctx, batch)
		if err != nil {
			return nil, fmt.Errorf("batch %d: %w", batch, err)
		}

		r.Printf("orders, batch %d: %.0f accepted/s, %.0f delivered/s\n",
			batch, result.AcceptedPerS, result.DeliveredPerS)
		all = append(all, *result)
	}
	return all, nil
}

// deliverOrders runs a closed loop against new nodes.
func (r *Runner) deliverOrders(ctx context.Context, batch int) (*ordersResult, error) {
	nodes, err := r.Start(ctx)
	if err != nil {
		return nil, err
	}
	defer Remove(nodes)

	w := &Workload{Event: "order.created", Data: "orders", Row: ResultRow{Batch: batch}}
	w.Expect.Contains = SampleText
	fields := client.WebhookFields{Name: "bench", Events: []string{w.Event}}
	if err := w.Subscribe(ctx, nodes.Nodes[0].Client(), fields, r.Receiver.URL+"/h", orderWebhooks); err != nil {
		return nil, err
	}

	orders := max(r.cmd.Deliveries/orderWebhooks, 1)
	warmUp := max(orders/10, 1)
	if _, _, err := r.Run(ctx, nodes, w, warmUp, batch, 0); err != nil {
		return nil, err
	}
	if err := r.Closed(ctx, nodes, w, orders); err != nil {
		return nil, err
	}
	w.Sum()

	nodes.Stop()
	kept, err := KeptBytes(nodes)

	return &ordersResult{
		Batch:         batch,
		AcceptedPerS:  w.Row.AcceptedPerS,
		DeliveredPerS: w.Row.DeliveredPerS,
		CPUUS:         w.CPU * 1e6 / w.Events,
		BytesWritten:  w.written / w.Events,
		BytesKept:     float64(kept) / float64(warmUp+orders),
		PeakRSSMB:     w.peakMB,
	}, err
}

// KeptBytes returns the size of the nodes' state databases. It leaves out the raft log, which doesn't grow with the
// data. The newest events count only after the nodes have stopped, because until then their rows are in memory.
func KeptBytes(nodes *child.Cluster) (total int64, err error) {
	for i := range nodes.Nodes {
		size, err := SizeOf(StateDir(nodes, i))
		if err != nil {
			return 0, err
		}
		total += size
	}
	return total, nil
}

func StateDir(nodes *child.Cluster, i int) string { return filepath.Join(nodes.DataDir(i), "state") }

func printOrders(all []ordersResult) {
	if len(all) == 0 {
		return
	}

	fmt.Printf("\nVaried orders of 3.7 KB with random ids, each for %d webhooks:\n\n", orderWebhooks)
	fmt.Println("| orders per request | accepted/s | delivered/s | node CPU per order | written | kept | peak RSS |")
	fmt.Println("| ---: | ---: | ---: | ---: | ---: | ---: | ---: |")
	for _, o := range all {
		fmt.Printf("| %d | %.0f | %.0f | %.0f µs | %.0f B | %.0f B | %.0f MB |\n",
			o.Batch, o.AcceptedPerS, o.DeliveredPerS, o.CPUUS, o.BytesWritten, o.BytesKept, o.PeakRSSMB)
	}
}
