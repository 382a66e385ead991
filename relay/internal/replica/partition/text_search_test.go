package partition_test

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// BenchmarkTextSearch compares the search that reads all data with the best index that we know for parts of words: a
// Bloom filter of the data's n-grams for each block of 256 events. It reports how the time to search all events relates
// to that of a search with the filter, and what the filter costs: its size for each byte of data, and the time to build
// it for each event, compared with the time in which the event was accepted.
func BenchmarkTextSearch(b *testing.B) {
	b.Chdir(b.TempDir())
	s := replicatest.OpenService(b, vfs.Default)
	defer s.Close(b)
	rng := rand.New(rand.NewPCG(1, 2))
	all := make([][]byte, *searchEvents)
	for i := range all {
		all[i] = sampleOrder(rng, i)
	}
	began := time.Now()
	for i := 0; i < len(all); i += 500 {
		batch := make([]partitionstate.NewEvent, min(500, len(all)-i))
		for j := range batch {
			batch[j] = replicatest.Event(fmt.Sprintf("evt_%032d", i+j), 1)
			batch[j].Event.Data = all[i+j]
		}
		if _, err := s.Enqueue(context.Background(), batch); err != nil {
			b.Fatal(err)
		}
	}
	accepting := time.Since(began)
	reader := replicatest.Readers(s.Service.Partitions)[0]
	text := fmt.Sprintf("ord_%08d", 3)
	for _, c := range []struct{ n, bits int }{{0, 0}, {3, 1 << 16}, {6, 1 << 20}} {
		name := "scan"
		if c.n > 0 {
			name = fmt.Sprint("filter of ", c.n, "-grams")
		}
		b.Run(name, func(b *testing.B) {
			filters, building := buildFilters(all, c.n, c.bits)
			read := 0
			for b.Loop() {
				read = 0
				for block, filter := range slices.Backward(filters) {
					if c.n > 0 && !filter.mayContain([]byte(text), c.n) {
						continue
					}
					read++
					q := partitionstate.Search{Tenant: 1, Until: math.MaxInt64, Text: text, Budget: 1}
					if _, err := q.Find(reader, uint64(block+1)*blockEvents); err != nil {
						b.Fatal(err)
					}
				}
			}
			b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*len(all)), "µs/event")
			b.ReportMetric(100*float64(read)/float64(len(filters)), "%read")
			if c.n > 0 {
				b.ReportMetric(float64(c.bits/8)/float64(blockEvents*len(all[0])), "size/data")
				b.ReportMetric(float64(building)/float64(accepting), "build/accept")
			}
		})
	}
}

const blockEvents = 256

// gramFilter is a Bloom filter with one hash function.
type gramFilter []uint64

func buildFilters(all [][]byte, n, bits int) (filters []gramFilter, took time.Duration) {
	began := time.Now()
	for i := 0; i < len(all); i += blockEvents {
		filter := make(gramFilter, bits/64)
		for _, data := range all[i:min(len(all), i+blockEvents)] {
			if n > 0 {
				eachGram(bytes.ToLower(data), n, func(hash uint64) { filter[hash/64%uint64(len(filter))] |= 1 << (hash % 64) })
			}
		}
		filters = append(filters, filter)
	}
	return filters, time.Since(began)
}

func (f gramFilter) mayContain(text []byte, n int) bool {
	all := true
	eachGram(text, n, func(hash uint64) { all = all && f[hash/64%uint64(len(f))]&(1<<(hash%64)) != 0 })
	return all
}

func eachGram(text []byte, n int, fn func(hash uint64)) {
	gram, mask := uint64(0), uint64(1)<<(8*n)-1
	for i, c := range text {
		if gram = (gram<<8 | uint64(c)) & mask; i >= n-1 {
			hash := gram * 0x9e3779b97f4a7c15
			fn(hash ^ hash>>32)
		}
	}
}

// sampleOrder returns an order of about 1 KB.
func sampleOrder(rng *rand.Rand, i int) []byte {
	b := fmt.Appendf(nil, `{"order_id":"ord_%08d","customer":{"id":"cus_%016x","email":"customer.%d@example.org","phone":"+49 %09d"},"items":[`, i, rng.Uint64(), rng.IntN(1e6), rng.IntN(1e9))
	for len(b) < 950 {
		b = fmt.Appendf(b, `{"sku":"SKU-%06d","name":"Cotton shirt, size %d","quantity":%d,"price":%d.%02d},`, rng.IntN(1e6), 36+rng.IntN(12), 1+rng.IntN(5), rng.IntN(200), rng.IntN(100))
	}
	return append(b[:len(b)-1], `],"currency":"EUR","channel":"web"}`...)
}
