package retention

import (
	"time"

	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Nothing above a partition's cursor can be deleted, and the cursor waits for the slowest webhook. This file decides
// when that webhook's deliveries need rows, so that the cursor passes them.

// maxCursorAge is how far the cursor may lag if the retention and the disk allow it. It bounds the events that a node
// counts again at its start.
const maxCursorAge = time.Hour

// maxDelayedLag takes that role for the events that a delay keeps above the cursor for longer.
const maxDelayedLag = 10_000_000

// limitCursorLag asks for the cursor to pass the events that are too old, or whose space is needed.
func (k *Keeper) limitCursorLag(p *partition.Partition, status partitionstate.Status) error {
	if status.Cursor == status.Sequence {
		return nil
	}

	if deleted := status.Deleted().Bodies; deleted > status.ExpiredThrough {
		hurryCursor(p, status, deleted) // a follower may be the one that lacks space
	}

	age := maxCursorAge
	if status.Sequence-status.Cursor <= maxDelayedLag {
		age += p.Counts.LongestDelay()
	}
	age = min(age, k.Partitions.Retention())

	recent, err := partitionstate.FirstAcceptedSince(p.Raft().View(), k.stamp()-age.Milliseconds(), status.Sequence)
	if err != nil {
		return err
	}
	p.WantCursor(recent - 1)
	return nil
}

// hurryCursor asks for the cursor to pass all events, if fewer are left to delete below it than above it.
func hurryCursor(p *partition.Partition, status partitionstate.Status, deleted uint64) {
	below := status.Cursor - min(deleted, status.Cursor)
	if below < status.Sequence-status.Cursor {
		p.WantCursor(status.Sequence)
	}
}
