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
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// BenchmarkBackground measures what the comparison costs three nodes under full load. A step with its long pause would
// drown in the noise of the machine. So short turns with and without a step show how many events a step costs, and
// loss-% relates them to the events of a step and its pause. step-% is the loss if a step stopped all publishing.
func BenchmarkBackground(b *testing.B) {
	replicatest.InRealTime(b, nil, func(*replica.Options) {}, func(r *replicatest.Cluster) {
		r.Put(r.Nodes["n1"], "orders")
		accepted, stop := publishAtFullSpeed(r)
		defer stop()
		time.Sleep(5 * time.Second)

		const aftermath = 150 * time.Millisecond // counts towards the cost of a step
		var with, without int64
		var stepping, measured, cycles time.Duration
		for b.Loop() {
			comparer := r.Nodes[r.MetaLeader()].Service.Comparer
			accepted.Store(0)
			began := time.Now()
			pause := comparer.StepWithoutRest()
			stepping += time.Since(began)
			cycles += time.Since(began) + pause
			comparer.Suspend(aftermath)

			turn := time.Since(began)
			measured += turn
			with += accepted.Swap(0)
			comparer.Suspend(turn)
			without += accepted.Load()
		}

		rate := float64(without) / measured.Seconds()
		b.ReportMetric(rate, "events/s")
		b.ReportMetric(100*float64(without-with)/(rate*cycles.Seconds()), "loss-%")
		b.ReportMetric(100*stepping.Seconds()/cycles.Seconds(), "step-%")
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
				if _, err := publisher.Accept(ctx, []partitionstate.NewEvent{event}); err == nil {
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
