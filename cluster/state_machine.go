package cluster

import (
	"encoding/binary"

	"github.com/cockroachdb/pebble/v2"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
)

// Entry is a committed proposal.
type Entry struct {
	Index, Term uint64
	Data        []byte
}

// StateMachine defines what a group's entries mean. Its methods are called by one goroutine. The types named machine in
// relay/internal/replica/metadata and relay/internal/replica/partition implement it.
type StateMachine interface {
	// Apply writes the effects of the entries into the batch, which is committed atomically together with the index of
	// the last entry. It returns one result per entry. The effects may only depend on the state and the entries. An
	// error ends the process.
	Apply(b *Batch, entries []Entry) ([]any, error)
	// OnApplied is called after the batch was committed.
	OnApplied(entries []Entry, results []any)
	// OnRestored is called after a snapshot has replaced the state.
	OnRestored() error
}

// pebbleReader is implemented by databases, batches and snapshots.
type pebbleReader interface {
	tables.Getter
	NewIter(o *pebble.IterOptions) (*pebble.Iterator, error)
}

// View reads a group's keys. Each call sees the newest state, unless the view is of a batch or a snapshot.
type View struct {
	group GroupID
	r     pebbleReader
}

// Get returns a copy of the value.
func (v View) Get(key []byte) ([]byte, bool, error) {
	var buf [96]byte
	return tables.Get(v.r, v.key(buf[:0], key))
}

func (v View) key(buf, key []byte) []byte {
	return append(binary.BigEndian.AppendUint32(buf, uint32(v.group)), key...)
}

// Scan calls fn for each key with lower <= key < upper until fn returns false. A nil upper means the end. If reverse is
// set, the order is descending. Key and value are only valid during the call.
func (v View) Scan(lower, upper []byte, reverse bool, fn func(key, value []byte) bool) error {
	from := v.key(nil, lower)
	var to []byte
	if upper == nil {
		_, to = tables.GroupRange(v.group)
	} else {
		to = v.key(nil, upper)
	}
	it, err := v.r.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: to})
	if err != nil {
		return err
	}
	step, ok := it.Next, false
	if reverse {
		step, ok = it.Prev, it.Last()
	} else {
		ok = it.First()
	}
	for ; ok; ok = step() {
		value, err := it.ValueAndErr()
		if err != nil {
			_ = it.Close()
			return err
		}
		if !fn(it.Key()[4:], value) {
			break
		}
	}
	return it.Close()
}
