package retention

import (
	"context"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// keptPercent is how much of the limit is in use after failures were deleted.
const keptPercent = 95

// maxFailureBytes is more than the rows of a failure and its event take, without the event's data.
const maxFailureBytes = 1 << 10

// evictFailures deletes the oldest failures of the partitions that this node leads, if failures are what exceeds the
// limit. done is a plan that was carried out, and could not free enough.
func (k *Keeper) evictFailures(ctx context.Context, done plan, limit int64) error {
	excess, err := k.excessFailures(done, limit)
	if err != nil || len(excess) == 0 {
		return err
	}

	// The excess may be garbage.
	if err := k.reclaim(ctx, complete); err != nil {
		return err
	}
	fresh, err := k.newPlan(ctx)
	if err != nil {
		return err
	}
	excess, err = k.excessFailures(fresh, limit)
	if err != nil {
		return err
	}

	for p, chunks := range excess {
		for _, events := range chunks {
			c := partitionstate.EvictFailures{Stamp: k.stamp(), From: events.after + 1, To: events.through}
			if _, err := k.deleteFailures(p, relay.DeletedForSpace, c.Encode()); err != nil {
				return err
			}
		}
	}
	return k.reclaim(ctx, ordered)
}

// excessFailures returns the failures that have to be deleted, by partition. Each partition loses the same share.
func (k *Keeper) excessFailures(cuts plan, limit int64) (map[*partition.Partition][]chunk, error) {
	used := k.Node.Usage().State
	if used <= limit || k.Metadata.Pauses().Paused() {
		return nil, nil
	}

	var failedBytes int64
	excess := map[*partition.Partition][]chunk{}
	for _, c := range cuts {
		// Data that a later plan can delete is not a reason to delete failures.
		mark := c.reclaimed.Events
		used -= c.bodyBytes(mark, c.status.Sequence) + c.restBytes(mark, c.status.Sequence)
		used -= c.bytes(partitionstate.DetailsSpans(c.reclaimed.Details, c.status.LastAttempt+1)...)
		used -= c.found.bytesOf(c.found.deleted + total(c.found.finished))

		size, err := c.failedBytes(c.found)
		if err != nil {
			return nil, err
		}
		failedBytes += size
		if c.Leads() && len(c.found.failed) > 0 {
			excess[c.Partition] = c.found.failed
		}
	}
	if used <= limit || failedBytes <= limit/2 {
		return nil, nil
	}

	wanted := min(used-limit/100*keptPercent, failedBytes-limit/2)
	for p, chunks := range excess {
		excess[p] = firstChunks(chunks, wanted, failedBytes)
	}
	return excess, nil
}

// failedBytes estimates the size of the failures and their events. Their share of the disk space is too high if pending
// events are larger, or if garbage is left. So it is limited by the uncompressed size of a sample.
func (f *footprint) failedBytes(passed passedOver) (int64, error) {
	var uncompressed int64
	for _, c := range passed.failed {
		e, err := partitionstate.LoadEvent(f.Raft().View(), c.through)
		if err != nil {
			return 0, err
		}
		if e != nil {
			uncompressed += int64(c.count) * int64(len(e.Data)+len(e.Targets)*maxFailureBytes)
		}
	}

	onDisk := passed.bytesOf(total(passed.failed)) + f.bytes(partitionstate.FailureSpans()...)
	return min(onDisk, uncompressed), f.err
}
