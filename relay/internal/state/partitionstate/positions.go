package partitionstate

import (
	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Positions says for each webhook up to which event its deliveries have ended or have a row. The cursor says that only
// for the slowest one. Positions is both a command and the row that it writes. What it says stays true, so it needs no
// leader term, and an old row only causes more reads.
type Positions struct {
	Others uint64     // of all webhooks that are not in Behind
	Behind []Position // all below Others
}

// Position is the last event up to which the deliveries of a webhook have ended or have a row.
type Position struct {
	Webhook  uint32
	Sequence uint64
}

// Encode writes the command.
func (p *Positions) Encode() []byte {
	return p.appendTo(state.CommandHeader(kindPositions, 16+8*len(p.Behind)))
}

func (p *Positions) encodeRow() []byte { return p.appendTo([]byte{0}) }

func (p *Positions) appendTo(b []byte) []byte {
	b = codec.AppendUints(b, p.Others, uint64(len(p.Behind)))
	for _, at := range p.Behind {
		b = codec.AppendUints(b, uint64(at.Webhook), at.Sequence)
	}
	return b
}

func readPositions(d *codec.Reader) *Positions {
	p := &Positions{Others: d.Uint()}
	p.Behind = make([]Position, d.Count())
	for i := range p.Behind {
		p.Behind[i] = Position{Webhook: d.Uint32(), Sequence: d.Uint()}
	}
	return p
}

func decodePositions(v []byte) (Positions, error) {
	d := codec.NewRow(v)
	p := readPositions(&d)
	return *p, d.End()
}

func (a *applier) putPositions(p *Positions) { a.set([]byte{tablePositions}, p.encodeRow()) }

// LoadPositions returns the stored positions, raised to the cursor.
func LoadPositions(r state.Reader, cursor uint64) (Positions, error) {
	p, _, err := state.Load(r, []byte{tablePositions}, decodePositions)
	if err != nil || p.Others <= cursor {
		return Positions{Others: cursor}, err
	}

	for i := range p.Behind {
		p.Behind[i].Sequence = max(p.Behind[i].Sequence, cursor)
	}
	return p, nil
}

// positionOf returns the position of a webhook, or the cursor if webhook is 0.
func positionOf(r state.Reader, webhook uint32, cursor uint64) (uint64, error) {
	if webhook == 0 {
		return cursor, nil
	}

	p, err := LoadPositions(r, cursor)
	for _, at := range p.Behind {
		if at.Webhook == webhook {
			return at.Sequence, nil
		}
	}
	return p.Others, err
}
