package retention

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// This file keeps the backlogs of receivers that are down from taking the room of others.

const (
	shedEvery = time.Second
	// shedAtOnce is how many deliveries one command turns into failures.
	shedAtOnce = 1000
	// maxTimersRead limits the search for deliveries that wait for a retry. They have no index by webhook.
	maxTimersRead = 100_000
)

// limitBacklogs tells each partition which receivers are down. Followers need that for the moment when they begin to
// lead. Where this node leads, it turns the deliveries that have no room into failures.
func (k *Keeper) limitBacklogs() {
	canShed := k.Metadata.FormatActive(state.Format12) && !k.Metadata.Pauses().Paused()

	var reported map[uint32]int64
	for _, p := range k.Partitions.Started() {
		if !canShed || !p.HasReplica() || p.Counts.FarFromLimit() {
			p.Counts.SetDown(nil)
			continue
		}

		if reported == nil {
			reported = k.reportedDown()
		}
		p.Counts.SetDown(k.findDown(p, reported))
		if !p.Leads() {
			continue
		}

		err := k.withTimeout(func(ctx context.Context) error { return k.shedExcess(ctx, p) })
		if err != nil && p.Leads() && k.ctx.Err() == nil {
			k.Logger.Warn("failed to limit the backlog of a receiver that is down", "partition", p.ID, "error", err)
		}
	}
}

// reportedDown returns since when webhooks have been failing in the whole cluster, in unix ms.
func (k *Keeper) reportedDown() map[uint32]int64 {
	since := map[uint32]int64{}
	err := metastate.OutageReports(k.Metadata.View(), func(row *metastate.OutageReport) {
		if row.DownSince != 0 {
			since[row.Webhook] = row.DownSince
		}
	})
	if err != nil {
		k.Logger.Warn("failed to read which receivers are down", "error", err)
	}
	return since
}

// findDown returns the webhooks whose receivers are down, by the reports or by the attempts of a partition.
func (k *Keeper) findDown(p *partition.Partition, reported map[uint32]int64) map[uint32]bool {
	down := map[uint32]bool{}
	for webhook, since := range reported {
		if p.Counts.SucceededAt(p.Raft().View(), webhook) < since { // a report ends some seconds after the recovery
			down[webhook] = true
		}
	}
	for webhook, streaks := range p.Counts.Streaks(relay.AllWebhooks) {
		if isLong(streaks.Attempts) {
			down[webhook] = true
		}
	}

	// If a person or a stopped plugin holds a webhook, its events are meant to wait. A login that has expired is what
	// becomes of an abandoned receiver.
	for webhook := range down {
		if w := k.Registry.Webhook(webhook); w == nil || w.DeliveriesPaused() && w.HeldBy() != relay.WaitLogin {
			delete(down, webhook)
		}
	}
	return down
}

// isLong reports whether failed attempts have gone on for so long that the receiver counts as down. A webhook whose
// events all wait behind one ordering key gets few attempts, so they count after a longer time.
func isLong(s concern.Streak) bool {
	span := time.Duration(s.Last-s.First) * time.Millisecond
	return s.N >= partitionstate.MaxStreakCount && span >= 30*time.Second || s.N >= 3 && span >= 3*time.Minute
}

// shedExcess turns the oldest deliveries of the webhooks that have too many into failures.
func (k *Keeper) shedExcess(ctx context.Context, p *partition.Partition) error {
	excess := p.Counts.Excess()
	for webhook, n := range excess {
		shed, err := k.shedBacklog(ctx, p, webhook, n)
		if err != nil {
			return err
		}

		excess[webhook] -= shed
		if excess[webhook] == 0 {
			delete(excess, webhook)
		}
	}
	if len(excess) == 0 {
		return nil
	}

	// The others wait for a retry, or have no rows yet. The next round finds those that get one.
	status, err := partitionstate.LoadStatus(p.Raft().View())
	if err != nil {
		return err
	}
	p.WantCursor(status.Sequence)
	return k.shedRetries(ctx, p, excess)
}

// shedBacklog sheds the first n deliveries of a webhook's stored backlog, and returns how many there were.
func (k *Keeper) shedBacklog(ctx context.Context, p *partition.Partition, webhook uint32, n int) (shed int, err error) {
	for after := uint64(0); shed < n; {
		entries, err := partitionstate.ReadBacklog(p.Raft().View(), webhook, after, min(n-shed, shedAtOnce))
		if err != nil || len(entries) == 0 {
			return shed, err
		}

		var sequences []uint64
		for _, entry := range entries {
			sequences = append(sequences, entry.Sequence)
		}
		if err := k.shed(ctx, p, webhook, sequences); err != nil {
			return shed, err
		}

		shed += len(sequences)
		after = sequences[len(sequences)-1]
	}
	return shed, nil
}

// shedRetries sheds the deliveries whose retries are due first, up to a number for each webhook.
func (k *Keeper) shedRetries(ctx context.Context, p *partition.Partition, excess map[uint32]int) error {
	timers, _, err := partitionstate.Timers(p.Raft().View(), partitionstate.RetryTimer{}, math.MaxInt64, maxTimersRead)
	if err != nil {
		return err
	}

	waiting := map[uint32][]uint64{}
	for _, t := range timers {
		if len(waiting[t.Webhook]) >= excess[t.Webhook] {
			continue
		}

		row, _, err := partitionstate.LoadDeliveryRow(p.Raft().View(), t.Sequence, t.Webhook)
		if err != nil {
			return err
		}
		if !row.AwaitsResend() { // such a delivery has failed already, and takes no room
			waiting[t.Webhook] = append(waiting[t.Webhook], t.Sequence)
		}
	}

	for webhook, sequences := range waiting {
		slices.Sort(sequences)
		for part := range slices.Chunk(sequences, shedAtOnce) {
			if err := k.shed(ctx, p, webhook, part); err != nil {
				return err
			}
		}
	}
	return nil
}

func (k *Keeper) shed(ctx context.Context, p *partition.Partition, webhook uint32, sequences []uint64) error {
	c := partitionstate.Shed{Stamp: k.stamp(), Webhook: webhook, Sequences: sequences}
	result, err := p.Propose(ctx, c.Encode())
	if err != nil {
		return err
	}
	return k.notifyFailed(ctx, p, result.Outcomes, "the receiver was down, and too many deliveries were waiting")
}
