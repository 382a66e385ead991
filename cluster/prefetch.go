package cluster

import (
	"bytes"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
)

const (
	// maxReaders is how many goroutines look up the keys of one batch. Network disks need many reads at once.
	maxReaders = 32
	// filteredPerReader is how many keys one goroutine takes if filters answer for them. Few of these need a read.
	filteredPerReader = 32
)

// lookup is a key of the database, and its value: nil if there is none.
type lookup struct{ key, value []byte }

// Prefetch reads keys in parallel, so that Get answers for them from memory. It is made for keys that mostly don't
// exist. Call it before the first write.
func (b *Batch) Prefetch(keys [][]byte) error {
	if len(b.written) > 0 || b.indexed != nil {
		return errors.New("prefetch after a write")
	}
	return b.node.prefetch(b.group, keys, b.fetched)
}

// PrefetchedView is a View that has read some keys in advance. It doesn't see later changes of these keys.
type PrefetchedView struct {
	View
	fetched map[string][]byte // nil for a key that the database lacks
}

// Prefetch is Batch.Prefetch for reading the applied state.
func (g *Group) Prefetch(keys [][]byte) (PrefetchedView, error) {
	v := PrefetchedView{g.View(), make(map[string][]byte, len(keys))}
	err := g.node.prefetch(g.id, keys, v.fetched)
	return v, err
}

// Get returns a copy of the value.
func (v PrefetchedView) Get(key []byte) ([]byte, bool, error) {
	if value, ok := v.fetched[string(key)]; ok {
		return bytes.Clone(value), value != nil, nil
	}
	return v.View.Get(key)
}

// prefetch adds the values of a group's keys to fetched.
func (n *Node) prefetch(g GroupID, keys [][]byte, fetched map[string][]byte) error {
	lookups := make([]lookup, len(keys))
	for i, key := range keys {
		lookups[i].key = View{group: g}.key(make([]byte, 0, 4+len(key)), key)
	}
	slices.SortFunc(lookups, func(x, y lookup) int { return bytes.Compare(x.key, y.key) })

	if err := n.readInParallel(lookups); err != nil {
		return err
	}

	for _, l := range lookups {
		fetched[string(l.key[4:])] = l.value
	}
	return nil
}

// readInParallel fills in the values of sorted lookups. The caller reads every part that no goroutine has begun, so
// on a busy node it doesn't wait for goroutines that wait for a core.
func (n *Node) readInParallel(lookups []lookup) error {
	var (
		parts  = n.splitLookups(lookups)
		begun  atomic.Int32
		unread sync.WaitGroup
		errs   = make([]error, len(parts))
	)
	readParts := func() {
		for {
			i := int(begun.Add(1)) - 1
			if i >= len(parts) {
				return
			}
			errs[i] = readSorted(n.state, parts[i], n.filters.Covers(parts[i][0].key))
			unread.Done()
		}
	}

	unread.Add(len(parts))
	for range len(parts) - 1 {
		go readParts()
	}
	readParts()
	unread.Wait()
	return errors.Join(errs...)
}

// splitLookups returns up to maxReaders parts.
func (n *Node) splitLookups(lookups []lookup) (parts [][]lookup) {
	perReader := (len(lookups) + maxReaders - 1) / maxReaders
	for len(lookups) > 0 {
		size := perReader
		if n.filters.Covers(lookups[0].key) {
			size = max(size, filteredPerReader)
		}

		size = min(size, len(lookups))
		parts = append(parts, lookups[:size])
		lookups = lookups[size:]
	}
	return parts
}

// readSorted fills in the values of sorted lookups. It uses an iterator, because Pebble's Get never asks the filters of
// the last level.
func readSorted(db *pebble.DB, lookups []lookup, lastLevelFilters bool) error {
	it, err := db.NewIter(&pebble.IterOptions{UseL6Filters: lastLevelFilters})
	if err != nil {
		return err
	}

	for i := range lookups {
		if it.SeekPrefixGE(lookups[i].key) {
			lookups[i].value = append([]byte{}, it.Value()...)
		}
		if it.Error() != nil { // the next seek would forget it
			break
		}
	}
	return it.Close()
}
