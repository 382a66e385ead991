// Package retention deletes data that is past its retention or exceeds the size limit, in the partitions that this node
// leads. It also deletes plugin versions that nothing refers to.
package retention

import (
	"context"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/systemevent"
)

const (
	retainEvery = time.Minute
	// expireChunk is how many events one expiry command covers.
	expireChunk = 2000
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
	RetentionBytes   func() int64 // may change at any time; nil: no limit
}

// Keeper keeps the data of a node within its limits.
type Keeper struct {
	Options
	ctx      context.Context
	progress map[cluster.GroupID]*progress
	deleted  deletedFailures
}

// progress is what Keeper remembers about a partition between two rounds.
type progress struct {
	evicted bool // data was evicted from the state, but may still be on disk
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

// Run deletes data that is past its retention or exceeds the size limit, in the partitions that this node
// leads. It also stores the last use of API keys and deletes unused plugins.
func (k *Keeper) Run() {
	var recording sync.WaitGroup
	recording.Go(func() { k.repeat(recordEvery, k.keepLimitsRecorded) })
	defer recording.Wait()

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

	for _, p := range k.Partitions.Started() {
		if !p.Leads() {
			continue
		}
		if err := k.retainPartition(p); err != nil && k.ctx.Err() == nil {
			k.Logger.Warn("failed to delete expired data", "partition", p.ID, "error", err)
		}
	}

	if k.Metadata.Pauses().Paused() {
		return
	}
	if err := k.withTimeout(k.collectGarbage); err != nil {
		k.Logger.Warn("failed to delete unused plugin versions", "error", err)
	}
}

// withTimeout limits one part of a round.
func (k *Keeper) withTimeout(do func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(k.ctx, retainEvery)
	defer cancel()
	return do(ctx)
}

func (k *Keeper) retainPartition(p *partition.Partition) error {
	ctx, cancel := context.WithTimeout(k.ctx, retainEvery)
	defer cancel()
	view := p.Raft().View()
	status, err := state.LoadStatus(view)
	if err != nil {
		return err
	}
	if totals, err := state.LoadTotalsStart(view); err == nil && !totals.Started && status.Sequence > 0 {
		p.StartTotals() // after an upgrade, also if the partition gets no more events
	}
	at, ok := k.Partitions.KeptSince()
	if !ok || k.Metadata.Pauses().Paused() { // pending deliveries do not age during a pause
		return k.enforceSizeLimit(ctx, p)
	}
	sequence, number, ok, err := state.SeekTime(view, at)
	if err != nil {
		return err
	}
	if !ok {
		sequence, number = status.Sequence+1, status.LastAttempt+1
	}
	if err := k.expire(ctx, p, status, at, sequence-1, number); err != nil {
		return err
	}
	if err := k.expireFailures(ctx, p, status, at); err != nil {
		return err
	}
	if err := k.dropDeleted(ctx, p); err != nil {
		return err
	}
	if err := k.enforceSizeLimit(ctx, p); err != nil {
		return err
	}
	return k.deleteReplayed(ctx, p, number)
}

// expire deletes events up to floor, in chunks, and attempt log entries below number.
func (k *Keeper) expire(ctx context.Context, p *partition.Partition, status state.PartitionStatus, at int64, floor, number uint64) error {
	floor = min(floor, status.Cursor)
	day := uint32(max(at, 0) / (24 * 3600 * 1000))
	for from := status.ExpiredThrough + 1; from <= floor; from += expireChunk {
		c := state.Expire{
			Stamp:        k.stamp(),
			From:         from,
			Floor:        min(from+expireChunk-1, floor),
			FailedBefore: at,
			Day:          day,
			Details:      number,
		}
		if err := k.proposeExpiry(ctx, p, &c); err != nil {
			return err
		}
	}
	return nil
}

func (k *Keeper) proposeExpiry(ctx context.Context, p *partition.Partition, c *state.Expire) error {
	result, err := k.deleteFailures(ctx, p, relay.DeletedByAge, c.Encode())
	if err != nil {
		return err
	}
	return k.notifyExpired(ctx, p, result.Outcomes)
}

// expireFailures checks the events that were kept for their dead letters.
func (k *Keeper) expireFailures(ctx context.Context, p *partition.Partition, status state.PartitionStatus, at int64) error {
	for after := uint64(0); ; {
		sequences, err := state.EventsWithRows(p.Raft().View(), after, expireChunk)
		if err != nil || len(sequences) == 0 || sequences[0] > status.ExpiredThrough {
			return err
		}
		last := min(sequences[len(sequences)-1], status.ExpiredThrough)
		c := state.Expire{Stamp: k.stamp(), From: sequences[0], Floor: last, FailedBefore: at}
		if err := k.proposeExpiry(ctx, p, &c); err != nil {
			return err
		}
		after = last
	}
}

// deleteReplayed deletes expired events that were kept only for a dead letter which has since been replayed. It waits
// until the attempts of that replay, those numbered below the given one, are past the retention too.
func (k *Keeper) deleteReplayed(ctx context.Context, p *partition.Partition, below uint64) error {
	if k.Metadata.Format() < state.FormatDeleteReplayed {
		return nil
	}
	done := k.progressOf(p)
	if done.checkedAttempt != below {
		done.checkedAttempt, done.checkedThrough = below, 0
	}
	for ctx.Err() == nil { // the next round continues
		sequences, last, err := state.FindReplayed(p.Raft().View(), done.checkedThrough, below, expireChunk)
		if err != nil || last == 0 {
			return err
		}
		if len(sequences) > 0 {
			c := state.DeleteReplayed{Stamp: k.stamp(), Sequences: sequences}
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
func (k *Keeper) dropDeleted(ctx context.Context, p *partition.Partition) error {
	now, ok := k.expiry()
	if !ok {
		return nil
	}
	deleted, err := state.DeletedWebhooks(k.Metadata.View(), now-deletedWebhookRetention.Milliseconds())
	if err != nil {
		return err
	}
	for _, webhook := range deleted {
		found, err := state.HasFailures(p.Raft().View(), webhook)
		if err != nil {
			return err
		}
		if !found {
			continue
		}
		c := state.PurgeWebhook{Stamp: k.stamp(), Webhook: webhook}
		if _, err := k.deleteFailures(ctx, p, relay.DeletedWithWebhook, c.Encode()); err != nil {
			return err
		}
	}
	return nil
}

// notifyExpired publishes delivery.dead for deliveries that were held past the retention. These are known only after
// the expiry command is applied, so a node that dies in between publishes none. The dead letters exist in any case.
func (k *Keeper) notifyExpired(ctx context.Context, p *partition.Partition, outcomes []*relay.Outcome) error {
	var events []*relay.Event
	for _, o := range outcomes {
		w := k.Registry.Webhook(o.Webhook)
		if o.State != relay.Dead || w == nil {
			continue
		}
		e, err := state.LoadHeader(p.Reader(), o.Sequence)
		if err != nil {
			return err
		}
		if e == nil {
			continue
		}
		if n := systemevent.Dead(k.Registry, w, o, e, "held past the retention", time.UnixMilli(o.StartedAt)); n != nil {
			events = append(events, n)
		}
	}
	return p.PublishSystemEvents(ctx, events)
}
