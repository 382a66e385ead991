//go:build slow

package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/sdk/client"
)

// BenchmarkSearch measures a search through the data of -weight.events events of 1 KB, and how many events the node
// accepts during searches compared with before. It needs a machine that does nothing else.
func BenchmarkSearch(b *testing.B) {
	n := startNode(b, b.TempDir(), "--log-level", "info")
	api, err := client.New(client.Options{Server: n.URL})
	if err != nil {
		b.Fatal(err)
	}
	search := func(ctx context.Context) {
		for _, err := range api.ListEvents(ctx, client.EventFilter{Text: "no such order"}) {
			if err != nil && ctx.Err() == nil {
				b.Error(err)
			}
		}
	}
	f := bench.NewSeeder(n)
	if err := f.Publish(*weightEvents, orderOf1KB); err != nil {
		b.Fatal(err)
	}
	publish := func() float64 {
		started := time.Now()
		err := f.Parallel(20_000, func(i int) error {
			_, err := f.Post("/api/events", []byte(orderOf1KB(i)))
			return err
		})
		if err != nil {
			b.Fatal(err)
		}
		return time.Since(started).Seconds()
	}
	alone, searching := 0.0, 0.0
	for b.Loop() {
		search(b.Context())
		b.StopTimer()
		alone += publish()
		ctx, stop := context.WithCancel(b.Context())
		var reader sync.WaitGroup
		reader.Go(func() {
			for ctx.Err() == nil {
				search(ctx)
			}
		})
		searching += publish()
		stop()
		reader.Wait()
		b.StartTimer()
	}
	b.ReportMetric(alone/searching, "accepted-ratio")
}

func orderOf1KB(int) string {
	b := fmt.Appendf(nil, `{"event":"order.created","data":{"order_id":"ord_%016x","customer":{"email":"customer.%d@example.org"},"items":[`, rand.Uint64(), rand.IntN(1e6))
	for len(b) < 980 {
		b = fmt.Appendf(b, `{"sku":"SKU-%06d","name":"Cotton shirt, size %d","quantity":%d,"price":%d.5},`, rand.IntN(1e6), 36+rand.IntN(12), 1+rand.IntN(5), rand.IntN(200))
	}
	return string(b[:len(b)-1]) + `],"currency":"EUR","channel":"web"}}`
}
