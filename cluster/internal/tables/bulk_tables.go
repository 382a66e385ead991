package tables

import (
	"bytes"
	"encoding/binary"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
)

// Bulk gives the rows of Layout.Bulk tables of their own. Pebble moves a table that overlaps no other one from
// level to level without rewriting it. So these rows can afford a slow compression.
//
// But Pebble never merges such tables either, and each flush would leave a tiny one. So the newest rows share their
// tables with the key that follows them, which every flush has. These tables overlap and are merged, until the rows are
// sealed.
type Bulk struct {
	Prefix    byte
	SealBytes atomic.Int64 // the size on disk at which rows are sealed; written by followData
	seals     sync.Map     // GroupID -> seals
}

// seals divides the bulk rows of a group. Rows below old were sealed earlier, rows below recent at the last time.
type seals struct{ old, recent []byte }

func (b *Bulk) sealsOf(g GroupID) seals {
	if s, ok := b.seals.Load(g); ok {
		return s.(seals)
	}
	first := GroupKey(g, b.Prefix)
	return seals{first, first}
}

// SpanPolicy tells Pebble how to compress a table that starts with a key, and where the table must end.
func (b *Bulk) SpanPolicy(start []byte) (policy pebble.SpanPolicy, end []byte, err error) {
	fast := pebble.SpanPolicy{PreferFastCompression: true}
	if b.Prefix == 0 || len(start) < 4 {
		return fast, nil, nil
	}

	g := GroupID(binary.BigEndian.Uint32(start))
	bulk := GroupKey(g, b.Prefix)
	sealed := b.sealsOf(g)
	rest := GroupKey(g, b.Prefix+2)

	switch {
	case g == NodeGroup:
		return fast, nil, nil
	case bytes.Compare(start, bulk) < 0:
		return fast, bulk, nil
	case bytes.Compare(start, sealed.old) < 0:
		// A table with deletions of old rows and with new rows would overlap all tables between them.
		return pebble.SpanPolicy{}, sealed.old, nil
	case bytes.Compare(start, sealed.recent) < 0:
		return pebble.SpanPolicy{}, GroupKey(g, b.Prefix+1), nil
	case bytes.Compare(start, rest) < 0:
		return pebble.SpanPolicy{}, rest, nil
	default:
		return fast, GroupKey(g+1, b.Prefix), nil
	}
}

// maxFlushed is more than a flush adds to the bulk rows of a group, on disk.
const maxFlushed = 64 << 20

// Seal seals the flushed bulk rows of a group, if they are enough for a table.
func (b *Bulk) Seal(db *pebble.DB, g GroupID) error {
	if b.Prefix == 0 {
		return nil
	}

	lower := b.sealsOf(g).recent
	upper := GroupKey(g, b.Prefix+1)
	sealBytes := uint64(b.SealBytes.Load())
	size, err := db.EstimateDiskUsage(lower, upper)
	if err != nil || size < sealBytes {
		return err
	}

	it, err := db.NewIter(&pebble.IterOptions{LowerBound: lower, UpperBound: upper, OnlyReadGuaranteedDurable: true})
	if err != nil {
		return err
	}
	if it.Last() {
		next := seals{old: lower, recent: append(bytes.Clone(it.Key()), 0)}
		if size > maxFlushed { // after a start or a snapshot, these are all rows
			next.old = next.recent
		}
		b.seals.Store(g, next)
	}
	return it.Close()
}
