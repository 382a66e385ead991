// Package retention deletes data that is past its retention or exceeds the size limit, and frees its disk space. It
// also deletes plugin versions that nothing refers to. DESIGN.md explains the order.
package retention

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/internal/systemevent"
)

const (
	retainEvery = time.Minute
	// deletedWebhookRetention is how long the dead letters of a deleted webhook are kept.
	deletedWebhookRetention = 24 * time.Hour
)

// Options configure a Keeper. All are required except RetentionBytes.
type Options struct {
	metadata.Options // those of the metadata group
	Metadata         *metadata.Group
	Changes          *metadata.Changes
	Partitions       *partition.Partitions
	Events           *partition.Events
	Disk             *partition.Disk
	RetentionBytes   func() int64 // may change at any time; nil: no limit
}

// Keeper keeps the data of a node within its limits.
type Keeper struct {
	Options
	ctx      context.Context
	deleted  deletedFailures
	problems atomic.Pointer[[]relay.NodeProblem]

	// Only runRound uses these.
	progress        map[cluster.GroupID]*progress
	roundsOverLimit int
}

// progress is what Keeper remembers about a partition between two rounds.
type progress struct {
	// deleteReplayed has checked the events up to checkedThrough for attempts below checkedAttempt.
	checkedAttempt, checkedThrough uint64
}

// New returns the Keeper of a node that stops when ctx ends.
func New(ctx context.Context, opt Options) *Keeper {
	k := &Keeper{Options: opt, ctx: ctx, progress: map[cluster.GroupID]*progress{}}
	k.deleted.byReason = map[string]int{}
	return k
}

func (k *Keeper) stamp() int64 { return k.Clock.Now().UnixMilli() }

// expiry returns the time in unix ms that decides what has expired. ok is false while nothing may be deleted by age.
func (k *Keeper) expiry() (at int64, ok bool) {
	now, ok := k.Clock.Expiry()
	return now.UnixMilli(), ok
}

func (k *Keeper) progressOf(p *partition.Partition) *progress {
	if k.progress[p.ID] == nil {
		k.progress[p.ID] = &progress{}
	}
	return k.progress[p.ID]
}

// Run deletes data that is past its retention or exceeds the size limit. It also stores the last use of API keys and
// deletes unused plugins.
func (k *Keeper) Run() {
	var wg sync.WaitGroup
	wg.Go(func() { k.repeat(recordEvery, k.keepLimitsRecorded) })
	wg.Go(k.keepWithinSize)
	wg.Go(func() { k.repeat(shedEvery, k.limitBacklogs) })
	wg.Go(k.reportDeletedUnsent)
	wg.Go(k.adoptOldErrors)
	defer wg.Wait()

	k.repeat(retainEvery, k.runRound)
}

// repeat calls do at an interval, until the node stops.
func (k *Keeper) repeat(interval time.Duration, do func()) {
	tick := time.NewTicker(interval)
	defer tick.Stop()

	for {
		select {
		case <-k.ctx.Done():
			return
		case <-tick.C:
			do()
		}
	}
}

func (k *Keeper) runRound() {
	if err := k.withTimeout(k.Changes.TouchKeys); err != nil {
		k.Logger.Warn("failed to record the last use of API keys", "error", err)
	}

	k.findProblems()
	k.expireAll()

	if k.Metadata.Pauses().Paused() {
		return
	}
	if err := k.withTimeout(k.collectGarbage); err != nil {
		k.Logger.Warn("failed to delete unused plugin versions", "error", err)
	}
	if err := k.withTimeout(k.expireRemains); err != nil {
		k.Logger.Warn("failed to delete the names of deleted webhooks", "error", err)
	}
}

// withTimeout limits one part of a round.
func (k *Keeper) withTimeout(do func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(k.ctx, retainEvery)
	defer cancel()
	return do(ctx)
}

// expireAll deletes by age in all partitions that this node leads. If it runs out of time, the next round continues.
func (k *Keeper) expireAll() {
	ctx, cancel := context.WithTimeout(k.ctx, retainEvery)
	defer cancel()

	var wg sync.WaitGroup
	for _, p := range k.Partitions.Started() {
		if !p.Leads() {
			continue
		}
		done := k.progressOf(p)
		wg.Go(func() {
			if err := k.expirePartition(ctx, p, done); err != nil && ctx.Err() == nil {
				k.Logger.Warn("failed to delete expired data", "partition", p.ID, "error", err)
			}
		})
	}
	wg.Wait()
}

