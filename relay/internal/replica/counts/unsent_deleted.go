package counts

import (
	"maps"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// DeletedUnsent counts events that were deleted while they counted as unsent.
type DeletedUnsent struct {
	Reason    string // relay.DeletedByAge or relay.DeletedForSpace
	ByWebhook map[uint32]int
}

// TakeDeletedUnsent returns the deletions that CountUnsent has found since the last call. Only the goroutine of
// CountUnsent may call it.
func (c *Counts) TakeDeletedUnsent() []DeletedUnsent {
	all := slices.Collect(maps.Values(c.unsent.deleted))
	clear(c.unsent.deleted)
	return all
}

// findDeleted notes the events that have left a webhook's count because they were deleted. after may be nil.
func (c *unsentCounter) findDeleted(r state.Reader, chunk uint64, webhook uint32, before, after *chunkCount) error {
	status, err := partitionstate.LoadStatus(r) // again, because events may have been deleted during the count
	if err != nil {
		return err
	}

	if chunk > status.Deleted().Bodies/chunkEvents {
		return nil
	}

	for i := range before.events.BitLen() {
		if before.events.Bit(i) == 0 || after != nil && after.events.Bit(i) == 1 {
			continue
		}

		sequence := chunk*chunkEvents + uint64(i)
		if sequence <= status.ExpiredThrough {
			c.noteDeleted(relay.DeletedByAge, webhook)
			continue
		}

		evicted, err := wasEvicted(r, &status, sequence)
		if err != nil {
			return err
		}
		if evicted {
			c.noteDeleted(relay.DeletedForSpace, webhook)
		}
	}
	return nil
}

// wasEvicted reports whether the size limit has deleted an unsent event or its data.
func wasEvicted(r state.Reader, status *partitionstate.Status, sequence uint64) (bool, error) {
	e, err := partitionstate.LoadHeader(r, sequence)
	if e == nil || e.ErasedAt != 0 {
		return e == nil, err
	}
	return lacksData(r, status, sequence)
}

func (c *unsentCounter) noteDeleted(reason string, webhook uint32) {
	if _, ok := c.deleted[reason]; !ok {
		c.deleted[reason] = DeletedUnsent{reason, map[uint32]int{}}
	}
	c.deleted[reason].ByWebhook[webhook]++
}
