package partition

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// TryNow makes all waiting deliveries of a webhook due, and returns their number. If ctx ends first, the work
// continues in the background.
func (e *Events) TryNow(ctx context.Context, webhook uint32) (int, error) {
	var pending int
	done := make(chan error, 1)
	e.partitions.wg.Go(func() {
		var err error
		pending, err = e.makeDue(e.ctx, webhook)
		done <- err
	})

	select {
	case err := <-done:
		return pending, err
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}

// makeDue does the work of TryNow. Every partition gets a command, also one without waiting deliveries, because its
// leader may own the webhook's quota.
func (e *Events) makeDue(ctx context.Context, webhook uint32) (int, error) {
	stamp := e.stamp()

	return e.inEachPartition(ctx, func(p *Partition, r state.Reader) (int, error) {
		waiting, err := partitionstate.SummarizePending(r, webhook)
		var retries []uint64
		if err == nil && waiting.Pending > 0 {
			retries, err = partitionstate.RetriesAfter(r, webhook, stamp)
		}

		for more := true; more && err == nil; more = len(retries) > 0 {
			n := min(replayChunk, len(retries))
			c := partitionstate.TryNow{Stamp: stamp, Webhook: webhook, Sequences: retries[:n]}
			_, err = p.ProposeAtLeader(ctx, c.Encode())
			retries = retries[n:]
		}
		return int(waiting.Pending), err
	})
}

// Dismiss dismisses the failures that find returns for each partition, and returns their number. find is called
// concurrently.
func (e *Events) Dismiss(
	ctx context.Context, find func(state.Reader) ([]partitionstate.DeliveryKey, error), dryRun bool,
) (int, error) {
	return e.inEachPartition(ctx, func(p *Partition, r state.Reader) (int, error) {
		found, err := find(r)
		if err != nil || dryRun {
			return len(found), err
		}

		for chunk := range slices.Chunk(found, replayChunk) {
			c := partitionstate.Dismiss{Stamp: e.stamp(), Deliveries: chunk}
			if _, err := p.ProposeAtLeader(ctx, c.Encode()); err != nil {
				return 0, err
			}
		}
		return len(found), nil
	})
}

// inEachPartition calls fn for all partitions at once, and returns the sum of the results and the first error. A
// partition that is unavailable doesn't stop the others.
func (e *Events) inEachPartition(ctx context.Context, fn func(*Partition, state.Reader) (int, error)) (int, error) {
	readers, _, err := e.ReadBestEffort(ctx)
	if err != nil {
		return 0, err
	}

	counts := make([]int, len(readers))
	errs := make([]error, len(readers))
	var running sync.WaitGroup
	for i, r := range readers {
		switch p := e.partitions.At(i); {
		case p == nil:
		case r == nil:
			errs[i] = peer.ErrNoLeader
		default:
			running.Go(func() { counts[i], errs[i] = fn(p, r) })
		}
	}
	running.Wait()

	sum := 0
	for _, n := range counts {
		sum += n
	}
	return sum, cmp.Or(errs...)
}
