package source

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// sweptTable is an outbox in memory. Its cluster defers the customers whose names are in full.
type sweptTable struct {
	*testing.T
	rows        []rowHead
	uncommitted map[int64]bool
	full        map[string]bool
}

func (table *sweptTable) readPage(after int64) (page []rowHead, more bool, err error) {
	for _, head := range table.rows {
		if head.position > after && !table.uncommitted[head.position] {
			page = append(page, head)
		}
	}
	return page[:min(len(page), 4)], len(page) > 4, nil
}

// step advances a sweep, and publishes two rows.
func (table *sweptTable) step(s *sweep) {
	_ = s.advance(table.readPage) // doesn't fail

	var batch []*row
	deferredKeys := map[string]bool{}
	for _, head := range s.ready[:min(len(s.ready), 2)] {
		r := &row{rowID: head.rowID}
		r.event.OrderingKey = head.key
		r.event.Customer = head.customer
		batch = append(batch, r)
		if table.full[head.customer] || deferredKeys[head.key] {
			r.outcome = deferred
			deferredKeys[head.key] = true
			continue
		}

		first := slices.IndexFunc(table.rows, func(h rowHead) bool { return h.key == head.key })
		if table.rows[first] != head {
			table.Fatalf("%v overtook %v", head, table.rows[first])
		}
		r.outcome = accepted
		table.rows = slices.Delete(table.rows, first, first+1)
	}
	if batch != nil {
		s.settle(batch)
	}
}

// The later rows of each key belong to one transaction, which commits at a random step of the sweep.
func TestSweepKeepsTheOrderOfLateCommits(t *testing.T) {
	const keys = 12
	synctest.Test(t, func(t *testing.T) {
		for seed := range uint64(50) {
			random := rand.New(rand.NewPCG(seed, 0))
			table := &sweptTable{T: t, uncommitted: map[int64]bool{}, full: map[string]bool{"0": true, "1": true}}
			for position := range int64(60) {
				head := rowHead{rowID{position, 0}, fmt.Sprint(random.IntN(keys)), fmt.Sprint(random.IntN(10))}
				table.rows = append(table.rows, head)
				table.uncommitted[position] = position > 10
			}

			s := newSweep(nil)
			for _, key := range random.Perm(3 * keys) {
				table.step(s)
				for _, head := range table.rows {
					if head.key == fmt.Sprint(key) {
						delete(table.uncommitted, head.position)
					}
				}
			}

			s = newSweep(nil)
			for range 200 {
				table.step(s)
			}
			blocked := map[string]bool{}
			for _, head := range table.rows {
				if !table.full[head.customer] && !blocked[head.key] {
					t.Fatalf("seed %d: %v was not published", seed, head)
				}
				blocked[head.key] = true
			}
		}
	})
}

// Each pass finds a new row, which needs another pass.
func TestSweepsLeaveTheDatabaseMostOfTheTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var passes int64
		readPage := func(after int64) (page []rowHead, more bool, err error) {
			if after < 0 {
				time.Sleep(time.Second)
				passes++
				page = []rowHead{{rowID: rowID{position: passes}, key: "k"}}
			}
			return page, false, nil
		}

		s := newSweep(nil)
		for began := time.Now(); time.Since(began) < time.Minute; time.Sleep(pollInterval) {
			if s.over() {
				s = newSweep(nil)
			}
			_ = s.advance(readPage) // doesn't fail
		}
		if passes != 20 {
			t.Errorf("%d passes of a second in a minute, want 20", passes)
		}
	})
}

func TestSweepPassesOverARowThatWasGivenToAFullCustomer(t *testing.T) {
	s := newSweep(nil)
	s.classify(rowHead{customer: "other"})

	r := &row{record: record{outcome: deferred}}
	r.event.Customer = "full"
	s.settle([]*row{r})
	if len(s.ready) > 0 {
		t.Error("the row holds up the sweep")
	}
}

func TestSweepNotesALimitedNumberOfRows(t *testing.T) {
	endless := func(after int64) (page []rowHead, more bool, err error) {
		for i := range int64(pageRows) {
			page = append(page, rowHead{rowID: rowID{position: max(0, after) + 1 + i}, key: "k"})
		}
		return page, true, nil
	}

	synctest.Test(t, func(t *testing.T) {
		s := newSweep(nil)
		for range maxSeen/pageRows + 1 {
			_ = s.advance(endless) // doesn't fail
		}
		if len(s.ready) != pageRows {
			t.Errorf("%d rows are ready, and %d are noted", len(s.ready), len(s.seen))
		}
	})
}
