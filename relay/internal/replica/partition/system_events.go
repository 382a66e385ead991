package partition

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/counts"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// newID returns an event id that belongs to this partition, so that a lookup by id finds it here. It generates ids
// until one fits.
func (p *Partition) newID(tenant uint32) string {
	for {
		var b [16]byte
		rand.Read(b[:]) // never fails: see crypto/rand

		id := "evt_" + hex.EncodeToString(b[:])
		if relay.Partition(tenant, "", id, p.setSize) == p.setIndex {
			return id
		}
	}
}

// NewEventID implements partitionstate.Leader.
func (w *outcomeWriter) NewEventID(tenant uint32) string { return w.p.newID(tenant) }

// newEvent gives a system event its id.
func (p *Partition) newEvent(e *relay.Event) partitionstate.NewEvent {
	e.ID = p.newID(e.Tenant)
	return partitionstate.NewEvent{Event: e, Digest: partitionstate.SHA256Digest(e)}
}

// PublishSystemEvents commits system events in this partition, which this node must lead.
func (p *Partition) PublishSystemEvents(ctx context.Context, all []*relay.Event) error {
	var reserved counts.Reservation
	defer p.Counts.Release(&reserved)
	var events []partitionstate.NewEvent
	for _, e := range all {
		p.targetFailedFilters(e)
		if p.Counts.ReserveSystemEvent(&reserved, e) {
			events = append(events, p.newEvent(e))
		}
	}
	for chunk := range slices.Chunk(events, entryEvents/4) {
		if _, err := p.Enqueue(ctx, systemTenant, chunk); err != nil {
			return err
		}
	}
	return nil
}

// systemEventsOf returns the system events that outcomes raise. The caller must release r.
func (p *Partition) systemEventsOf(r *counts.Reservation, outcomes []*relay.Outcome) (events []partitionstate.SystemEvent) {
	for i, o := range outcomes {
		if o.Response != nil { // no limit applies, because its request can't be taken back
			p.targetFailedFilters(o.Response)
		}

		for _, e := range o.SystemEvents {
			p.targetFailedFilters(e)
			if p.Counts.ReserveSystemEvent(r, e) {
				events = append(events, partitionstate.SystemEvent{Outcome: i, NewEvent: p.newEvent(e)})
			}
		}
	}
	return events
}
