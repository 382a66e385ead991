package retention

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// footprint estimates the disk space of this node's replica of a partition, at one moment.
type footprint struct {
	*partition.Partition
	status    partitionstate.Status
	reclaimed reclaimed
	scattered int64 // bytes of partitionstate.ScatteredSpans
	err       error // the first error of an estimate
}

// reclaimed says how far a replica's deleted rows have left the disk. Each node stores its own.
type reclaimed struct {
	partitionstate.Marks
	Passed    uint64 // how many events up to the mark were still stored
	Scattered uint64 // of how many events the scattered rows have left the disk
}

func measure(p *partition.Partition) (*footprint, error) {
	status, err := partitionstate.LoadStatus(p.Raft().View())
	if err != nil {
		return nil, err
	}
	record, err := p.Raft().Reclaimed()
	if err != nil {
		return nil, err
	}

	// The record is ahead if the replica was replaced by an older one. Without a record, everything is reclaimed again.
	f := &footprint{Partition: p, status: status}
	if json.Unmarshal(record, &f.reclaimed) != nil || f.reclaimed.Events > status.Deleted().Events {
		f.reclaimed = reclaimed{}
	}
	f.scattered = f.bytes(partitionstate.ScatteredSpans()...)
	return f, f.err
}

// maxUnflushedIDs is about how many deletions of ids fit into the memtables.
const maxUnflushedIDs = 400_000

// discountCompacted stops counting ids as garbage that have left the disk since the record, by Pebble's own compactions
// or by a reclaim that is in progress.
func (f *footprint) discountCompacted() {
	waiting, known := f.Raft().Deletions(cluster.KeyRange(partitionstate.IDSpan()))
	waiting += maxUnflushedIDs
	if garbage := f.garbageIDs(f.status.Deleted().Events); known && garbage > waiting {
		f.reclaimed.Scattered += garbage - waiting
	}
}

// replicas returns the partitions that this node stores.
func (k *Keeper) replicas() []*partition.Partition {
	isElsewhere := func(p *partition.Partition) bool { return !p.HasReplica() }
	return slices.DeleteFunc(slices.Clone(k.Partitions.Started()), isElsewhere)
}

// bytes returns the size of some keys on disk, including garbage.
func (f *footprint) bytes(spans ...partitionstate.Span) (sum int64) {
	for _, span := range spans {
		if bytes.Compare(span.Lower, span.Upper) < 0 {
			n, err := f.Raft().DiskUsage(span.Lower, span.Upper)
			f.err = cmp.Or(f.err, err)
			sum += int64(n)
		}
	}
	return sum
}

// onDisk returns the number of events whose scattered rows are on disk.
func (f *footprint) onDisk() uint64 { return f.status.Sequence - f.reclaimed.Scattered }

// garbageIDs returns how many of these events are deleted if the mark of deleted events is at a sequence.
func (f *footprint) garbageIDs(mark uint64) uint64 {
	return mark - min(mark, f.reclaimed.Passed+f.reclaimed.Scattered)
}

// scatteredBytes returns the size of the scattered rows of n events.
func (f *footprint) scatteredBytes(n uint64) int64 { return share(f.scattered, n, f.onDisk()) }

// bodyBytes returns the size of the data of events with after < sequence <= through.
func (f *footprint) bodyBytes(after, through uint64) int64 {
	return f.bytes(partitionstate.BodySpan(after, through))
}

// restBytes is bodyBytes for all other rows of the events.
func (f *footprint) restBytes(after, through uint64) int64 {
	return f.bytes(partitionstate.EventSpans(after, through)...) + f.scatteredBytes(through-after)
}

// gain returns the bytes that are freed if the replica is deleted and reclaimed up to some marks.
func (f *footprint) gain(to partitionstate.Marks) int64 {
	from := f.reclaimed
	bodiesPassedOver := f.bodyBytes(from.Events, min(from.Bodies, to.Events))

	return f.bytes(partitionstate.DetailsSpans(from.Details, to.Details)...) +
		f.bodyBytes(from.Bodies, to.Bodies) + bodiesPassedOver +
		f.bytes(partitionstate.EventSpans(from.Events, to.Events)...) +
		f.scatteredBytes(f.garbageIDs(to.Events))
}

// share returns part/whole of some bytes.
func share(bytes int64, part, whole uint64) int64 {
	return int64(float64(bytes) * float64(part) / float64(max(whole, part, 1)))
}

// passedOver describes the events that were left before the mark of deleted events at the last reclaim.
type passedOver struct {
	count    uint64
	bytes    int64
	deleted  uint64  // how many of them are garbage now
	finished []chunk // each counts its finished events
	failed   []chunk // each counts its events that only failures hold, and ends with one. It has no other failures
}

// bytesOf returns the size of n of the events.
func (p passedOver) bytesOf(n uint64) int64 { return share(p.bytes, n, p.count) }

// survey reads the events that were passed over. It leaves out those since the last reclaim, which gain counts.
func (f *footprint) survey(ctx context.Context) (passedOver, error) {
	var found passedOver
	var stored uint64
	mark := f.reclaimed.Events
	err := inChunks(ctx, f.Partition, partitionstate.ChunkEnd, 0, mark, func(c chunk) error {
		held, err := partitionstate.HeldEvents(f.Raft().View(), c.after, c.through)
		stored += uint64(c.count)
		found.failed = append(found.failed, failedChunks(held)...)
		if c.count > len(held) {
			found.finished = append(found.finished, chunk{c.after, c.through, c.count - len(held)})
		}
		return err
	})

	found.count = max(f.reclaimed.Passed, stored)
	found.deleted = found.count - stored
	found.bytes = f.bodyBytes(0, mark) + f.bytes(partitionstate.EventSpans(0, mark)...) + f.scatteredBytes(found.count)
	return found, cmp.Or(err, f.err)
}

// countStored returns the number of stored events with after < sequence <= through.
func (f *footprint) countStored(ctx context.Context, after, through uint64) (stored uint64, err error) {
	err = inChunks(ctx, f.Partition, partitionstate.ChunkEnd, after, through, func(c chunk) error {
		stored += uint64(c.count)
		return nil
	})
	return stored, err
}

// maxFailedChunk is the number of failed events that are deleted together.
const maxFailedChunk = 100

// failedChunks leaves out the failures of events with a pending delivery, because deleting them would free little.
func failedChunks(held []partitionstate.HeldEvent) (chunks []chunk) {
	open := false
	for _, e := range held {
		if e.Pending {
			open = open && !e.Failed
			continue
		}
		if !open {
			chunks = append(chunks, chunk{after: e.Sequence - 1})
		}

		c := &chunks[len(chunks)-1]
		c.through = e.Sequence
		c.count++
		open = c.count < maxFailedChunk
	}
	return chunks
}

// compact removes the garbage of some keys from disk, and records how far the replica is reclaimed afterwards.
func (f *footprint) compact(ctx context.Context, spans []partitionstate.Span, step int64, after reclaimed) error {
	var ranges []cluster.KeyRange
	for _, span := range spans {
		ranges = append(ranges, cluster.KeyRange(span))
	}
	if err := f.Raft().Reclaim(ctx, ranges, step); err != nil {
		return err
	}

	record, err := json.Marshal(after)
	if err != nil {
		return err
	}
	f.reclaimed = after
	return f.Raft().SetReclaimed(record)
}
