package partitionstate

import (
	"encoding/hex"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

const failedPlugin = `{"p":[{"decision":"error"}]}`

// drop records a drop of the first event for webhook 7, in a cluster with an active format.
func (r *rig) drop(format int, details []byte) {
	o := r.outcome(1, 7, relay.Filtered, 1)
	o.Details = details
	o.HadRow = r.status().Cursor > 0

	c := &RecordOutcomes{Stamp: r.stamp, Term: r.term, Cursor: 1, Outcomes: []*relay.Outcome{o}, DropCauses: true}
	state.OmitNewer(c, format)
	r.apply(c.Encode())
}

func (r *rig) wantDrop(want Drop) {
	r.t.Helper()
	got, err := LoadDrop(r.rows, &relay.Event{Sequence: 1, AcceptedAt: rigStart}, 7)
	if err != nil || got != want {
		r.t.Errorf("got %+v, want %+v: %v", got, want, err)
	}
}

func TestCauseOfADropIsStoredFromFormat10(t *testing.T) {
	stored := Drop{Cause: DropAfterError, At: rigStart + 1}
	for format, want := range map[int]struct {
		row                  string
		withDetails, without Drop
	}{
		state.Format9:  {"0007040100", Drop{Cause: DropAfterError, At: rigStart}, Drop{}},
		state.Format10: {"000784010082a0abfef962", stored, stored},
	} {
		r := newRig(t)
		r.accept(r.event("order", 7))
		r.stamp++
		r.drop(format, []byte(failedPlugin))

		if row, _, _ := r.rows.Get(keyOutcome(1, 1)); hex.EncodeToString(row) != want.row {
			t.Errorf("format %d stores %x, want %s", format, row, want.row)
		}
		r.wantDrop(want.withDetails)

		r.apply((&Evict{Details: 2}).Encode())
		r.wantDrop(want.without)
	}
}

func TestDeliberateDropWithoutDetailsReplacesAnError(t *testing.T) {
	r := newRig(t)
	r.accept(r.event("order", 7))
	r.drop(state.Format10, []byte(failedPlugin))

	r.apply((&Resend{Webhook: 7, Sequences: []uint64{1}}).Encode())
	r.wantDrop(Drop{})

	r.drop(state.Format10, nil)
	r.wantDrop(Drop{Cause: DropDeliberate})
}
