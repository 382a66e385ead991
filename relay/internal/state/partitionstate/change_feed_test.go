package partitionstate

import (
	"fmt"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

var everyone = FeedFilter{Tenant: func(uint32) bool { return true }, Webhook: func(uint32) bool { return true }}

// readFeed reads the change feed from a position to its end, in pages.
func (r *rig) readFeed(after FeedPosition, limit func() int, want FeedFilter) (steps []FeedRecord, end FeedPosition) {
	r.t.Helper()
	s := r.status()
	for after != s.FeedEnd() {
		page, reached, err := ReadFeed(r.rows, after, s.FeedEnd(), limit(), want)
		if err != nil || reached == after {
			r.t.Fatalf("follow from %v: got to %v, %v", after, reached, err)
		}
		steps, after = append(steps, page...), reached
	}
	return steps, after
}

func fixed(n int) func() int { return func() int { return n } }

func describeFeed(steps []FeedRecord) (out []string) {
	for _, s := range steps {
		switch {
		case s.Attempt == nil:
			out = append(out, fmt.Sprintf("%s %s", s.Event.ID, s.Event.Data))
		case s.Event == nil:
			out = append(out, fmt.Sprintf("%s at %d: %d", s.Attempt.EventID, s.Attempt.Webhook, s.Attempt.StatusCode))
		default:
			out = append(out, fmt.Sprintf("%s at %d: %d", s.Event.ID, s.Attempt.Webhook, s.Attempt.StatusCode))
		}
	}
	return out
}

func TestChangeFeedHasEventsAndAttemptsInCommitOrder(t *testing.T) {
	r := newRig(t)
	r.accept(r.event("a", 3, 9), r.event("b", 3))
	r.record(0, r.outcome(1, 3, relay.Succeeded, 1), r.outcome(1, 9, relay.Backlog, 0), r.outcome(2, 3, relay.Retrying, 1))
	r.record(2, r.outcome(1, 9, relay.Cancelled, 0)) // logs nothing
	other := r.event("c", 4)
	other.Event.Tenant = 2
	r.accept(other)
	test := &relay.Outcome{Webhook: 9, Test: true, EventID: "evt_test_1", EventType: "order.created", StatusCode: 204, State: relay.Succeeded, Attempt: 1, StartedAt: r.stamp}
	r.record(2, withRow(r.outcome(2, 3, relay.Succeeded, 2)), test)
	want := []string{`a {"of":"a"}`, `b {"of":"b"}`, "a at 3: 200", "b at 3: 500", `c {"of":"c"}`, "b at 3: 200", "evt_test_1 at 9: 204"}
	for limit := 1; limit < 9; limit++ {
		steps, _ := r.readFeed(FeedPosition{}, fixed(limit), everyone)
		if got := describeFeed(steps); !slices.Equal(got, want) {
			t.Fatalf("in pages of %d: %q", limit, got)
		}
		for i, s := range steps { // reading from any position returns the records after it
			if rest, _ := r.readFeed(s.FeedPosition, fixed(limit), everyone); !slices.Equal(describeFeed(rest), want[i+1:]) {
				t.Fatalf("in pages of %d from %v: %q", limit, s.FeedPosition, describeFeed(rest))
			}
		}
	}
	one := FeedFilter{Tenant: func(s uint32) bool { return s == 2 }, Webhook: func(w uint32) bool { return w == 9 }}
	steps, end := r.readFeed(FeedPosition{}, fixed(2), one)
	if got := describeFeed(steps); !slices.Equal(got, []string{`c {"of":"c"}`, "evt_test_1 at 9: 204"}) || end != (FeedPosition{3, r.status().LastAttempt}) {
		t.Errorf("of one store and webhook: %q up to %v", got, end)
	}
}

func TestChangeFeedPageEndsAfterLargeData(t *testing.T) {
	r := newRig(t)
	for range 4 {
		n := r.event(fmt.Sprint("evt-", r.status().Sequence))
		n.Event.Data = make([]byte, maxFeedBytes)
		r.accept(n)
	}
	steps, at, err := ReadFeed(r.rows, FeedPosition{}, FeedPosition{Sequence: 4}, 100, everyone)
	if err != nil || len(steps) != 1 || at != (FeedPosition{Sequence: 1}) {
		t.Errorf("a page of %d steps up to %v: %v", len(steps), at, err)
	}
	if steps, _ := r.readFeed(FeedPosition{}, fixed(100), everyone); len(steps) != 4 {
		t.Errorf("%d steps in all", len(steps))
	}
}

// The feed is read while random operations change the partition, and again from random positions. Both must give the
// same records, except for those that have expired.
func TestChangeFeedIsTheSameWhenReadAgain(t *testing.T) {
	for _, seed := range testseed.Several(t, 3) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			m := newModel(t, seed)
			limit := func() int { return 1 + m.rng.IntN(20) }
			var live []FeedRecord
			at := FeedPosition{}
			for range 120 {
				m.step()
				var more []FeedRecord
				more, at = m.readFeed(at, limit, everyone)
				live = append(live, more...)
			}
			if at != (FeedPosition{m.status().Sequence, m.status().LastAttempt}) || len(live) < 100 {
				t.Fatalf("%d steps up to %v", len(live), at)
			}
			for range 40 {
				from := m.rng.IntN(len(live))
				var want, got []uint64
				for _, s := range live[from+1:] {
					if m.isStored(s) {
						want = append(want, recordKey(s))
					}
				}
				again, _ := m.readFeed(live[from].FeedPosition, limit, everyone)
				for _, s := range again {
					got = append(got, recordKey(s))
				}
				if !slices.Equal(got, want) {
					t.Fatalf("from %v: %v, live it was %v", live[from].FeedPosition, got, want)
				}
			}
		})
	}
}

// recordKey identifies a record by its event or attempt. The full position would not do: if a page ends at log indexes
// without an attempt, the position after its last record includes them.
func recordKey(s FeedRecord) uint64 {
	if s.Attempt != nil {
		return s.Number<<1 | 1
	}
	return s.Sequence << 1
}

// isStored reports whether a record has not expired.
func (m *model) isStored(s FeedRecord) bool {
	if s.Attempt == nil {
		_, ok := m.rows.Rows[string(state.KeyByNumber(tableEvent, s.Sequence))]
		return ok
	}
	found := false
	err := m.rows.Scan([]byte{tableFeed}, state.KeyByNumber(tableFeed, s.Number+1), true, func(k, v []byte) bool {
		row, err := decodeFeedRow(v)
		i := s.Number - be64(k[1:])
		found = err == nil && i < uint64(len(row.webhooks)) && row.webhooks[i] == s.Attempt.Webhook
		return false
	})
	return found && err == nil
}
