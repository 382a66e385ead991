package cluster

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"hash/maphash"
	"maps"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
)

// Batch collects the writes of log entries, and reads the state as it will be after them. Keys must not be empty.
//
// Most entries only add rows and never read them again. So writes are kept in plain lists, which costs less than one of
// Pebble's indexed batches. They move to such a batch at the first operation that needs one.
type Batch struct {
	node  *Node
	group GroupID

	data    []byte              // keys and values of the lists
	lists   [256][]write        // by the first byte of the key; empty if indexed is set
	written map[uint64]struct{} // hashes of the keys in the lists
	indexed *pebble.Batch
	fetched map[string][]byte // by Prefetch; nil for a key that the database lacks
	key     []byte
}

// write is a change of one key. Key and value follow each other in Batch.data.
type write struct {
	kind            pebble.InternalKeyKind
	key, value, end int
}

var (
	batches = sync.Pool{New: func() any {
		return &Batch{written: map[uint64]struct{}{}, fetched: map[string][]byte{}}
	}}
	keySeed = maphash.MakeSeed()
)

// maxKeptBatch is the size in bytes above which the memory of a batch is not used again.
const maxKeptBatch = 1 << 20

// newBatch returns an empty batch. The caller must close it.
func newBatch(n *Node, g GroupID) *Batch {
	b := batches.Get().(*Batch)
	b.node = n
	b.group = g
	return b
}

func (b *Batch) close() {
	if b.indexed != nil {
		_ = b.indexed.Close() // it only frees memory
	}
	b.clearLists()
	clear(b.fetched)
	b.node = nil
	b.indexed = nil
	if cap(b.data) <= maxKeptBatch {
		batches.Put(b)
	}
}

func (b *Batch) clearLists() {
	for i := range b.lists {
		b.lists[i] = b.lists[i][:0]
	}
	b.data = b.data[:0]
	clear(b.written)
}

// in adds the group to a key. The result is valid until the next call.
func (b *Batch) in(key []byte) []byte {
	b.key = append(binary.BigEndian.AppendUint32(b.key[:0], uint32(b.group)), key...)
	return b.key
}

// view returns a view that includes all writes, earlier and later ones.
func (b *Batch) view() (View, error) {
	var err error
	if b.indexed == nil {
		b.indexed = b.node.state.NewIndexedBatch()
		err = b.moveTo(b.indexed)
	}
	return View{b.group, b.indexed}, err
}

// Get returns a copy of the value.
func (b *Batch) Get(key []byte) ([]byte, bool, error) {
	if value, ok := b.fetched[string(key)]; ok {
		return bytes.Clone(value), value != nil, nil
	}
	if _, written := b.written[maphash.Bytes(keySeed, key)]; !written && b.indexed == nil {
		return tables.Get(b.node.state, b.in(key))
	}
	v, err := b.view()
	if err != nil {
		return nil, false, err
	}
	return tables.Get(v.r, b.in(key))
}

// Scan does the same as View.Scan.
func (b *Batch) Scan(lower, upper []byte, reverse bool, fn func(key, value []byte) bool) error {
	v, err := b.view()
	if err != nil {
		return err
	}
	return v.Scan(lower, upper, reverse, fn)
}

// Set writes a value.
func (b *Batch) Set(key, value []byte) error { return b.add(pebble.InternalKeyKindSet, key, value) }

// Delete deletes a key.
func (b *Batch) Delete(key []byte) error { return b.add(pebble.InternalKeyKindDelete, key, nil) }

// Merge adds a value to the key's current one, by Options.Merge.
func (b *Batch) Merge(key, value []byte) error { return b.add(pebble.InternalKeyKindMerge, key, value) }

// DeleteRange deletes lower <= key < upper.
func (b *Batch) DeleteRange(lower, upper []byte) error {
	maps.DeleteFunc(b.fetched, func(key string, _ []byte) bool { return string(lower) <= key && key < string(upper) })

	v, err := b.view()
	if err != nil {
		return err
	}
	return b.indexed.DeleteRange(v.key(nil, lower), v.key(nil, upper), nil)
}

func (b *Batch) add(kind pebble.InternalKeyKind, key, value []byte) error {
	delete(b.fetched, string(key))

	if b.indexed != nil {
		return writeTo(b.indexed, kind, b.in(key), value)
	}
	at := len(b.data)
	b.data = append(append(b.data, key...), value...)
	b.lists[key[0]] = append(b.lists[key[0]], write{kind, at, at + len(key), len(b.data)})
	b.written[maphash.Bytes(keySeed, key)] = struct{}{}
	return nil
}

func writeTo(to *pebble.Batch, kind pebble.InternalKeyKind, key, value []byte) error {
	switch kind {
	case pebble.InternalKeyKindSet:
		return to.Set(key, value, nil)
	case pebble.InternalKeyKindMerge:
		return to.Merge(key, value, nil)
	default:
		return to.Delete(key, nil)
	}
}

// moveTo empties the lists into one of Pebble's batches, in the order of the keys. Most keys follow each other in the
// database too, such as those of new events. Pebble then inserts a key beside the one before, and does not search for
// its place.
func (b *Batch) moveTo(to *pebble.Batch) error {
	defer b.clearLists()
	for i := range b.lists {
		slices.SortFunc(b.lists[i], func(x, y write) int {
			return cmp.Or(bytes.Compare(b.data[x.key:x.value], b.data[y.key:y.value]), x.key-y.key)
		})
		for _, w := range b.lists[i] {
			if err := writeTo(to, w.kind, b.in(b.data[w.key:w.value]), b.data[w.value:w.end]); err != nil {
				return err
			}
		}
	}
	return nil
}

// commit writes the batch to the database.
func (b *Batch) commit() error {
	if b.indexed != nil {
		return b.write(b.indexed)
	}
	sorted := b.node.state.NewBatch()
	defer sorted.Close()
	if err := b.moveTo(sorted); err != nil {
		return err
	}
	return b.write(sorted)
}

// memTableRow is about what a row takes in a memtable besides its key and value.
const memTableRow = 44

func (b *Batch) write(rows *pebble.Batch) error {
	b.node.flusher.addStateBytes(rows.Len() + int(rows.Count())*memTableRow)
	return rows.Commit(pebble.NoSync)
}