func (k *Keeper) expirePartition(ctx context.Context, p *partition.Partition, done *progress) error {
	view := p.Raft().View()
	status, err := partitionstate.LoadStatus(view)
	if err != nil {
		return err
	}
	if totals, err := partitionstate.LoadTotalsStart(view); err == nil && !totals.Started && status.Sequence > 0 {
		p.StartTotals() // after an upgrade, also if the partition gets no more events
	}
	if err := k.limitCursorLag(p, status); err != nil {
		return err
	}

	at, ok := k.Partitions.KeptSince()
	if !ok || k.Metadata.Pauses().Paused() { // pending deliveries do not age during a pause
		return nil
	}
	sequence, number, ok, err := partitionstate.SeekTime(view, at)
	if err != nil {
		return err
	}
	if !ok {
		sequence, number = status.Sequence+1, status.LastAttempt+1
	}

	c := partitionstate.Expire{FailedBefore: at, Day: uint32(max(at, 0) / (24 * 3600 * 1000)), Details: number}
	c.ReplaysBefore = k.Metadata.Pauses().Back(time.UnixMilli(at), k.Partitions.Retention()).UnixMilli()

	expireEvents := func(events chunk) error { return k.proposeExpiry(p, c, events) }
	floor := min(sequence-1, status.Cursor)
	if err := inChunks(ctx, p, partitionstate.ChunkEnd, status.ExpiredThrough, floor, expireEvents); err != nil {
		return err
	}

	expireFailures := func(events chunk) error {
		if events.count == 0 {
			return nil
		}
		return k.proposeExpiry(p, partitionstate.Expire{FailedBefore: at, ReplaysBefore: c.ReplaysBefore}, events)
	}
	if err := inChunks(ctx, p, partitionstate.RowsEnd, 0, status.ExpiredThrough, expireFailures); err != nil {
		return err
	}

	if err := k.dropDeleted(p); err != nil {
		return err
	}
	if err := k.releaseOrphans(ctx, p); err != nil {
		return err
	}
	return k.deleteReplayed(ctx, p, done, number)
}

// releaseOrphans deletes the kept requests of deleted inbound endpoints. Their key is gone with the endpoint.
func (k *Keeper) releaseOrphans(ctx context.Context, p *partition.Partition) error {
	counts, err := partitionstate.KeptCounts(p.Raft().View(), partitionstate.AllTenants)
	if err != nil || k.Metadata.CheckLease() != nil {
		return err
	}

	for _, count := range counts {
		for left := count.Requests; left > 0 && k.Metadata.Inbound.ByID(count.Endpoint) == nil; {
			page, err := partitionstate.KeptRequests(p.Raft().View(), count.KeptOwner, 0)
			if err != nil || len(page) == 0 {
				return err
			}

			var sequences []uint64
			for _, request := range page {
				sequences = append(sequences, request.Sequence)
			}
			if err := k.Events.ReleaseKept(ctx, p.Index, sequences); err != nil {
				return err
			}
			left -= len(page)
		}
	}
	return nil
}

// proposeExpiry commits a command for a chunk of events.
func (k *Keeper) proposeExpiry(p *partition.Partition, c partitionstate.Expire, events chunk) error {
	c.Stamp = k.stamp()
	c.From = events.after + 1
	c.Floor = events.through

	result, err := k.deleteFailures(p, relay.DeletedByAge, c.Encode())
	if err != nil {
		return err
	}
	return k.withTimeout(func(ctx context.Context) error {
		return k.notifyFailed(ctx, p, result.Outcomes, "it waited longer than the retention")
	})
}

// deleteReplayed deletes expired events that were kept only for a dead letter which has since been replayed. It waits
// until the attempts of that replay, those numbered below the given one, are past the retention too.
func (k *Keeper) deleteReplayed(ctx context.Context, p *partition.Partition, done *progress, below uint64) error {
	if k.Metadata.CheckLease() != nil {
		return nil
	}
	if done.checkedAttempt != below {
		done.checkedAttempt, done.checkedThrough = below, 0
	}
	for ctx.Err() == nil { // the next round continues
		sequences, last, err := partitionstate.FindReplayed(p.Raft().View(), done.checkedThrough, below, minChunk)
		if err != nil || last == 0 {
			return err
		}
		if len(sequences) > 0 {
			c := partitionstate.DeleteReplayed{Stamp: k.stamp(), Sequences: sequences}
			if _, err := p.Propose(ctx, c.Encode()); err != nil {
				return err
			}
		}
		done.checkedThrough = last
	}
	return nil
}

// dropDeleted deletes the dead letters of webhooks that were deleted more than a day ago. It repeats this until none
// are left, because deliveries in flight are cancelled first.
func (k *Keeper) dropDeleted(p *partition.Partition) error {
	now, ok := k.expiry()
	if !ok {
		return nil
	}
	deleted, err := metastate.DeletedWebhooks(k.Metadata.View(), now-deletedWebhookRetention.Milliseconds())
	if err != nil {
		return err
	}
	for _, webhook := range deleted {
		found, err := partitionstate.HasFailures(p.Raft().View(), webhook)
		if err != nil {
			return err
		}
		if !found {
			continue
		}
		c := partitionstate.PurgeWebhook{Stamp: k.stamp(), Webhook: webhook}
		if _, err := k.deleteFailures(p, relay.DeletedWithWebhook, c.Encode()); err != nil {
			return err
		}
	}
	return nil
}

// notifyFailed publishes delivery.dead for deliveries that a command has turned into failures. These are known only
// after the command is applied, so a node that dies in between publishes none. The dead letters exist in any case.
func (k *Keeper) notifyFailed(ctx context.Context, p *partition.Partition, outcomes []*relay.Outcome, why string) error {
	var events []*relay.Event
	for _, o := range outcomes {
		w := k.Registry.Webhook(o.Webhook)
		if o.State != relay.Dead || o.WasFailed || w == nil {
			continue
		}
		e, err := partitionstate.LoadHeader(p.Reader(), o.Sequence)
		if err != nil {
			return err
		}
		if e == nil {
			continue
		}
		if n := systemevent.Dead(k.Registry, w, o, e, why, time.UnixMilli(o.StartedAt)); n != nil {
			events = append(events, n)
		}
	}
	return p.PublishSystemEvents(ctx, events)
}
