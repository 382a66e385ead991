package compare_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// BenchmarkBackground measures the throughput of three nodes under full load, in turns with and without a comparison.
// Each iteration is a step with its pause, and the same time without. step-% is the share of time in which a step ran:
// the loss if nothing was accepted meanwhile. loss-% needs -benchtime 10m on a quiet machine, because the
// throughput varies by a factor of two within seconds, also without a comparison.
func BenchmarkBackground(b *testing.B) {
	replicatest.InRealTime(b, nil, func(*replica.Options) {}, func(r *replicatest.Cluster) {
		r.Put(r.Nodes["n1"], "orders")
		accepted, stop := publishAtFullSpeed(r)
		defer stop()
		time.Sleep(5 * time.Second)

		var with, without int64
		var stepping, total time.Duration
		for b.Loop() {
			comparer := r.Nodes[r.MetaLeader()].Service.Comparer
			accepted.Store(0)
			began := time.Now()
			pause := comparer.StepWithoutRest()
			stepping += time.Since(began)
			time.Sleep(pause)

			turn := time.Since(began)
			total += turn
			with += accepted.Swap(0)
			comparer.Suspend(turn)
			without += accepted.Load()
		}

		b.ReportMetric(float64(without)/total.Seconds(), "events/s")
		b.ReportMetric(100-100*float64(with)/float64(without), "loss-%")
		b.ReportMetric(100*stepping.Seconds()/total.Seconds(), "step-%")
	})
}

func publishAtFullSpeed(r *replicatest.Cluster) (accepted *atomic.Int64, stop func()) {
	accepted = &atomic.Int64{}
	ctx, cancel := context.WithCancel(r.Context())
	var wg sync.WaitGroup
	for i := range 48 {
		publisher := r.Running(replicatest.NodeNames[i%3]).Publisher
		wg.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				event := replicatest.Event(fmt.Sprintf("evt_%d_%d", i, n))
				if _, err := publisher.Accept(ctx, []state.NewEvent{event}); err == nil {
					accepted.Add(1)
				}
			}
		})
	}
	return accepted, func() {
		cancel()
		wg.Wait()
	}
}
