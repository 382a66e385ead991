package metastate

import (
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// NoteRefusedEvents adds the events that a node has refused since its last report, or deletes the counts of tenants.
type NoteRefusedEvents struct {
	Add     []concern.RefusedEvents `json:"add,omitempty"`
	Dismiss []uint32                `json:"dismiss,omitempty"`
}

// Encode writes the command.
func (n *NoteRefusedEvents) Encode() ([]byte, error) { return encodeJSON(kindNoteRefusedEvents, n) }

func keyRefusedEvents(tenant uint32, reason string) []byte {
	return state.KeyByName(tableRefusedEvents, tenant, reason)
}

func noteRefusedEvents(w state.Batch, c *NoteRefusedEvents) (*Result, error) {
	for _, tenant := range c.Dismiss {
		if err := w.DeleteRange(keyRefusedEvents(tenant, ""), keyRefusedEvents(tenant, "\xff")); err != nil {
			return nil, err
		}
	}

	for _, refused := range c.Add {
		key := keyRefusedEvents(refused.Tenant, refused.Reason)
		stored, err := getJSON[concern.RefusedEvents](w, key)
		if err != nil {
			return nil, err
		}

		if stored != nil {
			refused = stored.Plus(refused)
		}
		if err := setJSON(w, key, &refused); err != nil {
			return nil, err
		}
	}
	return &Result{}, nil
}

// RefusedEvents returns the stored counts of the tenants from first to last, including counts that have ended.
func RefusedEvents(r state.Reader, first, last uint32) (all []concern.RefusedEvents, err error) {
	lower := keyRefusedEvents(first, "")
	upper := keyRefusedEvents(last, "\xff")
	for _, row := range state.Rows(r, lower, upper, false, rowJSON[concern.RefusedEvents], &err) {
		all = append(all, *row)
	}
	return all, err
}
