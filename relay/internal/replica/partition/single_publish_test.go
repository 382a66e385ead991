package partition

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/cputurn"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// queueOrders queues a request with n events of 1 KB, and returns its parts.
func queueOrders(t *testing.T, q *publishQueue, tenant uint32, n int) []*publishRequest {
	t.Helper()
	parts, _ := (&Partition{}).split(orders(n, strings.Repeat(" ", 1000)))
	if err := q.push(tenant, parts); err != nil {
		t.Fatal(err)
	}
	return parts
}

func TestSinglePublishIsInTheNextEntry(t *testing.T) {
	q := newPublishQueue(time.Now)
	for tenant := range uint32(8) {
		queueOrders(t, q, tenant+1, 1000)
	}

	for _, tenant := range []uint32{1, 99} {
		single := queueOrders(t, q, tenant, 1)[0]
		if entry, _ := q.nextEntry(); entry[0] != single {
			t.Errorf("the event of tenant %d waits behind batches", tenant)
		}
	}
}

func TestBatchAdvancesInOrderDuringAFloodOfSinglePublishes(t *testing.T) {
	q := newPublishQueue(time.Now)
	for range 2000 {
		queueOrders(t, q, 1, 1)
	}

	const eventsPerPart = entryBytes / 1128
	for i, part := range queueOrders(t, q, 1, 3*eventsPerPart+1) { // the last part has one event
		if entry, _ := q.nextEntry(); !slices.Contains(entry, part) {
			t.Errorf("part %d is not in entry %d", i, i)
		}
	}
}

func TestSinglePublishEndsTheWaitForBatches(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		q := newPublishQueue(time.Now)
		queueOrders(t, q, 1, 100)
		_, count := q.nextEntry()

		began := time.Now()
		time.AfterFunc(time.Millisecond, func() { queueOrders(t, q, 1, 1) })
		q.gather(count, maxGather, nil)
		if waited := time.Since(began); waited != time.Millisecond {
			t.Errorf("waited %v", waited)
		}
	})
}

func TestLeaderTellsSharedCallsFromBatches(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var batches []bool
		calls := newSharedCalls(func(_ context.Context, events []partitionstate.NewEvent) ([]partitionstate.Accepted, error) {
			received, err := decodeForwarded(encodeForwarded(events))
			batches = append(batches, isBatch(received))
			return make([]partitionstate.Accepted, len(received)), err
		})

		shared := &sharedCall{done: make(chan struct{})}
		calls.open[1] = shared
		for _, event := range orders(2, `{}`) {
			calls.join(event)
		}
		calls.run(t.Context(), shared, time.Millisecond)
		_, err := calls.call(t.Context(), orders(2, `{}`))

		if err != nil || !slices.Equal(batches, []bool{false, true}) {
			t.Errorf("which calls are batches: %v, %v", batches, err)
		}
	})
}

func TestOnlyFiltersOfBatchesWaitForACore(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		cores := cputurn.New(1)
		busy := cores.Take(1)
		matched := make(chan int, 2)
		for _, n := range []int{100, 1} {
			go func() {
				_ = matchWebhooks(cores, registry.New(), orders(n, `{}`))
				matched <- n
			}()
		}

		synctest.Wait()
		if len(matched) != 1 || <-matched != 1 {
			t.Error("want only the single event to be matched while the core is busy")
		}
		busy.End()
		<-matched
	})
}
