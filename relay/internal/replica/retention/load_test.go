package retention_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/clock"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// underLoad starts a node on a real disk, and publishes to it at full speed until the benchmark ends.
func underLoad(b *testing.B, publishers, size int, change func(*replica.Options)) *replicatest.Instance {
	storage := cluster.Options{Dir: b.TempDir(), NodeID: "n", Merge: partitionstate.MergeCounters, Format: state.Format}
	storage.Layout = cluster.Layout(partitionstate.Layout)
	node, err := cluster.Open(storage)
	if err != nil {
		b.Fatal(err)
	}

	s := &replicatest.Instance{Node: node, Registry: registry.New()}
	s.Open(b, func(opt *replica.Options, _ *replica.Consumers) {
		opt.Self = relay.Node{ID: "n", CommandFormat: state.Format}
		opt.Voters = []string{node.ServerID()}
		opt.Partitions = 1
		change(opt)
	})
	replicatest.Eventually(b, func() bool { return s.Service.Cluster.Ready() == nil })
	s.Subscribe("*", 1)

	var wg sync.WaitGroup
	for i := range publishers {
		noise := rand.NewChaCha8([32]byte{byte(i)})
		wg.Go(func() {
			for b.Context().Err() == nil {
				events := randomEvents(noise, 500, size)
				if _, err := s.Service.Publisher.Accept(context.Background(), events); err != nil {
					time.Sleep(10 * time.Millisecond) // the queue is full
				}
			}
		})
	}
	b.Cleanup(func() {
		wg.Wait()
		s.Close(b)
	})
	return s
}

func statusOf(b *testing.B, s *replicatest.Instance) partitionstate.Status {
	status, err := partitionstate.LoadStatus(s.Service.Partitions.Started()[0].Reader())
	if err != nil {
		b.Fatal(err)
	}
	return status
}

// BenchmarkSizeLimit publishes about twice the smallest limit, and reports the highest disk usage.
func BenchmarkSizeLimit(b *testing.B) {
	const limit, bytesWithoutData = 512 << 20, 130
	replicatest.DeadEvery.Store(5000)
	defer replicatest.DeadEvery.Store(0)

	for _, size := range []int{30, 600} {
		b.Run(fmt.Sprint(size, "B"), func(b *testing.B) {
			s := underLoad(b, 4, size, func(opt *replica.Options) {
				opt.RetentionBytes = func() int64 { return limit }
			})

			var peak int64
			for statusOf(b, s).Sequence < uint64(2*limit/(size+bytesWithoutData)) {
				peak = max(peak, s.Node.DiskUsage())
				time.Sleep(100 * time.Millisecond)
			}

			b.ReportMetric(float64(peak)/limit, "peak/limit")
			if n := s.Service.Retention.DeletedFailures()[relay.DeletedForSpace]; n > 0 {
				b.Errorf("%d failures were deleted", n)
			}
		})
	}
}

// BenchmarkExpiry reports how many events expire for each one that is accepted meanwhile.
func BenchmarkExpiry(b *testing.B) {
	for _, publishers := range []int{4, 64} {
		b.Run(fmt.Sprint(publishers, "publishers"), func(b *testing.B) {
			var ahead atomic.Int64
			s := underLoad(b, publishers, 30, func(opt *replica.Options) {
				opt.Clock = clock.New(func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) })
			})
			time.Sleep(15 * time.Second)

			ahead.Store(int64(3 * time.Hour))
			if err := s.Service.Cluster.ConfirmClock(b.Context()); err != nil {
				b.Fatal(err)
			}
			before := statusOf(b, s)
			b.ResetTimer()
			keeperOf(b, s).ExpireAll()

			after := statusOf(b, s)
			expired := float64(after.ExpiredThrough)
			b.ReportMetric(expired/b.Elapsed().Seconds(), "expired/s")
			b.ReportMetric(expired/float64(after.Sequence-before.Sequence), "expired/accepted")
		})
	}
}
