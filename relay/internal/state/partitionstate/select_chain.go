package partitionstate

import (
	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// SelectChain sets the plugin revision of an unfinished delivery, which keeps its place and its attempts. If the
// delivery has no row, nothing is stored. Only 0.6.0 and older propose it, and their logs may still have it.
type SelectChain struct {
	Stamp    int64
	Sequence uint64
	Webhook  uint32
	Revision uint32
}

// Encode writes the command.
func (s *SelectChain) Encode() []byte {
	b := state.StampedCommand(kindSelectChain, s.Stamp, 20)
	return codec.AppendUints(b, s.Sequence, uint64(s.Webhook), uint64(s.Revision))
}

func readSelectChain(d *codec.Reader) *SelectChain {
	return &SelectChain{Stamp: d.Sint(), Sequence: d.Uint(), Webhook: d.Uint32(), Revision: d.Uint32()}
}

func (a *applier) selectChain(c *SelectChain) {
	a.advance(c.Stamp)
	e := a.header(c.Sequence)
	if e == nil || !e.HasTarget(c.Webhook) {
		return
	}

	delivery, err := deliveryTo(a, e, c.Webhook)
	a.setErr(err)
	if delivery.State.Terminal() {
		return
	}

	row, ok := a.deliveryRow(c.Sequence, c.Webhook)
	if !ok {
		return
	}

	row.Revision = c.Revision
	if row.State == relay.Backlog {
		a.writeDeliveryRow(c.Sequence, c.Webhook, row)
	} else { // the dispatcher would take a rewritten timer for another retry
		a.set(keyDelivery(c.Sequence, c.Webhook), row.encode())
	}
}
