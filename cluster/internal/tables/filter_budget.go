package tables

import (
	"bytes"
	"encoding/binary"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
)

// tablePerFilter estimates how many times larger a table of ids is than its filter. The exact size is only known after
// opening the table.
const tablePerFilter = 30

// FilterBudget decides which lookups ask the filters of Pebble's last level. A filter that is not in the cache is read
// whole, which costs ten times as much as reading the block that would have the key. So lookups use only as many
// filters as the cache holds: those of the lowest keys.
type FilterBudget struct {
	end atomic.Pointer[[]byte] // the first key without a filter; nil: all filters fit
}

// Covers reports whether the filter for a key of the database fits into the cache.
func (f *FilterBudget) Covers(key []byte) bool {
	end := f.end.Load()
	return end == nil || bytes.Compare(key, *end) < 0
}

// Spend divides room bytes among the filters of the tables that have keys with a prefix. The upper levels go first,
// because Pebble always asks their filters.
func (f *FilterBudget) Spend(room int64, levels [][]pebble.SSTableInfo, prefix byte) {
	for level, tables := range levels {
		for i := range tables {
			table := &tables[i]
			if !hasPrefix(table, prefix) {
				continue
			}

			room -= int64(table.Size / tablePerFilter)
			if room < 0 && level == len(levels)-1 {
				end := table.Smallest.UserKey
				f.end.Store(&end)
				return
			}
		}
	}
	f.end.Store(nil)
}

// hasPrefix reports whether a table may have keys that begin with a byte, in the group of its first key.
func hasPrefix(table *pebble.SSTableInfo, prefix byte) bool {
	g := GroupID(binary.BigEndian.Uint32(table.Smallest.UserKey))
	return bytes.Compare(table.Smallest.UserKey, GroupKey(g, prefix+1)) < 0 &&
		bytes.Compare(table.Largest.UserKey, GroupKey(g, prefix)) >= 0
}
