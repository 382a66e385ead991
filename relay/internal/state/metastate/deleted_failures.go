package metastate

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// NoteDeletedFailures records that failures were deleted which nobody had replayed.
type NoteDeletedFailures struct {
	Stamp  int64  `json:"stamp"` // unix ms
	Reason string `json:"reason"`
	Count  int    `json:"count"`
}

// Encode writes the command.
func (n *NoteDeletedFailures) Encode() ([]byte, error) { return encodeJSON(kindNoteDeletedFailures, n) }

func keyDeletedFailures(reason string) []byte { return append([]byte{tableDeletedFailures}, reason...) }

func noteDeletedFailures(w state.Batch, c *NoteDeletedFailures) (*Result, error) {
	d, err := getJSON[relay.DeletedFailures](w, keyDeletedFailures(c.Reason))
	if err != nil {
		return nil, err
	}
	if d == nil || !d.Recent(c.Stamp) {
		d = &relay.DeletedFailures{Reason: c.Reason, Since: c.Stamp}
	}
	d.Count, d.Until = d.Count+c.Count, max(d.Until, c.Stamp)
	return &Result{}, setJSON(w, keyDeletedFailures(c.Reason), d)
}

// RecentlyDeletedFailures returns the deletions of failures that are recent at a time (unix ms), one for each reason.
func RecentlyDeletedFailures(r state.Reader, now int64) (all []relay.DeletedFailures, err error) {
	err = eachJSON(r, tableDeletedFailures, func(d *relay.DeletedFailures) {
		if d.Recent(now) {
			all = append(all, *d)
		}
	})
	return all, err
}
