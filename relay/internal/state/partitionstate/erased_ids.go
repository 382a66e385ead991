package partitionstate

import (
	"bytes"
	"strconv"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

const erasedPrefix = "erased:"

// erasedOrderingKey replaces an ordering key. It has the sequence because several events may have the same id.
func erasedOrderingKey(sequence uint64) string {
	return erasedPrefix + strconv.FormatUint(sequence, 10)
}

func keyErasedID(tenant uint32, id string) []byte {
	return state.KeyByName(tableErasedID, tenant, id)
}

// moveID moves the row of an event's id to erasedOrderingKey. It deletes a range and writes the range's other rows
// again, because deleting the single row would write the ordering key to disk once more. It returns the range.
func (a *applier) moveID(e *relay.Event) [2][]byte {
	lower := keyID(e.Tenant, "", e.ID)
	upper := bytes.Clone(lower)
	upper[len(upper)-1]++

	var all [][2][]byte
	for key, value := range state.Scan(a, lower, upper, false, &a.err) {
		all = append(all, [2][]byte{bytes.Clone(key), bytes.Clone(value)})
	}
	a.deleteRange(lower, upper)

	for _, row := range all {
		if string(row[0][len(lower):]) != e.OrderingKey {
			a.set(row[0], row[1])
			continue
		}
		a.set(keyID(e.Tenant, erasedOrderingKey(e.Sequence), e.ID), row[1])
		a.set(keyErasedID(e.Tenant, e.ID), nil)
		a.fsm.erasedIDs.add(e.Tenant, e.ID)
	}
	return [2][]byte{lower, upper}
}

// movedIDs returns the keys to which moveID has moved the rows of an event's id.
func movedIDs(r state.Reader, e *relay.Event) (keys [][]byte, err error) {
	lower := keyID(e.Tenant, erasedPrefix, e.ID)
	upper := keyID(e.Tenant, erasedPrefix+"\xff", e.ID)
	for key, row := range state.Rows(r, lower, upper, false, decodeIDRow, &err) {
		if bytes.Equal(key, keyID(e.Tenant, erasedOrderingKey(row.sequence), e.ID)) {
			keys = append(keys, bytes.Clone(key))
		}
	}
	return keys, err
}

// findErasedID is findDuplicate among the events whose ordering key was erased. Without it, a publisher that repeats
// such an event would bring its data back.
func findErasedID(r state.Reader, n *NewEvent) (found Accepted, err error) {
	if n.Event.OrderingKey == "" {
		return Accepted{}, nil
	}
	if _, ok, err := r.Get(keyErasedID(n.Event.Tenant, n.Event.ID)); err != nil || !ok {
		return Accepted{}, err
	}

	keys, err := movedIDs(r, n.Event)
	for _, key := range keys {
		if err == nil && !found.Duplicate {
			found, err = findDuplicate(r, key, n)
		}
	}
	return found, err
}

// forgetErasedID deletes the row in tableErasedID of a deleted event, unless another event needs it.
func (a *applier) forgetErasedID(e *relay.Event) {
	if e.ErasedAt == 0 || e.OrderingKey != erasedOrderingKey(e.Sequence) {
		return
	}

	others, err := movedIDs(a, e)
	a.setErr(err)
	if len(others) == 0 {
		a.delete(keyErasedID(e.Tenant, e.ID))
	}
}

// erasedFilter has the ids in tableErasedID, so that other new events need no read of that table. It is empty until
// the first id is added.
type erasedFilter struct{ IDFilter }

const erasedFilterBytes = 512 << 10

func loadErasedIDs(r state.Reader) (f erasedFilter, err error) {
	for key := range state.Scan(r, []byte{tableErasedID}, []byte{tableErasedID + 1}, false, &err) {
		f.add(idInKey(key))
	}
	return f, err
}

func (f *erasedFilter) add(tenant uint32, id string) {
	if f.IDFilter == nil {
		f.IDFilter = make(IDFilter, erasedFilterBytes)
	}
	f.IDFilter.add(tenant, id)
}
