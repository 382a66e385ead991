package partition

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// slowLeader accepts events after 20 ms, with their creation time as their sequence.
type slowLeader struct {
	refuse func(*relay.Event) error // nil: it refuses nothing

	mu    sync.Mutex
	calls []int // the number of events in each
}

func (l *slowLeader) accept(_ context.Context, events []partitionstate.NewEvent) (all []partitionstate.Accepted, err error) {
	l.mu.Lock()
	l.calls = append(l.calls, len(events))
	l.mu.Unlock()
	time.Sleep(20 * time.Millisecond)
	for _, n := range events {
		if n.Event.Tenant != events[0].Event.Tenant {
			return nil, peer.ErrOutcomeUnknown()
		}
		if l.refuse != nil && l.refuse(n.Event) != nil {
			return nil, l.refuse(n.Event)
		}
		all = append(all, partitionstate.Accepted{Sequence: uint64(n.Event.CreatedAt)})
	}
	return all, nil
}

// forwardAll forwards an event of each tenant in the list, 10 µs after each other, and returns their error codes.
// fastest is how long the leader takes when it is idle.
func (l *slowLeader) forwardAll(t *testing.T, fastest time.Duration, tenants ...uint32) []string {
	codes := make([]string, len(tenants))
	synctest.Test(t, func(t *testing.T) {
		calls := newSharedCalls(l.accept)
		calls.congestion.observe(fastest)
		for range calls.congestion.last {
			calls.congestion.observe(20 * time.Millisecond)
		}
		var wg sync.WaitGroup
		for i, tenant := range tenants {
			wg.Go(func() {
				e := &relay.Event{Tenant: tenant, CreatedAt: int64(i)}
				accepted, err := calls.call(t.Context(), []partitionstate.NewEvent{{Event: e}})
				if codes[i] = peer.CodeOf(err); err == nil && (len(accepted) != 1 || accepted[0].Sequence != uint64(i)) {
					t.Errorf("event %d got the result %+v", i, accepted)
				}
			})
			time.Sleep(10 * time.Microsecond)
		}
		wg.Wait()
	})
	return codes
}

func TestWhichEventsShareACall(t *testing.T) {
	for _, c := range []struct {
		name    string
		fastest time.Duration
		tenants []uint32
		want    []int
	}{
		{"no congestion", 20 * time.Millisecond, []uint32{1, 1, 1}, []int{1, 1, 1}},
		{"the first does not wait", time.Millisecond, []uint32{1, 1, 1, 1}, []int{1, 3}},
		{"two tenants", time.Millisecond, []uint32{1, 1, 2, 1, 2, 2, 2}, []int{1, 1, 2, 3}},
		{"a distant leader", 20 * time.Millisecond, slices.Repeat([]uint32{1}, usualCalls+9),
			append(slices.Repeat([]int{1}, usualCalls), 9)},
		{"a full call", time.Millisecond, slices.Repeat([]uint32{1}, 70), []int{1, maxSharedEvents, 5}},
	} {
		var l slowLeader
		codes := l.forwardAll(t, c.fastest, c.tenants...)
		if !slices.Equal(l.calls, c.want) || slices.Max(codes) != "" {
			t.Errorf("%s: calls with %v events and the errors %q, want %v", c.name, l.calls, codes, c.want)
		}
	}
}

func TestRefusedEventDoesNotFailOthersOfItsCall(t *testing.T) {
	l := slowLeader{refuse: func(e *relay.Event) error {
		if e.CreatedAt == 2 {
			return &relay.Error{Code: relay.CodeTooLarge}
		}
		return nil
	}}
	got, want := l.forwardAll(t, time.Millisecond, 1, 1, 1, 1), []string{"", "", relay.CodeTooLarge, ""}
	if !slices.Equal(got, want) {
		t.Errorf("the errors are %q, want %q", got, want)
	}
}

func TestCallWithUnknownOutcomeIsNotRepeated(t *testing.T) {
	l := slowLeader{refuse: func(*relay.Event) error { return peer.ErrOutcomeUnknown() }}
	got := l.forwardAll(t, time.Millisecond, 1, 1, 1)
	if !slices.Equal(got, slices.Repeat([]string{relay.CodeOutcomeUnknown}, 3)) || !slices.Equal(l.calls, []int{1, 2}) {
		t.Errorf("calls with %v events and the errors %q", l.calls, got)
	}
}
