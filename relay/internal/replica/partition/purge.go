package partition

import (
	"context"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

const (
	// purgeWait is how long a step of an erasure waits for the purge, which continues in the background.
	purgeWait = 3 * time.Second
	// purgeTimeout limits a batch. The next one doesn't rewrite the tables that are clean by then.
	purgeTimeout = 15 * time.Minute
	// purgeBatch is how many partitionstate.PendingPurges are purged at a time. Other erasures run between two batches.
	purgeBatch = 256
	// resumePurgeEvery is how often a leader looks for purges that were interrupted.
	resumePurgeEvery = time.Minute
)

// purgeRun removes the partitionstate.PendingPurges of a partition from the disks of all its replicas.
type purgeRun struct {
	done chan struct{}
	err  error // written before done is closed
}

// purgePending has all partitions purge what was erased by reference, and reports whether any is still doing so. They
// purge at the same time, so that the partitions of a node share its flushes.
func (p *Partitions) purgePending(ctx context.Context) (purging bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, eraseTimeout)
	defer cancel()

	running, err := inEach(p.Started(), func(partition *Partition) (bool, error) {
		return peer.AtLeader(ctx, p.peers, partition,
			func() (bool, error) { return partition.waitPurged(ctx) },
			peer.MethodPurgePending, func() []byte { return []byte{byte(partition.Index)} }, readJSON[bool])
	})
	return slices.Contains(running, true), asUnfinished(err)
}

// waitPurged is purgePending for a partition that this node leads.
func (p *Partition) waitPurged(ctx context.Context) (purging bool, err error) {
	if !p.Leads() {
		return false, peer.ErrNoLeader
	}
	if err := peer.Barrier(ctx, p.group); err != nil {
		return false, err
	}

	timeout := time.After(purgeWait)
	for {
		numbers, err := partitionstate.PendingPurges(p.localReader(), 1)
		if err != nil || len(numbers) == 0 {
			return false, err
		}

		run := p.joinPurge()
		select {
		case <-run.done:
			if run.err != nil {
				return false, run.err
			}
		case <-timeout:
			return true, nil
		}
	}
}

// resumePurges completes the purges for which no request waits any more, until the node stops.
func (p *Partitions) resumePurges() {
	for cluster.WaitAlignedTick(p.ctx, resumePurgeEvery) {
		for _, partition := range p.Started() {
			if partition.Leads() {
				partition.resumePurge()
			}
		}
	}
}

func (p *Partition) resumePurge() {
	numbers, err := partitionstate.PendingPurges(p.localReader(), 1)
	if err != nil || len(numbers) == 0 {
		return
	}

	// A purge truncates the log. If that happened every minute, a replica that is behind might never catch up.
	ctx, cancel := context.WithTimeout(p.ctx, purgeWait)
	defer cancel()
	if allCaughtUp := p.purgeAll(ctx, &purgeRequest{Applied: p.group.AppliedIndex()}); allCaughtUp {
		p.joinPurge()
	}
}

// joinPurge returns the purge in progress, or starts one.
func (p *Partition) joinPurge() *purgeRun {
	run := &purgeRun{done: make(chan struct{})}
	if earlier, ok := p.partitions.purges.LoadOrStore(p, run); ok {
		return earlier.(*purgeRun)
	}

	p.partitions.wg.Go(func() {
		run.err = p.purgeBatches()
		p.partitions.purges.Delete(p)
		close(run.done)
	})
	return run
}

func (p *Partition) purgeBatches() error {
	for {
		numbers, err := partitionstate.PendingPurges(p.localReader(), purgeBatch)
		if err != nil || len(numbers) == 0 {
			return err
		}
		if err := p.purgeAndConfirm(numbers); err != nil || len(numbers) < purgeBatch {
			return err
		}
	}
}

func (p *Partition) purgeAndConfirm(numbers []uint64) error {
	ctx, cancel := context.WithTimeout(cluster.WithLongCalls(p.ctx), purgeTimeout)
	defer cancel()

	p.outcomes.wait()
	// The rows can be read a moment before their entry counts as applied. An entry without effect closes that gap.
	if _, err := p.Propose(ctx, (&partitionstate.ConfirmPurge{Stamp: p.stamp()}).Encode()); err != nil {
		return err
	}
	if !p.purgeAll(ctx, &purgeRequest{Applied: p.group.AppliedIndex(), Pending: numbers}) {
		return relay.TryAgain(5, "the events are erased, but their data may still be on the disk of a node; "+
			"repeat the erasure when all nodes are up, even if it finds no events")
	}

	_, err := p.Propose(ctx, (&partitionstate.ConfirmPurge{Stamp: p.stamp(), Numbers: numbers}).Encode())
	return err
}
