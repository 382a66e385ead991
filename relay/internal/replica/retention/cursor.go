package retention

import (
	"cmp"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Nothing above a partition's cursor can be deleted, and the cursor waits for the slowest webhook. This file decides
// when that webhook's deliveries need rows, so that the cursor passes them.

// maxCursorAge is how far the cursor may lag if the retention and the disk allow it. It bounds the events that a node
// counts again at its start.
const maxCursorAge = time.Hour

// limitCursorAge asks for the cursor to pass the events that are older than maxCursorAge or the retention.
func (k *Keeper) limitCursorAge(p *partition.Partition, status state.PartitionStatus) error {
	if status.Cursor == status.Sequence {
		return nil
	}

	age := min(maxCursorAge, k.Partitions.Retention())
	recent, err := state.FirstAcceptedSince(p.Raft().View(), k.stamp()-age.Milliseconds(), status.Sequence)
	if err != nil {
		return err
	}
	p.WantCursor(recent - 1)
	return nil
}

// hurryCursors asks for the cursors to pass all events, where little is left to delete below them. It reports whether
// a webhook that is behind holds any of them back.
func (p plan) hurryCursors() (held bool) {
	for _, c := range p {
		cursor := c.status.Cursor
		positions, err := state.LoadPositions(c.Raft().View(), cursor)
		c.err = cmp.Or(c.err, err)
		held = held || positions.Others > cursor

		if c.status.Sequence-cursor > cursor-min(c.to.Bodies, cursor) {
			c.WantCursor(c.status.Sequence)
		}
	}
	return held
}
