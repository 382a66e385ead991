package tables

import (
	"bytes"
	"slices"
	"sort"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
)

// Cuts has keys at which new tables of the state end while ranges are being compacted.
//
// Pebble compacts a range by merging each table that overlaps it with all tables below that table. So a flushed table
// with the deletions of two distant rows would have the tables between them rewritten too. With cuts at the bounds of
// the tables that hold the rows, each deletion moves down on its own.
type Cuts struct {
	Keys atomic.Pointer[[][]byte] // ascending; nil: no cuts
}

// Limit returns a policy that also ends tables at the cuts.
func (c *Cuts) Limit(policyOf pebble.SpanPolicyFunc) pebble.SpanPolicyFunc {
	return func(start []byte) (pebble.SpanPolicy, []byte, error) {
		policy, end, err := policyOf(start)
		if cut := c.after(start); cut != nil && (len(end) == 0 || bytes.Compare(cut, end) < 0) {
			end = cut
		}
		return policy, end, err
	}
}

// after returns the first cut after a key, or nil.
func (c *Cuts) after(key []byte) []byte {
	loaded := c.Keys.Load()
	if loaded == nil {
		return nil
	}

	keys := *loaded
	i := sort.Search(len(keys), func(i int) bool { return bytes.Compare(keys[i], key) > 0 })
	if i == len(keys) {
		return nil
	}
	return keys[i]
}

// Set cuts around the deepest tables that overlap ranges of the database's keys, and around the gaps below them.
func (c *Cuts) Set(levels [][]pebble.SSTableInfo, ranges []KeyRange) {
	var keys [][]byte
	for _, r := range ranges {
		for _, tables := range slices.Backward(levels[1:]) { // the tables of level 0 overlap each other
			first := sort.Search(len(tables), func(i int) bool {
				return bytes.Compare(tables[i].Largest.UserKey, r.Lower) >= 0
			})
			end := sort.Search(len(tables), func(i int) bool {
				return bytes.Compare(tables[i].Smallest.UserKey, r.Upper) >= 0
			})

			if first > 0 {
				keys = append(keys, append(bytes.Clone(tables[first-1].Largest.UserKey), 0))
			}
			if end < len(tables) {
				keys = append(keys, tables[end].Smallest.UserKey)
			}
			if first < end {
				break
			}
		}
	}

	slices.SortFunc(keys, bytes.Compare)
	keys = slices.CompactFunc(keys, bytes.Equal)
	c.Keys.Store(&keys)
}

func (c *Cuts) Clear() { c.Keys.Store(nil) }

// Merge sorts ranges, and joins those that have no cut between them.
func (c *Cuts) Merge(ranges []KeyRange) (merged []KeyRange) {
	slices.SortFunc(ranges, func(a, b KeyRange) int { return bytes.Compare(a.Lower, b.Lower) })

	var cut []byte // after the start of the last merged range
	for _, r := range ranges {
		if len(merged) == 0 || cut != nil && bytes.Compare(cut, r.Lower) <= 0 {
			merged = append(merged, r)
			cut = c.after(r.Lower)
		} else if last := &merged[len(merged)-1]; bytes.Compare(r.Upper, last.Upper) > 0 {
			last.Upper = r.Upper
		}
	}
	return merged
}
