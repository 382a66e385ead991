package partitionstate

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

const aheadBy = 30 * dayMS

// clockWasAhead runs a few steps with a clock that is ahead, and then corrects the partition.
func (m *model) clockWasAhead() {
	right := m.stamp
	m.stamp += aheadBy
	for range m.rng.IntN(8) {
		switch m.rng.IntN(3) {
		case 0:
			m.publish()
		case 1:
			m.deliver()
		default:
			m.replaySome()
		}
	}
	m.stamp = right
	m.correct(1 + m.rng.IntN(5))
}

// correct corrects the partition to the rig's time, in steps of most rows, while events still arrive.
func (r *rig) correct(most int) {
	r.t.Helper()
	for last := false; !last; {
		c, left, err := Ahead(r.rows, r.stamp, most)
		if err != nil {
			r.t.Fatal(err)
		}
		last = left <= uint64(most)
		c.Last = last
		r.apply(c.Encode())
	}
	status := r.status()
	if status.Stamp > r.stamp {
		r.t.Fatalf("the partition is still %d ms ahead", status.Stamp-r.stamp)
	}
	latest := int64(0)
	for k, v := range r.rows.Rows {
		switch key := []byte(k); key[0] {
		case tableEvent:
			e, err := decodeEvent(be64(key[1:]), v)
			if err != nil || e.AcceptedAt > r.stamp {
				r.t.Fatalf("event %d was accepted at %d: %v", e.Sequence, e.AcceptedAt, err)
			}
			latest = max(latest, e.AcceptedAt)
		case tableAttempt, tableStats:
			if be32(key[1:]) > dayOf(r.stamp) {
				r.t.Fatalf("row %x is of a day to come", key)
			}
		case tableHour:
			if be32(key[1:]) > hourOf(r.stamp) {
				r.t.Fatalf("row %x is of an hour to come", key)
			}
		case tableTimer:
			if int64(be64(key[1:])) > r.stamp+dayMS {
				r.t.Fatalf("a retry waits until %d", be64(key[1:]))
			}
		}
	}
}

func TestCorrectedPartitionContinuesAsIfTheClockHadBeenRight(t *testing.T) {
	r := newRig(t)
	before := r.accept(r.event("before", 7)).Accepted[0].Sequence
	right := r.stamp
	r.stamp += aheadBy
	first := r.accept(r.event("first", 7)).Accepted[0].Sequence
	second := r.accept(r.event("second", 7)).Accepted[0].Sequence
	third := r.accept(r.event("third", 7)).Accepted[0].Sequence
	r.record(second, r.outcome(before, 7, relay.Succeeded, 1), r.outcome(first, 7, relay.Retrying, 1), r.outcome(second, 7, relay.Dead, 3))
	inFlight := r.outcome(third, 7, relay.Succeeded, 1) // its event still has a future time

	r.stamp = right + 60_000
	r.correct(2)

	if d := r.delivery(first, 7); d.NextAt != r.stamp+1000 {
		t.Errorf("the retry comes in %d ms, not in a second", d.NextAt-r.stamp)
	}
	if failures := r.failures(7); len(failures) != 1 || failures[0].FailedAt != r.stamp {
		t.Errorf("dead letters %+v", failures)
	}
	var logged []uint64
	if err := Attempts(r.rows, 7, 0, 0, func(a *relay.Attempt) bool {
		logged = append(logged, a.LogIndex)
		return true
	}); err != nil || len(logged) != 3 || logged[0] < logged[2] {
		t.Errorf("attempts in the log, newest first: %v, %v", logged, err)
	}
	r.record(0, inFlight)
	r.p = FSM{} // a restart
	r.accept(r.event("after", 7))
	slots, err := Stats(r.rows, 7, right-hourMS, r.stamp)
	if err != nil {
		t.Fatal(err)
	}
	sum := Counters{}
	for _, s := range slots {
		sum.Add(s.Counters)
	}
	if sum[Counter{Kind: CountCreated}] != 5 || sum[Counter{Kind: CountAttempts}] != 4 || sum.Count(relay.Succeeded) != 2 || sum.Count(relay.Dead) != 1 {
		t.Errorf("statistics: %v", sum)
	}
	if at, _, ok, err := SeekTime(r.rows, r.stamp+hourMS); ok || err != nil {
		t.Errorf("something from %d on is kept for longer: %v", at, err)
	}
}

// A delayed command of an earlier leader must change nothing.
func TestLateCorrectionHasNoEffect(t *testing.T) {
	r := newRig(t)
	right := r.stamp
	r.stamp += aheadBy
	r.accept(r.event("a", 7))
	r.stamp = right
	c, _, err := Ahead(r.rows, r.stamp, 10)
	if err != nil {
		t.Fatal(err)
	}
	c.Last = true
	r.apply(c.Encode())
	r.stamp += 1000
	r.accept(r.event("b", 7))
	want := r.status()
	if r.apply(c.Encode()); r.status() != want {
		t.Errorf("the time is %d, and was %d", r.status().Stamp, want.Stamp)
	}
}
