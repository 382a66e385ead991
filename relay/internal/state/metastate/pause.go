package metastate

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// PauseDeliveries pauses all deliveries of the cluster, or resumes them. The states of webhooks do not change. A
// restored backup counts as paused since it was made, so that its pending deliveries do not expire.
type PauseDeliveries struct {
	Stamp  int64 `json:"stamp"` // unix ms
	Paused bool  `json:"paused"`
}

// Encode writes the command.
func (p *PauseDeliveries) Encode() ([]byte, error) { return encodeJSON(kindPauseDeliveries, p) }

var rowPauses = []byte{tableMeta, 'd'}

// maxPauses bounds the number of past pauses that are stored. A pause matters as long as events from that time are
// stored.
const maxPauses = 32

func pauseDeliveries(w state.Batch, c *PauseDeliveries) (*Result, error) {
	p, err := LoadPauses(w)
	if err != nil {
		return nil, err
	}
	switch {
	case p.Paused() == c.Paused:
		return &Result{Pauses: p}, nil
	case c.Paused:
		p.Since = max(c.Stamp, 1)
	default:
		p.Past = append(p.Past, relay.Pause{From: p.Since, To: max(c.Stamp, p.Since)})
		p.Since = 0
	}
	if len(p.Past) > maxPauses {
		// Merge the oldest two. The time between them then counts as paused, so events are kept longer.
		p.Past[1].From = p.Past[0].From
		p.Past = p.Past[1:]
	}
	return &Result{Pauses: p}, setJSON(w, rowPauses, p)
}

// LoadPauses returns whether deliveries are paused now, and when they were.
func LoadPauses(r state.Reader) (*relay.Pauses, error) {
	return getOrZero[relay.Pauses](r, rowPauses)
}
