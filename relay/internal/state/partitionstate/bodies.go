package partitionstate

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/omnisales/edgerelay/relay/internal/state"
)

// A row of tableBody has the data of one event, or a pack under the sequence of its last event. All events of a stored
// pack have their data: before one of them loses it, the others get rows of their own.

// sequenceRange is the events with after < sequence <= through.
type sequenceRange struct{ after, through uint64 }

func onlyEvent(sequence uint64) sequenceRange { return sequenceRange{sequence - 1, sequence} }

// bodyRow is a row of tableBody with the events that it has.
type bodyRow struct {
	sequenceRange
	value []byte
}

// data returns the data of each event. It may share memory with the row and with other callers.
func (b bodyRow) data() ([][]byte, error) {
	if isPack(b.value) {
		return pack(b.value).open()
	}
	return [][]byte{b.value}, nil
}

// scanBodies calls fn for each row with data of some events, until fn fails. The row is valid only during the call.
func scanBodies(r state.Reader, events sequenceRange, fn func(bodyRow) error) (err error) {
	span := BodySpan(events.after, events.through+maxPackEvents-1)
	for key, value := range state.Scan(r, span.Lower, span.Upper, false, &err) {
		row := bodyRow{onlyEvent(be64(key[1:])), value}
		if isPack(value) {
			count, _ := pack(value).parts()
			if count == 0 {
				return errDamagedPack
			}
			row.after = row.through - uint64(count)
		}
		if row.after >= events.through {
			break
		}

		err = fn(row)
		if err != nil || row.through >= events.through {
			break
		}
	}
	return err
}

// eachBody calls fn for those of some events that still have their data. data is valid only during the call.
func eachBody(r state.Reader, events sequenceRange, fn func(sequence uint64, data []byte)) error {
	return scanBodies(r, events, func(row bodyRow) error {
		all, err := row.data()
		for i, data := range all {
			if sequence := row.after + 1 + uint64(i); events.after < sequence && sequence <= events.through {
				fn(sequence, data)
			}
		}
		return err
	})
}

// LoadData returns an event's data, or nil if it was deleted.
func LoadData(r state.Reader, sequence uint64) (data []byte, err error) {
	err = eachBody(r, onlyEvent(sequence), func(_ uint64, found []byte) { data = bytes.Clone(found) })
	return data, err
}

// HasData reports whether an event still has its data.
func HasData(r state.Reader, sequence uint64) (found bool, err error) {
	err = scanBodies(r, onlyEvent(sequence), func(bodyRow) error {
		found = true
		return nil
	})
	return found, err
}

// deleteBodies deletes the data of events. The ranges must be ascending, and must not overlap.
//
// It reads before it deletes ranges, because each read after a range deletion sorts all of them again.
func (a *applier) deleteBodies(ranges ...sequenceRange) {
	ranges = slices.DeleteFunc(ranges, func(r sequenceRange) bool { return r.through <= r.after })
	for _, r := range ranges {
		a.splitPack(r.after+1, r, ranges)
		if r.through > r.after+1 {
			a.splitPack(r.through, r, ranges)
		}
	}

	for _, r := range ranges {
		if r.through-r.after >= minRangeDeletion {
			span := BodySpan(r.after, r.through)
			a.deleteRange(span.Lower, span.Upper)
			continue
		}
		for sequence := r.after + 1; sequence <= r.through; sequence++ {
			a.delete(state.KeyByNumber(tableBody, sequence))
		}
	}
}

// splitPack replaces an event's pack if that reaches beyond a range. The events that are not deleted get rows.
func (a *applier) splitPack(sequence uint64, within sequenceRange, deleted []sequenceRange) {
	var split bodyRow
	var all [][]byte
	a.setErr(scanBodies(a, onlyEvent(sequence), func(row bodyRow) (err error) {
		if row.after < within.after || row.through > within.through {
			split = row
			all, err = row.data()
		}
		return err
	}))
	if all == nil {
		return
	}

	a.delete(state.KeyByNumber(tableBody, split.through))
	for i, data := range all {
		if other := split.after + 1 + uint64(i); !anyContains(deleted, other) {
			a.set(state.KeyByNumber(tableBody, other), data)
		}
	}
}

// anyContains reports whether one of some ascending ranges has an event.
func anyContains(ranges []sequenceRange, sequence uint64) bool {
	byEnd := func(r sequenceRange, sequence uint64) int { return cmp.Compare(r.through, sequence) }
	i, _ := slices.BinarySearchFunc(ranges, sequence, byEnd)
	return i < len(ranges) && ranges[i].after < sequence
}
