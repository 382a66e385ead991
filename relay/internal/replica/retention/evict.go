package retention

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/state"
)

const (
	// A node whose data exceeds startPercent of the size limit deletes down to targetPercent.
	startPercent  = 95
	targetPercent = 85
	// maxCountedLog is how much of the log counts towards the limit. The log is larger only while a replica catches up,
	// which is no reason to delete events.
	maxCountedLog = 128 << 20
	// maxGrowth is more bytes than a node stores in a second. It decides how soon the size is checked again.
	maxGrowth = 100 << 20
	// sizeBackoff is the shortest wait after a check that could not free enough. The first check waits as long, so
	// that new nodes can record their limits.
	sizeBackoff = 5 * time.Second
	// logsPerCommand is how many webhooks lose attempts of a day by one command.
	logsPerCommand = 64
)

// keepWithinSize enforces the size limit and reclaims garbage, until the node stops.
func (k *Keeper) keepWithinSize() {
	for wait := sizeBackoff; ; {
		select {
		case <-k.ctx.Done():
			return
		case <-time.After(wait):
		}

		began := time.Now()
		room, err := k.enforceSizeLimit(k.ctx)
		if err == nil {
			seconds := min(room/maxGrowth+1, int64(retainEvery/time.Second))
			wait = time.Duration(seconds) * time.Second
			continue
		}

		wait = min(max(sizeBackoff, 4*time.Since(began)), retainEvery) // a check reads all held events
		if !errors.Is(err, errPinned) && !errors.Is(err, errNothingLeft) && k.ctx.Err() == nil {
			k.Logger.Warn("failed to free disk space", "error", err)
		}
	}
}

var errNothingLeft = errors.New("no more data may be deleted")

// enforceSizeLimit deletes and reclaims what is due. It returns how many bytes the data may grow before the next call.
func (k *Keeper) enforceSizeLimit(ctx context.Context) (room int64, err error) {
	limit := k.nodeLimit()
	usage := k.Node.Usage()
	used := usage.State + min(usage.Log, maxCountedLog)
	if room := limit/100*startPercent - used; room >= 0 {
		return room, k.reclaim(ctx, routine)
	}

	// Without a lease, the limits of other nodes may be outdated, and the format is unknown.
	if k.Metadata.CheckLease() != nil {
		return 0, errNothingLeft
	}

	whole := k.hasFormat9()
	p, enough, err := k.newPlan(ctx, used-limit/100*targetPercent, whole)
	if err != nil {
		return 0, err
	}
	if err := errors.Join(k.carryOut(ctx, p), k.reclaim(ctx, ordered)); err != nil || enough {
		return 0, err
	}

	if whole {
		if err := k.evictFailures(ctx, p, limit); err != nil {
			return 0, err
		}
	}
	return 0, errNothingLeft
}

// carryOut deletes in all partitions at the same time. A node that doesn't know the limits of all others deletes only
// in the partitions that it leads.
func (k *Keeper) carryOut(ctx context.Context, p plan) error {
	errs := make([]error, len(p))
	var wg sync.WaitGroup
	for i, c := range p {
		if c.Leads() || k.knowsAllLimits() {
			wg.Go(func() { errs[i] = k.evict(ctx, c) })
		}
	}
	wg.Wait()
	return errors.Join(errs...)
}

// evict commits the commands of a cut.
func (k *Keeper) evict(ctx context.Context, c *cut) error {
	from := c.status.Deleted()
	if c.to.Bodies > from.Bodies || c.to.Events > from.Events {
		k.Logger.Info("deleting finished events early, to stay within --retention-bytes", "partition", c.ID,
			"bodies", c.to.Bodies-from.Bodies, "events", c.to.Events-from.Events)
	}

	if c.to.Details > from.Details {
		if err := k.proposeEvict(c, state.Evict{Details: c.to.Details}); err != nil {
			return err
		}
	}

	evictEvents := func(events chunk) error {
		return k.proposeEvict(c, state.Evict{After: events.after, Through: events.through})
	}
	for _, events := range joinNeighbours(append(c.passed, chunk{after: from.Events, through: c.to.Events})) {
		if err := inChunks(ctx, c.Partition, state.ChunkEnd, events.after, events.through, evictEvents); err != nil {
			return err
		}
	}
	if c.to.Events > from.Events || len(c.passed) > 0 {
		if err := k.evictAttempts(c); err != nil {
			return err
		}
	}

	evictBodies := func(events chunk) error { return k.proposeEvict(c, state.Evict{Bodies: events.through}) }
	return inChunks(ctx, c.Partition, state.RowsEnd, max(from.Bodies, c.to.Events), c.to.Bodies, evictBodies)
}

// joinNeighbours joins chunks that follow each other, so that inChunks can choose their size.
func joinNeighbours(chunks []chunk) (joined []chunk) {
	for _, c := range chunks {
		if n := len(joined); n > 0 && joined[n-1].through == c.after {
			joined[n-1].through = c.through
		} else {
			joined = append(joined, c)
		}
	}
	return joined
}

func (k *Keeper) evictAttempts(c *cut) error {
	logs, below, err := state.EvictableAttempts(c.Raft().View(), c.to.Events)
	if err != nil {
		return err
	}

	for some := range slices.Chunk(logs, logsPerCommand) {
		if err := k.proposeEvict(c, state.Evict{Attempts: below, Logs: some}); err != nil {
			return err
		}
	}
	return nil
}

// proposeEvict commits a command. It has no time, because a follower's clock may be wrong.
func (k *Keeper) proposeEvict(c *cut, command state.Evict) error {
	return k.withTimeout(func(ctx context.Context) error {
		_, err := c.ProposeAtLeader(ctx, command.Encode())
		return err
	})
}
