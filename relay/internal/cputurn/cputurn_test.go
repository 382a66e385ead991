package cputurn

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// compute runs a batch whose events each take some virtual time.
func compute(cores *Cores, tenant uint32, events int, each time.Duration) {
	turn := cores.Take(tenant)
	defer turn.End()
	for range events {
		turn.Yield()
		time.Sleep(each)
	}
}

func TestBatchesUseAllCoresAndNoMore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cores := New(2)
		began := time.Now()
		var batches sync.WaitGroup
		for range 8 {
			batches.Go(func() { compute(cores, 1, 100, time.Millisecond) })
		}
		batches.Wait()

		if took := time.Since(began); took < 400*time.Millisecond || took > 450*time.Millisecond {
			t.Errorf("800 ms of work took %v on two cores", took)
		}
	})
}

func TestBatchDoesNotWaitForAllBatchesOfAnotherTenant(t *testing.T) {
	for each, most := range map[time.Duration]time.Duration{
		time.Millisecond: 2 * turnLength,
		time.Second:      2 * maxTurnLength,
	} {
		synctest.Test(t, func(t *testing.T) {
			cores := New(1)
			var batches sync.WaitGroup
			for range 32 {
				batches.Go(func() { compute(cores, 1, 100, each) })
			}
			synctest.Wait()

			began := time.Now()
			turn := cores.Take(2)
			if waited := time.Since(began); waited > most {
				t.Errorf("waited %v behind events of %v", waited, each)
			}

			turn.End()
			turn.End()
			batches.Wait()
			synctest.Wait() // a timer releases the core of a turn that overran
			if cores.free != 1 {
				t.Errorf("%d of 1 cores are free at the end", cores.free)
			}
		})
	}
}
