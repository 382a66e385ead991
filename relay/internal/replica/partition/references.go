package partition

import (
	"context"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/reference"
)

// referenceFormatWait limits how long the first publishes wait until the format of references is recorded.
const referenceFormatWait = time.Second

// setReferences gives a tenant's events the hashes of their references, if all nodes can store them.
func (p *Partitions) setReferences(events []partitionstate.NewEvent) {
	if !p.usesReferences() {
		return
	}

	turn := turnFor(p.opt.Cores, events)
	defer turn.End()

	var fields []string
	var fingerprint uint32
	for i := range events {
		turn.Yield()
		e := events[i].Event
		if i == 0 || e.Type != events[i-1].Event.Type {
			fields, fingerprint = p.opt.Types.ReferencesOf(e.Store, e.Type)
		}
		e.IndexedFields = fingerprint
		e.References = reference.Hashes(e.Store, fields, e.Data)
	}
}

// usesReferences reports whether the format of references is in use. The nodes record that by themselves soon after
// all of them know the format. An earlier publish records it only if it needs no other leader for that, because another
// node may hang.
func (p *Partitions) usesReferences() bool {
	if p.meta.UsesFormat(state.Format9) {
		return true
	}
	if p.formatFailed.Load() || !p.meta.Leads() || p.meta.Format() < state.Format9 {
		return false
	}

	ctx, cancel := context.WithTimeout(p.ctx, referenceFormatWait)
	defer cancel()
	err := p.meta.UseFormat(ctx, state.Format9)
	p.formatFailed.Store(err != nil)
	return err == nil
}
