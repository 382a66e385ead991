package partition

import "github.com/omnisales/edgerelay/relay/internal/state/partitionstate"

// WantCursor asks the dispatcher to write rows for the waiting deliveries up to an event, so that the cursor passes it.
// It has an effect only while this node leads the partition.
func (p *Partition) WantCursor(sequence uint64) {
	for {
		wanted := p.wantedCursor.Load()
		if wanted >= sequence || p.wantedCursor.CompareAndSwap(wanted, sequence) {
			return
		}
	}
}

// WantedCursor returns the highest argument of Partition.WantCursor.
func (w *outcomeWriter) WantedCursor() uint64 { return w.p.wantedCursor.Load() }

// SetPositions queues positions, unless earlier ones are still waiting.
func (w *outcomeWriter) SetPositions(p *partitionstate.Positions) {
	select {
	case w.positions <- p:
	default:
	}
}

// proposePositions does not wait for the commit. If positions are lost, the next leader only reads more events.
func (w *outcomeWriter) proposePositions(p *partitionstate.Positions) {
	w.p.group.Propose(p.Encode())
}
