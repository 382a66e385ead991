package metadata

import (
	"sync/atomic"

	"github.com/omnisales/edgerelay/relay"
)

// pauses holds the pauses of all deliveries. While deliveries are paused, partitions accept events but have no
// dispatcher. Nothing is delivered or retried, no system events are raised, and replay jobs wait. Nothing is deleted by
// age, but attempt details and bodies of finished events may still be deleted for disk space.
type pauses struct {
	current atomic.Pointer[relay.Pauses]
	changed broadcast
}

func (p *pauses) set(current *relay.Pauses) {
	p.current.Store(current)
	p.changed.notify()
}

// Pauses returns the current and past pauses of deliveries.
func (g *Group) Pauses() *relay.Pauses { return g.pauses.current.Load() }

// PausesChanged returns a channel that is closed when deliveries are paused or resumed.
func (g *Group) PausesChanged() <-chan struct{} { return g.pauses.changed.wait() }
