package cluster

import (
	"bytes"
	"errors"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"
)

const (
	// maxReaders is how many goroutines look up the keys of one batch. Network disks need many reads at once.
	maxReaders = 32
	// filteredPerReader is how many keys one goroutine takes if filters answer for them. About one of these needs a read.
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

	lookups := make([]lookup, len(keys))
	for i, key := range keys {
		lookups[i].key = bytes.Clone(b.in(key))
	}
	slices.SortFunc(lookups, func(x, y lookup) int { return bytes.Compare(x.key, y.key) })

	if err := b.readInParallel(lookups); err != nil {
		return err
	}

	for _, l := range lookups {
		b.fetched[string(l.key[4:])] = l.value
	}
	return nil
}

// readInParallel fills in the values of sorted lookups.
func (b *Batch) readInParallel(lookups []lookup) error {
	var (
		readers sync.WaitGroup
		errs    [maxReaders]error
	)
	perReader := (len(lookups) + maxReaders - 1) / maxReaders

	for i := 0; len(lookups) > 0; i++ {
		n := perReader
		filtered := b.node.filters.covers(lookups[0].key)
		if filtered {
			n = max(n, filteredPerReader)
		}

		if n >= len(lookups) {
			errs[i] = readSorted(b.node.state, lookups, filtered)
			break
		}

		part := lookups[:n]
		lookups = lookups[n:]
		readers.Go(func() { errs[i] = readSorted(b.node.state, part, filtered) })
	}

	readers.Wait()
	return errors.Join(errs[:]...)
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
