package partition

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/counts"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// admit decides at the leader whether the partition takes a tenant's events. It matches their webhooks and enqueues
// them, unless the disk is full, one of their plugins is still loading, or their owners have too many pending deliveries.
func (p *Partition) admit(ctx context.Context, events []partitionstate.NewEvent) ([]partitionstate.Accepted, error) {
	if p.closed.Load() {
		return p.lookupDuplicates(events)
	}
	if p.inClosedSet() {
		return nil, peer.ErrNoLeader // a repair has created it again, and it is about to be closed
	}
	if err := p.checkDisk(); err != nil {
		return nil, err
	}
	if err := p.meta.RequireFormat(ctx, partitionstate.EventNeeds(events)); err != nil {
		return nil, err
	}

	admitting := p.admitting.Load()
	admitting.Add(1)
	defer admitting.Add(-1)

	webhooks := p.opt.Registry
	if err := matchWebhooks(p.opt.Cores, webhooks, events); err != nil {
		return nil, err
	}
	for i := range events {
		p.targetFailedFilters(events[i].Event)
	}

	var reserved counts.Reservation
	defer p.Counts.Release(&reserved)
	first := events[0].Event
	if relay.Reserved(first.Type) {
		if err := partitionstate.CheckRoomToKeep(p.localReader(), first, len(events[0].Kept)); err != nil {
			return nil, err
		}
		for i := range events {
			p.Counts.ReserveSystemEvent(&reserved, events[i].Event)
		}
		return p.Enqueue(ctx, systemTenant, events)
	}
	if err := p.Counts.ReserveEvents(&reserved, events); err != nil {
		return nil, err
	}
	p.partitions.setReferences(events)
	accepted, err := p.Enqueue(ctx, first.Tenant, events)
	if err != nil {
		return nil, err
	}
	return p.resolveConflicts(events, accepted)
}

// AwaitAdmissions waits until the events are stored whose webhooks were matched before the call, or ctx ends.
func (p *Partition) AwaitAdmissions(ctx context.Context) error {
	earlier := p.admitting.Swap(new(atomic.Int64))
	for earlier.Load() > 0 && sleep.For(ctx, time.Millisecond) {
	}
	return ctx.Err()
}

// resolveConflicts corrects the conflicts that are duplicates with another kind of digest, or with their keys
// in another order.
func (p *Partition) resolveConflicts(events []partitionstate.NewEvent, accepted []partitionstate.Accepted) ([]partitionstate.Accepted, error) {
	if !slices.ContainsFunc(accepted, isConflict) {
		return accepted, nil
	}
	accepted, err := partitionstate.ResolveConflicts(p.localReader(), events, accepted)
	if err != nil {
		p.opt.Logger.Error("failed to compare an event with the one that has its id", "partition", p.ID, "error", err)
		return nil, peer.ErrOutcomeUnknown()
	}
	return accepted, nil
}

// checkDisk returns an error if the disk is full. If another node is about to lead, it returns peer.ErrNoLeader
// instead, so that the caller looks for the new leader.
func (p *Partition) checkDisk() error {
	disk := p.opt.Disk
	switch err := disk.CheckFull(); {
	case err == nil:
		return nil
	case p.leading.dispatcherStopped() && !p.meta.Pauses().Paused():
		return peer.ErrNoLeader
	default:
		disk.rejected.Add(1)
		return err
	}
}

// lookupDuplicates returns the results of a closed partition from its local replica, whose events no longer change.
func (p *Partition) lookupDuplicates(events []partitionstate.NewEvent) ([]partitionstate.Accepted, error) {
	accepted, err := p.readDuplicates(events)
	if err != nil {
		p.opt.Logger.Error("failed to look up event ids in an earlier partition", "partition", p.ID, "error", err)
		return nil, peer.ErrNoLeader
	}
	return p.resolveConflicts(events, accepted)
}

func (p *Partition) readDuplicates(events []partitionstate.NewEvent) ([]partitionstate.Accepted, error) {
	view, err := p.group.Prefetch(partitionstate.IDKeys(events))
	if err != nil {
		return nil, err
	}

	accepted, err := partitionstate.LookupDuplicates(view, events)
	return accepted, p.localReader().checkReleased(err)
}
