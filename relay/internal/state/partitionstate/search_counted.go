package partitionstate

import (
	"slices"

	"github.com/omnisales/edgerelay/relay/internal/state"
)

// countedBlocks walks back through the blocks of Search.Counted.
type countedBlocks struct {
	earlier    []int64 // starts of the buckets before the current one, ascending
	first, end uint64  // blocks of the current bucket, without end; both 0 if there is none
}

func (b *countedBlocks) contains(block uint64) bool { return b.first <= block && block < b.end }

func (c *searchCursor) findCountedBuckets() error {
	if len(c.Counted) == 0 {
		return nil
	}

	var all []int64
	for webhook, counters := range c.Counted {
		starts, err := BucketsWith(c.r, webhook, counters)
		if err != nil {
			return err
		}
		all = append(all, starts...)
	}
	slices.Sort(all)

	newest, err := AcceptedBelow(c.r, c.top+1)
	end, _ := slices.BinarySearch(all, newest+1)
	c.counted.earlier = slices.Compact(all[:end])
	return err
}

// seekCounted moves to the last counted bucket that begins in a block or before it.
func (c *searchCursor) seekCounted(block uint64) error {
	b := &c.counted
	for b.end == 0 || b.first > block {
		if len(b.earlier) == 0 {
			*b = countedBlocks{}
			return nil
		}

		start := b.earlier[len(b.earlier)-1]
		*b = countedBlocks{earlier: b.earlier[:len(b.earlier)-1]}

		_, first, err := searchEventsByTime(c.r, start, c.top+1)
		if err != nil {
			return err
		}
		end, _, err := searchEventsByTime(c.r, start+StatsBucketMS, c.top+1)
		if err != nil {
			return err
		}
		if first < end {
			b.first = BlockOf(first)
			b.end = BlockOf(end-1) + 1
		}
	}
	return nil
}

// lastOpenBlock returns the highest block, up to a given one, that is counted or has the row of a delivery.
func (c *searchCursor) lastOpenBlock(most uint64) (uint64, bool, error) {
	if err := c.seekCounted(most); err != nil {
		return 0, false, err
	}

	_, last := blockSpan(most)
	block, ok, err := lastBlock(c.r, state.KeyByNumber(tableDelivery, 0), state.KeyByNumber(tableDelivery, last+1), most)
	if c.counted.end == 0 {
		return block, ok, err
	}
	return max(block, min(most, c.counted.end-1)), true, err
}
