package retention

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

const (
	// minHeadroom is about what two of Pebble's compactions write before they free anything.
	minHeadroom = 250 << 20
	// evictPercent is how much of the limit is freed at once. With less, compactions would not keep up.
	evictPercent = 15
	// slackPercent is how far below the high water garbage and details must bring a node, so that no event is deleted.
	slackPercent = 5
	// The ids of the last retryWindow are kept for publishers that retry, if their events fit into retryPercent of the
	// limit.
	retryWindow  = 10 * time.Minute
	retryPercent = 5
	// maxGrowth is more bytes than a node stores in a second. It decides how soon the size is checked again.
	maxGrowth = 100 << 20
	// sizeBackoff is the shortest wait after a check that could not free enough. The first check waits as long, so
	// that new nodes can record their limits.
	sizeBackoff = 5 * time.Second
	// logsPerCommand is how many webhooks lose attempts of a day by one command.
	logsPerCommand = 64
)

// highWater returns the size above which a node deletes. The rest of the limit is for compactions, and for the events
// that arrive until space is freed.
func highWater(limit int64) int64 { return limit - max(limit/10, min(minHeadroom, limit/4)) }

// keepWithinSize enforces the size limit and reclaims garbage, until the node stops.
func (k *Keeper) keepWithinSize() {
	for wait := sizeBackoff; ; {
		if !sleep.For(k.ctx, wait) {
			return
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
	if room := highWater(limit) - k.Node.Usage().Counted(); room >= 0 {
		return room, k.reclaimAndEvict(ctx, routine)
	}

	p, exhausted, err := k.evictExcess(ctx)
	how := ordered
	if err == nil && p.freedInOrder() < limit/100 {
		how = routine // a backlog keeps the node above the high water, and a flush for each check would gain nothing
	}
	if err := errors.Join(err, k.reclaimAndEvict(ctx, how)); err != nil || !exhausted {
		return 0, err
	}

	if err := k.evictFailures(ctx, p, k.nodeLimit()); err != nil {
		return 0, err
	}
	return 0, errNothingLeft
}

// reclaimAndEvict keeps deleting while it reclaims, because that can take long on a busy node.
func (k *Keeper) reclaimAndEvict(ctx context.Context, how effort) error {
	done := make(chan error, 1)
	go func() { done <- k.reclaim(ctx, how) }()

	var evictErr error
	for wait := sizeBackoff; ; {
		select {
		case err := <-done:
			return errors.Join(err, evictErr)
		case <-time.After(wait):
			began := time.Now()
			_, _, evictErr = k.evictExcess(ctx)
			wait = max(sizeBackoff, time.Since(began))
		}
	}
}

// evictExcess makes a plan and carries it out, if the node is above the high water. exhausted means that the plan could
// not free enough.
func (k *Keeper) evictExcess(ctx context.Context) (p plan, exhausted bool, err error) {
	limit := k.nodeLimit()
	usage := k.Node.Usage()
	excess := usage.Counted() - highWater(limit)
	if excess <= 0 {
		return nil, false, nil
	}
	if k.Metadata.CheckLease() != nil {
		return nil, false, errNothingLeft // the limits of other nodes may be outdated
	}

	needed := excess + limit/100*slackPercent
	p, err = k.newPlan(ctx)
	if err != nil || p.freed() >= needed {
		return p, false, err
	}

	p.keepRecent(k.stamp()-retryWindow.Milliseconds(), limit/100*retryPercent)
	for _, c := range p {
		// Below the limit, there is time for a leader to be elected, or to delete the partition's share by itself.
		if usage.Counted() > limit && !k.canDelete(c) {
			c.keepAll()
		}
	}

	wanted := excess + limit/100*evictPercent
	p.takeDetails(wanted - p.freed())
	if p.freed() < needed {
		exhausted = !p.takeEvents(wanted)
	}
	if err := p.err(); err != nil {
		return nil, false, err
	}
	for _, c := range p {
		hurryCursor(c.Partition, c.status, c.to.Bodies)
	}

	if shrunk := usage.State - k.Node.Usage().State; shrunk > usage.State/50 {
		return p, false, nil // a compaction has ended meanwhile, so the plan may delete too much
	}
	return p, exhausted, k.carryOut(ctx, p)
}

// canDelete reports whether this node can delete in a partition. A follower must know the limits of all other nodes.
func (k *Keeper) canDelete(c *cut) bool {
	_, hasLeader := c.Raft().Leader()
	return c.Leads() || hasLeader && k.knowsAllLimits()
}

// carryOut deletes in all partitions at the same time.
func (k *Keeper) carryOut(ctx context.Context, p plan) error {
	errs := make([]error, len(p))
	var wg sync.WaitGroup
	for i, c := range p {
		if k.canDelete(c) {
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
		if err := k.proposeEvict(c, partitionstate.Evict{Details: c.to.Details}); err != nil {
			return err
		}
	}

	evictEvents := func(events chunk) error {
		return k.proposeEvict(c, partitionstate.Evict{After: events.after, Through: events.through})
	}
	for _, events := range joinNeighbours(slices.Concat(c.passed, []chunk{{after: from.Events, through: c.to.Events}})) {
		if err := inChunks(ctx, c.Partition, partitionstate.ChunkEnd, events.after, events.through, evictEvents); err != nil {
			return err
		}
	}
	if c.to.Events > from.Events || len(c.passed) > 0 {
		if err := k.evictAttempts(c); err != nil {
			return err
		}
	}

	if c.to.Bodies <= max(from.Bodies, c.to.Events) {
		return nil
	}

	// The command continues after the previous eviction, so it also reads the failures of events that expired since.
	after := max(c.status.BodiesEvictedThrough, c.status.EvictedThrough)
	evictBodies := func(events chunk) error { return k.proposeEvict(c, partitionstate.Evict{Bodies: events.through}) }
	return inChunks(ctx, c.Partition, partitionstate.RowsEnd, after, c.to.Bodies, evictBodies)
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
	logs, below, err := partitionstate.EvictableAttempts(c.Raft().View(), c.to.Events)
	if err != nil {
		return err
	}

	for some := range slices.Chunk(logs, logsPerCommand) {
		if err := k.proposeEvict(c, partitionstate.Evict{Attempts: below, Logs: some}); err != nil {
			return err
		}
	}
	return nil
}

// proposeEvict commits a command. It has no time, because a follower's clock may be wrong.
func (k *Keeper) proposeEvict(c *cut, command partitionstate.Evict) error {
	return k.withTimeout(func(ctx context.Context) error {
		_, err := c.ProposeAtLeader(ctx, command.Encode())
		return err
	})
}
