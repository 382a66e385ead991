package source

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// kafkaMemory is the soft limit of Go's memory. Without it, garbage from large records doubles the heap.
const kafkaMemory = 40 << 20

// fetchLimits returns the options that bound a client's memory, however many brokers and partitions there are.
func fetchLimits() []kgo.Opt {
	budget := &fetchBudget{decompressor: kgo.DefaultDecompressor()}
	return []kgo.Opt{
		kgo.FetchMaxBytes(512 << 10), kgo.WithDecompressor(budget), kgo.WithHooks(budget),
		// Brokers take turns, so one without records must answer soon.
		kgo.MaxConcurrentFetches(3), kgo.FetchMaxWait(100 * time.Millisecond),
		// The client also pauses after errFetchFull, so the pause must not grow.
		kgo.RetryBackoffFn(func(int) time.Duration { return 200 * time.Millisecond }),
	}
}

// maxFetchMemory is the size of the records in one fetch after which no further batch is decompressed.
const maxFetchMemory = 3 << 20

var errFetchFull = errors.New("the fetch is too large when decompressed")

// fetchBudget limits what one fetch is decompressed to. The client's own limit counts compressed bytes, which can grow a
// thousandfold. After a decompressor's error, the client keeps the earlier batches and fetches the rest again.
type fetchBudget struct {
	decompressor kgo.Decompressor
	used         atomic.Int64 // since the last fetch arrived
}

// Decompress implements kgo.Decompressor.
func (b *fetchBudget) Decompress(src []byte, codec kgo.CompressionCodecType) ([]byte, error) {
	if b.used.Load() >= maxFetchMemory {
		return nil, errFetchFull
	}
	return b.decompressor.Decompress(src, codec)
}

// OnBrokerRead implements kgo.HookBrokerRead.
func (b *fetchBudget) OnBrokerRead(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	if key == kmsg.Fetch.Int16() {
		b.used.Store(0)
	}
}

// OnFetchBatchRead implements kgo.HookFetchBatchRead.
func (b *fetchBudget) OnFetchBatchRead(_ kgo.BrokerMetadata, _ string, _ int32, m kgo.FetchBatchMetrics) {
	const recordOverhead = 200
	b.used.Add(int64(m.UncompressedBytes + recordOverhead*m.NumRecords))
}
