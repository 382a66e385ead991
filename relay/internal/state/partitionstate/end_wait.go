package partitionstate

import (
	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// EndWait makes a delivery that waits for its retry due now. With GiveUp, it turns any unfinished delivery into a
// final failure instead. A delivery without a row is known only to the dispatcher, which then gives it up.
type EndWait struct {
	Stamp    int64
	Sequence uint64
	Webhook  uint32
	GiveUp   bool
}

// Encode writes the command.
func (e *EndWait) Encode() []byte {
	b := codec.AppendUints(state.StampedCommand(kindEndWait, e.Stamp, 16), e.Sequence, uint64(e.Webhook))
	return append(b, codec.Flags(e.GiveUp))
}

func readEndWait(d *codec.Reader) *EndWait {
	c := &EndWait{Stamp: d.Sint(), Sequence: d.Uint(), Webhook: d.Uint32()}
	d.Flags(&c.GiveUp)
	return c
}

func (a *applier) endWait(c *EndWait) {
	stamp := a.advance(c.Stamp)
	row, ok := a.deliveryRow(c.Sequence, c.Webhook)
	switch {
	case !ok && c.GiveUp:
		a.result.GiveUp = c
	case c.GiveUp && row.AwaitsResend():
		a.cancelResend(c.Sequence, c.Webhook)
	case !ok || row.State == relay.Dead:
	case c.GiveUp:
		ends := finalOutcomes{}
		a.failPending(stamp, &storedDelivery{c.Sequence, c.Webhook, row}, relay.GivenUp, &ends)
		a.writeFinalOutcomes(ends)
	case row.State != relay.Backlog && row.Due > stamp:
		a.deleteDeliveryRow(c.Sequence, c.Webhook)
		row.Due = stamp
		a.writeDeliveryRow(c.Sequence, c.Webhook, row)
	}
}
