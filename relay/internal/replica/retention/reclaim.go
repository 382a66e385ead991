package retention

import (
	"context"
	"errors"

	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

const (
	// Scattered rows are reclaimed when one in scatteredGarbage of them is garbage.
	scatteredGarbage = 10
	// minGarbage is the number of bytes for which a replica is compacted while the node has room.
	minGarbage = 4 << 20
	// One compaction rewrites one in stepsPerState bytes of the state, but from minStep to maxStep bytes.
	stepsPerState = 25
	minStep       = 8 << 20
	maxStep       = 256 << 20
)

// effort says how much garbage reclaim removes.
type effort int

const (
	routine  effort = iota // only of replicas that have much of it
	ordered                // also all rows that are in the order of events
	complete               // all
)

var errPinned = errors.New("a backup or a snapshot keeps deleted data on disk")

// sweep is the part of a reclaim for one replica.
type sweep struct {
	*footprint
	from   uint64 // no event up to this sequence was deleted since the last reclaim
	passed uint64 // stored events up to the mark of deleted events
}

// reclaim removes garbage from the disk. It does the cheap part of all replicas first.
func (k *Keeper) reclaim(ctx context.Context, how effort) error {
	var due []sweep
	for _, p := range k.replicas() {
		f, err := measure(p)
		if err != nil {
			return err
		}

		deleted := f.status.Deleted()
		if how > routine || f.isMuch(f.garbageIDs(deleted.Events)) && f.gain(deleted) >= minGarbage {
			s, err := newSweep(ctx, f, how)
			if err != nil {
				return err
			}
			due = append(due, s)
		}
	}
	if len(due) == 0 {
		return nil
	}

	usage := k.Node.Usage()
	if usage.Pinned {
		return errPinned
	}
	step := min(max(usage.State/stepsPerState, minStep), maxStep)

	for _, s := range due {
		if err := s.reclaimOrdered(ctx, step); err != nil {
			return err
		}
	}
	for _, s := range due {
		if err := s.reclaimScattered(ctx, step, how); err != nil {
			return err
		}
	}
	return nil
}

// isMuch reports whether the garbage of a number of events is worth rewriting all scattered rows.
func (f *footprint) isMuch(deleted uint64) bool { return deleted*scatteredGarbage > f.onDisk() }

func newSweep(ctx context.Context, f *footprint, how effort) (sweep, error) {
	older, err := f.countStored(ctx, 0, f.reclaimed.Events)
	if err != nil {
		return sweep{}, err
	}
	newer, err := f.countStored(ctx, f.reclaimed.Events, f.status.Deleted().Events)

	s := sweep{footprint: f, passed: older + newer}
	if older == f.reclaimed.Passed && how != complete {
		s.from = f.reclaimed.Events
	}
	return s, err
}

func (s sweep) reclaimOrdered(ctx context.Context, step int64) error {
	after := s.reclaimed
	after.Marks = s.status.Deleted()
	after.Passed = s.passed

	spans := []partitionstate.Span{partitionstate.BodySpan(s.from, after.Bodies)}
	spans = append(spans, partitionstate.DetailsSpans(s.reclaimed.Details, after.Details)...)
	return s.compact(ctx, append(spans, partitionstate.EventSpans(s.from, after.Events)...), step, after)
}

func (s sweep) reclaimScattered(ctx context.Context, step int64, how effort) error {
	after := s.reclaimed
	if how != complete && !s.isMuch(s.garbageIDs(after.Events)) {
		return nil
	}

	after.Scattered = after.Events - after.Passed
	return s.compact(ctx, append(partitionstate.ScatteredSpans(), partitionstate.FailureSpans()...), step, after)
}
