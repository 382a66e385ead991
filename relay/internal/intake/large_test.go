package intake

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

func paddedOrder(size int) []byte {
	return []byte(`{"event":"order.created","data":{"note":"` + strings.Repeat("x", size) + `"}}`)
}

// stalledAcceptor accepts events once resume is closed.
type stalledAcceptor struct {
	acceptor
	calls  atomic.Int64
	resume chan struct{}
}

func (a *stalledAcceptor) Accept(context.Context, []partitionstate.NewEvent) ([]partitionstate.Accepted, error) {
	a.calls.Add(1)
	<-a.resume
	return []partitionstate.Accepted{{}}, nil
}

func TestLargeEventsWaitOnlyForThoseOfTheirTenant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const large = 1_000_000
		const fitting = roomBytes / large

		to := &stalledAcceptor{resume: make(chan struct{})}
		defer close(to.resume)

		in := newIntake(&to.acceptor, func(o *Options) {
			o.Acceptor = to
			o.MaxEventBytes = MaxEventBytes
		})
		publish := func(tenant uint32, size int) {
			if _, err := in.Publish(context.Background(), tenant, paddedOrder(size), ""); err != nil {
				t.Error(err)
			}
		}

		for range fitting {
			go publish(1, large)
		}
		synctest.Wait()

		_, err := in.Publish(t.Context(), 1, paddedOrder(large), "")
		if e, ok := relay.AsError(err); !ok || e.Code != relay.CodeOverloaded {
			t.Errorf("while nothing is stored: %v", err)
		}

		go publish(1, large)
		go publish(1, 100)
		go publish(2, large)
		synctest.Wait()
		if passed := to.calls.Load() - fitting; passed != 2 {
			t.Errorf("%d events passed, want the small one and that of the other tenant", passed)
		}
	})
}

func TestLargeRequestsWaitUnreadDuringABurst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in := newIntake(new(acceptor))
		wantWait := func(what string, tenant uint32, want time.Duration) (leave func()) {
			t.Helper()
			began := time.Now()
			leave = in.WaitToRead(t.Context(), tenant, readBytes)
			if got := time.Since(began); got != want {
				t.Errorf("%s waited %v, want %v", what, got, want)
			}
			return leave
		}

		wantWait("the first request without a burst", 1, 0)
		wantWait("the second request without a burst", 1, 0)

		in.burst.add(burstBegins)
		leave := wantWait("the first request of the burst", 1, 0)
		wantWait("another tenant's request", 2, 0)
		wantWait("the request behind a slow upload", 1, maxReadWait)()

		time.AfterFunc(time.Second, leave)
		wantWait("the request behind an event that is stored", 1, time.Second)
	})
}

func TestSizeErrorNamesTheLimitAndTheFlag(t *testing.T) {
	for limit, want := range map[int]string{
		2000:          "limit of 2000; shorten data, or raise --max-event-bytes",
		MaxEventBytes: "limit of 1048576, the most that --max-event-bytes allows",
	} {
		in := newIntake(new(acceptor), func(o *Options) { o.MaxEventBytes = limit })
		if _, err := in.Publish(t.Context(), 1, paddedOrder(limit), ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestBurstLastsUntilFewRequestsWait(t *testing.T) {
	var changes []bool
	b := burstDetector{notify: func(active bool) { changes = append(changes, active) }}
	for _, mib := range []int{60, 10, -20, 20, -60, 20} {
		b.add(mib << 20)
	}

	if !slices.Equal(changes, []bool{true, false}) {
		t.Errorf("got %v, want one beginning and one end", changes)
	}
}
