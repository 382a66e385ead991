package retention

import (
	"context"
	"errors"

	"github.com/omnisales/edgerelay/relay/internal/state"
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

// reclaim removes garbage from the disk. It does the cheap part of all replicas first.
func (k *Keeper) reclaim(ctx context.Context, how effort) error {
	var due []*footprint
	for _, p := range k.replicas() {
		f, err := measure(p)
		if err != nil {
			return err
		}

		deleted := f.status.Deleted()
		if how > routine || f.isMuch(deleted.Events-f.reclaimed.Scattered) && f.gain(deleted) >= minGarbage {
			due = append(due, f)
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

	for _, f := range due {
		if err := f.reclaimOrdered(ctx, step); err != nil {
			return err
		}
	}
	for _, f := range due {
		if err := f.reclaimScattered(ctx, step, how); err != nil {
			return err
		}
	}
	return nil
}

// isMuch reports whether the garbage of a number of events is worth rewriting all scattered rows.
func (f *footprint) isMuch(deleted uint64) bool { return deleted*scatteredGarbage > f.onDisk() }

// reclaimOrdered starts at sequence 0, because events that were passed over may have been deleted since. Tables are
// rewritten only if a table with deletions overlaps them.
func (f *footprint) reclaimOrdered(ctx context.Context, step int64) error {
	after := f.reclaimed
	after.Marks = f.status.Deleted()

	spans := []state.Span{state.BodySpan(0, after.Bodies), state.DetailsSpan(f.reclaimed.Details, after.Details)}
	return f.compact(ctx, append(spans, state.EventSpans(0, after.Events)...), step, after)
}

func (f *footprint) reclaimScattered(ctx context.Context, step int64, how effort) error {
	passed, err := f.survey(ctx)
	if err != nil {
		return err
	}

	after := f.reclaimed
	after.Scattered = after.Events
	after.Passed = passed.stored

	stored := f.status.Sequence - after.Events + passed.stored
	deleted := f.onDisk() - min(stored, f.onDisk())
	switch {
	case how == complete || f.isMuch(deleted):
		return f.compact(ctx, append(state.ScatteredSpans(), state.FailureSpans()...), step, after)
	case f.isMuch(after.Scattered - f.reclaimed.Scattered):
		// The mark has mostly passed over held events. Plans must stop counting them as garbage.
		after.Passed += deleted
		return f.compact(ctx, nil, step, after)
	}
	return nil
}
