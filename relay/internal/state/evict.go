package state

import (
	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
)

// EvictFailures frees disk space when Evict has nothing left to delete. It deletes the failures of the events From to
// To, and the data of these events if none of their deliveries is pending. The leader sends it for a limited range at a
// time.
type EvictFailures struct {
	Stamp    int64
	From, To uint64
}

// Encode writes the command.
func (e *EvictFailures) Encode() []byte {
	return codec.AppendUints(stampedCommand(kindEvictFailures, e.Stamp, 20), e.From, e.To)
}

func readEvictFailures(d *codec.Reader) *EvictFailures {
	return &EvictFailures{Stamp: d.Sint(), From: d.Uint(), To: d.Uint()}
}

func (a *applier) evictFailures(c *EvictFailures) {
	a.advance(c.Stamp)
	s := &a.fsm.status
	to := min(c.To, s.Cursor)
	if c.From > to {
		return
	}
	pending := map[uint64]bool{}
	rows := a.deliveryRowsIn(c.From, to)
	for _, r := range rows {
		if r.State != relay.Dead {
			pending[r.sequence] = true
		}
	}
	for _, r := range rows {
		if r.State == relay.Dead {
			a.dropFailure(r.sequence, r.webhook, r.Failure)
		}
		switch {
		case pending[r.sequence]:
		case r.sequence <= s.ExpiredThrough:
			a.deleteEvents(r.sequence, r.sequence)
		default:
			a.delete(keyByNumber(tableBody, r.sequence))
		}
	}
}

// DetailsSpan returns the key range, lower <= key < upper, of the details of the attempts in [from, to].
func DetailsSpan(from, to uint64) (lower, upper []byte) {
	return keyByNumber(tableDetails, from), keyByNumber(tableDetails, to+1)
}

// BodySpan returns the key range of the data of the events in [from, to].
func BodySpan(from, to uint64) (lower, upper []byte) {
	return keyByNumber(tableBody, from), keyByNumber(tableBody, to+1)
}
