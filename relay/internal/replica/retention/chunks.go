package retention

import (
	"context"

	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

const (
	// minChunk and maxChunk bound the events that one command covers.
	minChunk = 1000
	maxChunk = 32_000
	// pace is how many events a chunk has for each event that was accepted during the previous chunk.
	pace = 4

	// A held event is written again if it shares a pack with a deleted one. So a chunk has either few deliveries that
	// hold events, or little data on disk.
	maxHolding   = 64
	maxHeldBytes = 2 << 20
)

// chunk is the events with after < sequence <= through. count is what the chunkEnd has counted in it.
type chunk struct {
	after, through uint64
	count          int
}

// chunkEnd is partitionstate.ChunkEnd or partitionstate.RowsEnd.
type chunkEnd func(r state.Reader, after, through uint64, limit int) (end uint64, count int, err error)

// inChunks calls do for consecutive chunks that cover after < sequence <= through.
func inChunks(
	ctx context.Context, p *partition.Partition, endOf chunkEnd, after, through uint64, do func(chunk) error,
) error {
	view := p.Raft().View()
	previous, err := partitionstate.LoadStatus(view)
	if err != nil {
		return err
	}

	for after < through {
		if err := ctx.Err(); err != nil {
			return err
		}
		status, err := partitionstate.LoadStatus(view)
		if err != nil {
			return err
		}
		size := min(max(minChunk, pace*(status.Sequence-previous.Sequence)), maxChunk)
		previous = status

		next, err := nextChunk(p, endOf, after, through, int(size))
		if err != nil {
			return err
		}
		if err := do(next); err != nil {
			return err
		}
		after = next.through
	}
	return nil
}

// nextChunk returns a chunk of at most size, whose deletion writes a limited amount of data.
func nextChunk(p *partition.Partition, endOf chunkEnd, after, through uint64, size int) (chunk, error) {
	view := p.Raft().View()
	for {
		end, count, err := endOf(view, after, through, size)
		if err != nil {
			return chunk{}, err
		}
		fewHeldEnd, _, err := partitionstate.RowsEnd(view, after, end, maxHolding)
		if err != nil || fewHeldEnd == end {
			return chunk{after, end, count}, err
		}

		span := partitionstate.BodySpan(after, end)
		bytes, err := p.Raft().DiskUsage(span.Lower, span.Upper)
		if err != nil || bytes <= maxHeldBytes {
			return chunk{after, end, count}, err
		}
		through = max(fewHeldEnd, after+(end-after)/2)
	}
}
