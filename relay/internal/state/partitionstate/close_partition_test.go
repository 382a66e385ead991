package partitionstate

import (
	"errors"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// failingReader returns errors after a number of successful reads.
type failingReader struct {
	state.Reader
	reads int
}

func (f *failingReader) over() error {
	if f.reads--; f.reads < 0 {
		return errors.New("no leader at the moment")
	}
	return nil
}

func (f *failingReader) Get(key []byte) ([]byte, bool, error) {
	if err := f.over(); err != nil {
		return nil, false, err
	}
	return f.Reader.Get(key)
}

func (f *failingReader) Scan(lower, upper []byte, reverse bool, fn func(k, v []byte) bool) error {
	if err := f.over(); err != nil {
		return err
	}
	return f.Reader.Scan(lower, upper, reverse, fn)
}

// A closed partition recognizes duplicates and accepts only system events. Once its cursor has passed its last event,
// it knows which ordering groups are pending.
func TestClosedPartitionAcceptsOnlySystemEvents(t *testing.T) {
	r := newRig(t)
	keyed := func(id, key string) NewEvent {
		e := r.event(id, 3)
		e.Event.OrderingKey = key
		return e
	}
	r.accept(keyed("a", "cart"), keyed("b", "cart"), keyed("c", "shop"))
	lines := []uint64{relay.OrderingGroup("cart"), relay.OrderingGroup("shop")}
	owes := func(want ...uint64) {
		t.Helper()
		if owed, any, err := PendingOrderingGroups(r.rows, 3, lines); err != nil || !slices.Equal(owed, want) || any != (len(want) > 0) {
			t.Errorf("it owes %v, %v, not %v (%v)", owed, any, want, err)
		}
	}
	owes(lines...) // the partition is open
	for range 2 {
		if !r.apply((&ClosePartition{Stamp: r.stamp}).Encode()).Closed {
			t.Error("it is not closed")
		}
		r.p.Reset() // as after a restart
	}
	systemEvent := r.event("n", 3)
	systemEvent.Event.Type = "delivery.dead"
	other := keyed("a", "cart")
	other.Digest[0]++
	got := r.accept(keyed("a", "cart"), other, keyed("new", "cart"), systemEvent).Accepted
	if !got[0].Duplicate || !got[1].Conflict || got[2] != (Accepted{}) || got[3].Sequence != 4 {
		t.Errorf("%+v", got)
	}
	if known, err := LookupDuplicates(r.rows, []NewEvent{keyed("a", "cart"), other, keyed("new", "cart")}); err != nil || !slices.Equal(known, got[:3]) {
		t.Errorf("it knows %+v, %v", known, err)
	}
	if closed, err := LoadClosed(r.rows); err != nil || closed.Sequence != 3 {
		t.Errorf("%+v, %v", closed, err)
	}
	ordered := func(sequence uint64, s relay.State, attempt int) *relay.Outcome {
		o := r.outcome(sequence, 3, s, attempt)
		o.OrderingGroup = lines[sequence/3]
		return o
	}
	r.record(2, ordered(1, relay.Succeeded, 1), ordered(2, relay.Retrying, 1))
	owes(lines...)
	r.record(3, ordered(3, relay.Dead, 1))
	owes(lines[0])
	for reads := 0; ; reads++ {
		owed, any, err := PendingOrderingGroups(&failingReader{r.rows, reads}, 3, lines)
		if err == nil {
			break
		}
		if !slices.Equal(owed, lines) || !any {
			t.Errorf("after %d reads it cannot be read, and owes %v, %v", reads, owed, any)
		}
	}
	r.record(3, withRow(ordered(2, relay.Succeeded, 2)))
	owes()
	spent := func(since int64, want bool) {
		t.Helper()
		if got, err := IsDrained(r.rows, since); err != nil || got != want {
			t.Errorf("it has nothing left of %d: %v, %v", since, got, err)
		}
	}
	later := r.stamp + dayMS
	r.record(4, r.outcome(4, 3, relay.Succeeded, 1))
	spent(later, false) // its events have not expired
	r.apply((&Expire{Stamp: r.stamp, From: 1, Floor: 4, FailedBefore: r.stamp}).Encode())
	spent(later, false) // the dead letter has not expired
	r.apply((&Expire{Stamp: r.stamp, From: 1, Floor: 4, FailedBefore: r.stamp + 1}).Encode())
	spent(r.stamp, false) // its attempts have not expired
	spent(later, true)
}
