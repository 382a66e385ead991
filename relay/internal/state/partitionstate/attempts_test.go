package partitionstate

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay"
)

// attempts returns the log indexes, from <= n < before, of the webhook's attempts for which keep returns true.
func (r *rig) attempts(webhook uint32, from, before uint64, keep func(*relay.Attempt) bool) (numbers []uint64) {
	r.t.Helper()
	if err := Attempts(r.rows, webhook, from, before, func(a *relay.Attempt) bool {
		if keep(a) {
			numbers = append(numbers, a.LogIndex)
		}
		return true
	}); err != nil {
		r.t.Fatal(err)
	}
	return numbers
}

// Searches by time and by event must find the same attempts as a full scan.
func TestAttemptsAreFoundByTimeAndByEvent(t *testing.T) {
	for _, seed := range testseed.Several(t, 3) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			m := newModel(t, seed)
			for range 150 {
				m.step()
			}
			began := m.stamp - 150*10*60_000
			for webhook := uint32(1); webhook <= 4; webhook++ {
				for range 50 {
					since, until := began+m.rng.Int64N(m.stamp-began), int64(math.MaxInt64)
					if m.rng.IntN(3) > 0 {
						until = since + m.rng.Int64N(5*3600_000)
					}
					within := func(a *relay.Attempt) bool { return a.StartedAt >= since && a.StartedAt <= until }
					from, before, err := AttemptRange(m.rows, since, until)
					if want, got := m.attempts(webhook, 0, 0, within), m.attempts(webhook, from, before, within); err != nil || !slices.Equal(got, want) {
						t.Fatalf("from %d to %d: %v, want %v: %v", since, until, got, want, err)
					}
				}
				m.attemptsOfEvents(webhook)
			}
		})
	}
}

// attemptsOfEvents compares AttemptsOf with a full scan, for a few events at a time.
func (m *model) attemptsOfEvents(webhook uint32) {
	m.t.Helper()
	kept := uint64(math.MaxUint64) // feed rows expire before the attempts do
	if err := m.rows.Scan([]byte{tableFeed}, []byte{tableFeed + 1}, false, func(k, _ []byte) bool { kept = be64(k[1:]); return false }); err != nil {
		m.t.Fatal(err)
	}
	for range 50 {
		var sequences []uint64
		for range 1 + m.rng.IntN(3) {
			if s := 1 + m.rng.Uint64N(m.status().Sequence); m.delivered(s) {
				sequences = append(sequences, s)
			}
		}
		before := []uint64{0, 1 + m.rng.Uint64N(m.status().LastAttempt)}[m.rng.IntN(2)]
		want := m.attempts(webhook, kept, before, func(a *relay.Attempt) bool { return slices.Contains(sequences, a.Sequence) })
		var got []uint64
		if err := AttemptsOf(m.rows, webhook, sequences, before, func(a *relay.Attempt) bool {
			got = append(got, a.LogIndex)
			return len(got) < 5
		}); err != nil || !slices.Equal(got, want[:min(5, len(want))]) {
			m.t.Fatalf("of %v below %d: %v, want %v: %v", sequences, before, got, want, err)
		}
	}
}

func (m *model) delivered(sequence uint64) bool {
	e, err := LoadHeader(m.rows, sequence)
	return err == nil && e != nil
}

func TestAttemptRangeExcludesDistantAttempts(t *testing.T) {
	r := newRig(t)
	const events = 1000
	for i := range uint64(events) {
		r.stamp += 60_000
		r.accept(r.event(fmt.Sprint("e", i), 1))
		r.record(i+1, r.outcome(i+1, 1, relay.Succeeded, 1))
	}
	every := func(*relay.Attempt) bool { return true }
	for _, c := range []struct{ since, until, most int64 }{{5, 0, 7}, {500, 490, 23}, {math.MaxInt16, 900, 115}} { // minutes ago
		from, before, err := AttemptRange(r.rows, r.stamp-c.since*60_000, r.stamp-c.until*60_000)
		if got := r.attempts(1, from, before, every); err != nil || len(got) > int(c.most) || len(got) == 0 {
			t.Errorf("%+v: %d attempts, from %d to %d: %v", c, len(got), from, before, err)
		}
	}
}
