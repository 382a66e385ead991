package partition

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

func waiting(size int) []*publishRequest {
	return []*publishRequest{{size: size - publishOverhead, events: make([]partitionstate.NewEvent, 1)}}
}

// Each of n flooding tenants gets an equal part of the queue, and a newcomer finds room. Others can use what an idle
// tenant leaves free.
func TestFloodingTenantsShareTheQueue(t *testing.T) {
	for n := 1; n <= 9; n++ {
		q := newPublishQueue(time.Now)
		q.limit = 1000 * (64 << 10)
		for going := n; going > 0; {
			going = 0
			for tenant := range uint32(n) {
				if q.push(tenant+1, waiting(64<<10)) == nil {
					going++
				}
			}
		}
		for tenant := range uint32(n) {
			queued := q.memory.Usage(relay.Owner{Tenant: tenant + 1}).Tenant
			if fair := q.limit * 3 / (4*n + 2); queued < fair*9/10 || queued > fair*11/10 {
				t.Errorf("store %d of %d flooding ones has %d bytes queued, an equal part is %d", tenant+1, n, queued, fair)
			}
		}
		if err := q.push(99, waiting(64<<10)); err != nil {
			t.Errorf("beside %d flooding tenants another one is rejected: %v", n, err)
		}
		if q.memory.Total() > q.limit {
			t.Errorf("%d bytes are queued, the limit is %d", q.memory.Total(), q.limit)
		}
	}
}

// A tenant's only request goes into one of the next entries, however much another tenant has queued.
func TestTenantsTakeTurns(t *testing.T) {
	q := newPublishQueue(time.Now)
	for range 1000 {
		if err := q.push(1, waiting(8<<10)); err != nil {
			t.Fatal(err)
		}
	}
	alone := waiting(64 << 10)
	if err := q.push(2, alone); err != nil {
		t.Fatal(err)
	}
	total := 0
	for entry := 1; q.singles.Tenants() > 0; entry++ {
		batch, count := q.nextEntry()
		size := 0
		for _, f := range batch {
			if size += f.size; f == alone[0] && entry > 2 {
				t.Errorf("the request is in entry %d", entry)
			}
		}
		if total += count; count == 0 || size > entryBytes || len(q.ready) == 0 && q.singles.Tenants() > 0 {
			t.Fatalf("entry %d has %d events of %d bytes", entry, count, size)
		}
	}
	if total != 1001 || q.memory.Total() != 0 || q.singles.Tenants() != 0 {
		t.Errorf("%d requests were taken, %d bytes of %d tenants are left", total, q.memory.Total(), q.singles.Tenants())
	}
}

// A rejected client that retries after Retry-After succeeds while others keep flooding, and would not have succeeded
// much earlier.
func TestRetryAfterIsAccurate(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	q := newPublishQueue(func() time.Time { return now })
	q.limit = 40 << 20
	fill := func(tenant uint32) (err *relay.Error) {
		for err == nil {
			err = q.push(tenant, waiting(64<<10))
		}
		return err
	}
	fill(1)
	drain := func(seconds int) { // one entry every 100 ms
		for range 10 * seconds {
			now = now.Add(100 * time.Millisecond)
			q.nextEntry()
			fill(1)
		}
	}
	drain(10)
	err := fill(2)
	rate := float64(entryBytes) * 10
	if alone := float64(q.memory.Usage(relay.Owner{Tenant: 2}).Tenant) / rate; float64(err.RetryAfter) < alone || float64(err.RetryAfter) > 2*alone+2 {
		t.Errorf("Retry-After is %d s, but the queued %d bytes take %.1f s", err.RetryAfter, q.memory.Usage(relay.Owner{Tenant: 2}).Tenant, alone)
	}
	drain(err.RetryAfter)
	if err := q.push(2, waiting(64<<10)); err != nil {
		t.Errorf("rejected again after that time: %v", err)
	}
	now = now.Add(time.Hour)
	if err := fill(1); err.RetryAfter != maxQueueRetryAfter {
		t.Errorf("while nothing is taken, Retry-After is %d s", err.RetryAfter)
	}
}

func TestGatherEndsWithEnoughEventsOrPatience(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name         string
		events, size int // one request arrives each millisecond
		want         time.Duration
	}{
		{"the wanted events", 2, 100, 3 * time.Millisecond},
		{"a full entry", 1, entryBytes / 2, 2 * time.Millisecond},
		{"too few events", 1, 100, 10 * time.Millisecond},
	} {
		synctest.Test(t, func(t *testing.T) {
			q, began := newPublishQueue(time.Now), time.Now()
			var publisher sync.WaitGroup
			defer publisher.Wait()
			publisher.Go(func() {
				for range 4 {
					time.Sleep(time.Millisecond)
					_ = q.push(1, []*publishRequest{{events: make([]partitionstate.NewEvent, c.events), size: c.size}})
				}
			})
			q.gather(6, 10*time.Millisecond, nil)
			if took := time.Since(began); took != c.want || len(q.ready) != 1 {
				t.Errorf("%s: waited %v, want %v; ready: %t", c.name, took, c.want, len(q.ready) == 1)
			}
		})
	}
}
