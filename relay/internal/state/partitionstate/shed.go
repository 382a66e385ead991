package partitionstate

import (
	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Shed turns pending deliveries of a webhook into failures, because its receiver is down and the backlog needs room.
// It skips deliveries that have ended or have no row.
type Shed struct {
	Stamp     int64
	Webhook   uint32
	Sequences []uint64 // ascending
}

const shedError = string(relay.AttemptBacklogFull) + ": the receiver was down, and too many deliveries were waiting"

// Encode writes the command.
func (s *Shed) Encode() []byte {
	b := codec.AppendUints(state.StampedCommand(kindShed, s.Stamp, 15+3*len(s.Sequences)), uint64(s.Webhook))
	return appendSequences(b, s.Sequences)
}

func readShed(d *codec.Reader) *Shed {
	return &Shed{Stamp: d.Sint(), Webhook: d.Uint32(), Sequences: readSequences(d)}
}

func (a *applier) shed(c *Shed) {
	stamp := a.advance(c.Stamp)

	ends := finalOutcomes{}
	for _, sequence := range c.Sequences {
		if row, ok := a.deliveryRow(sequence, c.Webhook); ok && row.State != relay.Dead {
			a.failPending(stamp, &storedDelivery{sequence, c.Webhook, row}, shedError, &ends)
		}
	}
	a.writeFinalOutcomes(ends)
}
