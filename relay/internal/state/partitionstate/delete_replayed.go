package partitionstate

import (
	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// DeleteReplayed deletes expired events that were kept only for a failure which has since been replayed or cancelled.
// An event that still has a pending or failed delivery stays.
type DeleteReplayed struct {
	Stamp     int64
	Sequences []uint64 // ascending
}

// Encode writes the command.
func (d *DeleteReplayed) Encode() []byte {
	return appendSequences(state.StampedCommand(kindDeleteReplayed, d.Stamp, 10+3*len(d.Sequences)), d.Sequences)
}

func readDeleteReplayed(d *codec.Reader) *DeleteReplayed {
	return &DeleteReplayed{Stamp: d.Sint(), Sequences: readSequences(d)}
}

func (a *applier) deleteReplayed(c *DeleteReplayed) {
	a.advance(c.Stamp)
	held := map[uint64]bool{}
	for _, sequence := range c.Sequences {
		held[sequence] = len(a.deliveryRowsIn(sequence, sequence)) > 0
	}
	a.deleteFreed(c.Sequences, held, a.fsm.status.ExpiredThrough)
}

// FindReplayed returns the events that DeleteReplayed can delete, ascending. It looks at the next events after a
// sequence, at most limit. Events with an outcome whose log index is keepFrom or higher stay, because that outcome is
// still within the retention. last is the last event that it looked at, or 0 if there was none.
func FindReplayed(r state.Reader, after, keepFrom uint64, limit int) (sequences []uint64, last uint64, err error) {
	status, err := LoadStatus(r)
	if err != nil || after >= status.ExpiredThrough {
		return nil, 0, err
	}
	scanned := 0
	for k := range state.Scan(r, state.KeyByNumber(tableEvent, after+1), state.KeyByNumber(tableEvent, status.ExpiredThrough+1), false, &err) {
		last = be64(k[1:])
		stays, err := state.HasKeys(r, state.KeyByNumber(tableDelivery, last), state.KeyByNumber(tableDelivery, last+1))
		if !stays && err == nil {
			stays, err = state.HasKeys(r, keyOutcome(last, keepFrom), state.KeyByNumber(tableOutcome, last+1))
		}
		if err != nil {
			return nil, 0, err
		}
		if !stays {
			sequences = append(sequences, last)
		}
		if scanned++; scanned >= limit {
			break
		}
	}
	return sequences, last, err
}
