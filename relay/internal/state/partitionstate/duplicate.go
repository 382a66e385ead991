package partitionstate

import (
	"bytes"
	"slices"

	"github.com/omnisales/edgerelay/relay/canonical"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// maxWastedBytes limits how much stored data of another size FindReordered reads. Without it, a small batch with the
// ids of large events could make a node read a gigabyte.
const maxWastedBytes = 16 << 20

// FindReordered returns the results of publishing events, with duplicates in place of the conflicts that differ from
// the stored event only in the order of keys. It does not change accepted.
//
// The digest depends on that order, so this compares the data itself. If the stored data was deleted, a conflict stays.
// The state machine stores nothing for a duplicate or a conflict, so replicas need not agree on this.
func FindReordered(r state.Reader, events []NewEvent, accepted []Accepted) ([]Accepted, error) {
	results, wasted := slices.Clone(accepted), 0
	for i, a := range accepted {
		if !a.Conflict || wasted >= maxWastedBytes {
			continue
		}
		e := *events[i].Event
		stored, err := LoadData(r, a.Sequence)
		if err != nil {
			return nil, err
		}
		if len(stored) != len(e.Data) {
			wasted += len(stored)
			continue
		}
		if !bytes.Equal(canonical.Fingerprint(stored), canonical.Fingerprint(e.Data)) {
			continue
		}
		e.Data = stored // the digest then compares the other fields
		again, err := findDuplicate(r, keyID(e.Store, e.OrderingKey, e.ID), &NewEvent{Digest: Digest(&e)})
		if err != nil {
			return nil, err
		}
		if again.Duplicate {
			results[i] = again
		}
	}
	return results, nil
}
