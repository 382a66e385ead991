package partitionstate

import (
	"bytes"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// maxWastedBytes limits how much stored data of another size ResolveConflicts reads. Without it, a small batch with the
// ids of large events could make a node read a gigabyte.
const maxWastedBytes = 16 << 20

// ResolveConflicts returns the results of publishing events, with duplicates in place of the conflicts that differ
// from the stored event only in the kind of digest, or in the order of keys. It does not change accepted.
//
// The digest depends on that order, so this compares the data itself. If the stored data was deleted, a conflict stays.
// The state machine stores nothing for a duplicate or a conflict, so replicas need not agree on this.
func ResolveConflicts(r state.Reader, events []NewEvent, accepted []Accepted) ([]Accepted, error) {
	results := slices.Clone(accepted)
	wasted := 0
	for i, a := range accepted {
		if !a.Conflict {
			continue
		}

		e := *events[i].Event
		found, err := findByAnyDigest(r, &e)
		if err != nil {
			return nil, err
		}
		if found.Duplicate {
			results[i] = found
		}
		if found.Duplicate || wasted >= maxWastedBytes {
			continue
		}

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
		again, err := findByAnyDigest(r, &e)
		if err != nil {
			return nil, err
		}
		if again.Duplicate {
			results[i] = again
		}
	}
	return results, nil
}

// findByAnyDigest is LookupDuplicates for an event that may be stored with either kind of digest.
func findByAnyDigest(r state.Reader, e *relay.Event) (Accepted, error) {
	found, err := LookupDuplicates(r, []NewEvent{{Event: e, Digest: SHA256Digest(e)}, {Event: e, Digest: Digest(e)}})
	switch {
	case err != nil:
		return Accepted{}, err
	case found[0].Duplicate:
		return found[0], nil
	default:
		return found[1], nil
	}
}
