package state

import (
	"bytes"

	"github.com/omnisales/edgerelay/relay/canonical"
)

// FindReordered returns the results of publishing events, with duplicates in place of the conflicts that differ from
// the stored event only in the order of keys. It does not change accepted.
//
// The digest depends on that order, so this compares the data itself. If the stored data was deleted, a conflict stays.
// The state machine stores nothing for a duplicate or a conflict, so replicas need not agree on this.
func FindReordered(r Reader, events []NewEvent, accepted []Accepted) ([]Accepted, error) {
	results := make([]Accepted, len(accepted))
	for i, a := range accepted {
		if results[i] = a; !a.Conflict {
			continue
		}
		e := *events[i].Event
		stored, err := LoadData(r, a.Sequence)
		if err != nil {
			return nil, err
		}
		if len(stored) != len(e.Data) || !bytes.Equal(canonical.Fingerprint(stored), canonical.Fingerprint(e.Data)) {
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
