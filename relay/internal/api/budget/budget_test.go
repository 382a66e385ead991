package budget

import (
	"errors"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

const (
	mib      = 1 << 20
	smallest = 85 * mib // the budget of a node with 512 MiB
	batch    = 8 * mib
)

// request is a client and its handler.
type request struct {
	from     Sender
	kind     Kind
	size     int
	stallsAt int           // 0: it sends all
	perPiece time.Duration // to arrive
	takes    time.Duration // to process
	onWork   func(bytes int)
}

func (r request) run(b *Budget) error {
	interrupted := make(chan struct{})
	c := b.NewClaim(r.from, func() { close(interrupted) })
	defer c.Release()

	for read := 0; read < r.size; {
		piece := min(max(read, 16<<10), MaxPiece, r.size-read)
		if err := c.Take(piece, r.size-read); err != nil {
			return err
		}
		read += piece

		if r.stallsAt > 0 && read >= r.stallsAt {
			select {
			case <-interrupted:
			case <-time.After(30 * time.Second):
			}
			return os.ErrDeadlineExceeded
		}
		time.Sleep(r.perPiece)
	}
	c.Arrived()

	if err := c.Process(r.from.Tenant, r.kind, r.size); err != nil {
		return err
	}
	if r.onWork != nil {
		r.onWork(r.size)
		defer r.onWork(-r.size)
	}
	time.Sleep(r.takes)
	return nil
}

// withBudget runs a test, and checks that everything is returned afterwards.
func withBudget(t *testing.T, test func(t *testing.T, b *Budget, others *sync.WaitGroup)) {
	synctest.Test(t, func(t *testing.T) {
		b := New(smallest)
		var others sync.WaitGroup
		test(t, b, &others)
		others.Wait()

		time.Sleep(checkEvery)
		synctest.Wait()
		a := &b.arrivals
		if a.used+len(a.usedBy)+len(a.reading)+len(a.waiting) != 0 || !b.work.all.TryAcquire(int64(b.work.all.bytes)) {
			t.Errorf("the budget is not empty: %d bytes are arriving", a.used)
		}
	})
}

func wantWithin(t *testing.T, b *Budget, r request, limit time.Duration) {
	t.Helper()
	began := time.Now()
	if err := r.run(b); err != nil || time.Since(began) > limit {
		t.Errorf("%d bytes of %+v: error %v after %s", r.size, r.from, err, time.Since(began))
	}
}

func TestEveryBodyOfABurstIsProcessedWithinTheBudget(t *testing.T) {
	withBudget(t, func(t *testing.T, b *Budget, others *sync.WaitGroup) {
		var mu sync.Mutex
		working := 0
		check := func(bytes int) {
			mu.Lock()
			defer mu.Unlock()
			b.arrivals.mu.Lock()
			defer b.arrivals.mu.Unlock()

			working += bytes
			if working > smallest/2 || b.arrivals.used > smallest/2 {
				t.Errorf("%d bytes are processed, and %d arrive", working, b.arrivals.used)
			}
		}

		random := rand.New(rand.NewPCG(1, 2))
		for range 300 {
			r := request{
				from:     Sender{Tenant: random.Uint32N(5), Outside: random.IntN(2) == 0},
				kind:     Kind(random.IntN(3)),
				size:     SmallBody + 1 + random.IntN(batch),
				perPiece: time.Millisecond,
				takes:    50 * time.Millisecond,
				onWork:   check,
			}
			others.Go(func() { wantWithin(t, b, r, MaxWait) })
		}
	})
}

func TestFloodOfATenantDelaysNeitherOthersNorSmallBodies(t *testing.T) {
	withBudget(t, func(t *testing.T, b *Budget, others *sync.WaitGroup) {
		for i := range 200 {
			flood := request{from: Sender{1, i%2 == 0}, kind: Kind(i % 3), size: batch, takes: time.Minute}
			others.Go(func() {
				if err := flood.run(b); err != nil && !errors.Is(err, ErrFull) {
					t.Error(err)
				}
			})
		}
		synctest.Wait()

		wantWithin(t, b, request{from: Sender{Tenant: 2}, kind: Batch, size: batch}, 0)
		wantWithin(t, b, request{from: Sender{Tenant: 1}, kind: Event, size: SmallBody}, 0)

		began := time.Now()
		err := request{from: Sender{Tenant: 1}, kind: Batch, size: batch}.run(b)
		if !errors.Is(err, ErrFull) || time.Since(began) != MaxWait {
			t.Errorf("a further batch: error %v after %s", err, time.Since(began))
		}
	})
}

func TestStalledBodiesGiveWay(t *testing.T) {
	for name, c := range map[string]struct {
		stallsAt int
		wait     time.Duration
	}{
		"at the start": {1, 0},
		"near the end": {batch - mib, pieceTime + checkEvery},
	} {
		t.Run(name, func(t *testing.T) {
			withBudget(t, func(t *testing.T, b *Budget, others *sync.WaitGroup) {
				tenant := Sender{Tenant: 1}
				for range 200 {
					others.Go(func() { _ = request{from: tenant, size: batch, stallsAt: c.stallsAt}.run(b) })
					synctest.Wait()
				}
				wantWithin(t, b, request{from: tenant, kind: Batch, size: batch - mib}, c.wait)
			})
		})
	}
}

func TestSlowBodyStaysIfNobodyWaitsForItsMemory(t *testing.T) {
	withBudget(t, func(t *testing.T, b *Budget, others *sync.WaitGroup) {
		for range 10 {
			others.Go(func() { _ = request{from: Sender{Tenant: 1}, size: batch, takes: time.Minute}.run(b) })
		}
		wantWithin(t, b, request{from: Sender{Tenant: 2}, size: mib, perPiece: 2 * pieceTime}, time.Minute)
	})
}

func TestBodiesThatExceedTheBudgetAreProcessedOneByOne(t *testing.T) {
	withBudget(t, func(t *testing.T, b *Budget, others *sync.WaitGroup) {
		began := time.Now()
		for tenant := range uint32(3) {
			r := request{from: Sender{Tenant: tenant}, size: 2 * smallest, takes: time.Second}
			others.Go(func() { wantWithin(t, b, r, MaxWait) })
		}
		others.Wait()

		if took := time.Since(began); took != 3*time.Second {
			t.Errorf("three bodies took %s", took)
		}
	})
}

func TestCompressedBodyTakesItsMemoryBeforeItGrows(t *testing.T) {
	withBudget(t, func(t *testing.T, b *Budget, _ *sync.WaitGroup) {
		const size, plain = 1000, 2 * mib
		c := b.NewClaim(Sender{}, nil)
		defer c.Release()

		hasTaken := func(bytes int) bool {
			free := int64(b.work.all.bytes - bytes)
			if !b.work.all.TryAcquire(free) {
				return false
			}
			defer b.work.all.Release(free)
			return !b.work.all.TryAcquire(1)
		}

		var limits []int
		err := c.Unpack(1, Batch, size, batch, func(limit int) (int, bool) {
			limits = append(limits, limit)
			if limit > SmallBody && !hasTaken(limit) {
				t.Errorf("%d bytes are not taken", limit)
			}
			return min(plain, limit), plain <= limit
		})

		if err != nil || !slices.Equal(limits, []int{SmallBody, mib, batch}) || !hasTaken(size+plain) {
			t.Errorf("limits %v, error %v", limits, err)
		}
	})
}
