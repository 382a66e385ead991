package partition

import (
	"github.com/omnisales/edgerelay/relay/events/reference"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// setReferences gives a tenant's events the hashes of their references.
func (p *Partitions) setReferences(events []partitionstate.NewEvent) {
	turn := turnFor(p.opt.Cores, events)
	defer turn.End()

	var fields []string
	var fingerprint uint32
	for i := range events {
		turn.Yield()
		e := events[i].Event
		if i == 0 || e.Type != events[i-1].Event.Type {
			fields, fingerprint = p.opt.Types.ReferencesOf(e.Tenant, e.Type)
		}
		e.IndexedFields = fingerprint
		e.References = reference.Hashes(e.Tenant, fields, events[i].Data())
	}
}
