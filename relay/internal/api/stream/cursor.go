package stream

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// cursor is a position in the feed of every partition that has ever existed. For partitions that were added later than
// the cursor it means the beginning.
type cursor []partitionstate.FeedPosition

// extendTo returns c with a position for each of n partitions.
func (c cursor) extendTo(partitions int) cursor {
	for len(c) < partitions {
		c = append(c, partitionstate.FeedPosition{})
	}
	return c
}

// of returns the position in a partition.
func (c cursor) of(partition int) partitionstate.FeedPosition {
	if partition >= len(c) {
		return partitionstate.FeedPosition{}
	}
	return c[partition]
}

// idCodec encodes the cursors of one tenant as message ids, which are opaque to users.
type idCodec struct {
	codec  *access.CursorCodec
	tenant uint32
}

const cursorPurpose = "stream" // separates these cursors from those of other APIs

// append omits partitions at either end whose position is the beginning. Of the omitted leading ones it writes the
// number only, because over time there are many deleted partitions.
func (i idCodec) append(dst []byte, c cursor) []byte {
	var buf [16]uint64
	numbers := buf[:0]
	first, last := 0, len(c)
	for last > 1 && c[last-1] == (partitionstate.FeedPosition{}) {
		last--
	}
	for first < last-1 && c[first] == (partitionstate.FeedPosition{}) {
		first++
	}
	if first > 0 {
		numbers = append(numbers, uint64(first))
	}
	for _, p := range c[first:last] {
		numbers = append(numbers, p.Sequence, p.Number)
	}
	return i.codec.Append(dst, i.tenant, cursorPurpose, numbers...)
}

// parse ignores positions of partitions that do not exist, because the state may have been restored from an older
// backup.
func (i idCodec) parse(s string, partitions int) (cursor, error) {
	numbers, ok := i.codec.Read(s, i.tenant, cursorPurpose)
	first := 0
	if len(numbers)%2 == 1 {
		first, numbers = int(min(numbers[0], uint64(partitions))), numbers[1:]
	}
	if !ok {
		return nil, relay.Invalid("Last-Event-ID", "is not an id of this stream; send the id that you received last, or none to start now")
	}
	c := make(cursor, partitions)
	for ; len(numbers) > 0 && first < partitions; numbers = numbers[2:] {
		c[first] = partitionstate.FeedPosition{Sequence: numbers[0], Number: numbers[1]}
		first++
	}
	return c, nil
}

// within reports whether c is at or before end in every partition.
func (c cursor) within(end cursor) bool {
	end = end.extendTo(len(c))
	for i, p := range c {
		if p.Sequence > end[i].Sequence || p.Number > end[i].Number {
			return false
		}
	}
	return true
}

// clamp moves every position that is beyond end back to end.
func (c cursor) clamp(end cursor) {
	for i := range c {
		c[i].Sequence, c[i].Number = min(c[i].Sequence, end[i].Sequence), min(c[i].Number, end[i].Number)
	}
}
