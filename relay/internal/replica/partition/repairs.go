package partition

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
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
	results, err := retriesQuery.All(ctx, e, retriesArgs{webhook, stamp})
	if err != nil {
		return 0, err
	}

	pending := 0
	byPartition := map[int][]uint64{}
	for _, part := range results.Parts {
		pending += part.Value.Pending
		byPartition[part.Partition] = part.Value.Sequences
	}

	_, err = inEach(e.partitions.Started(), func(p *Partition) (_ int, err error) {
		if slices.Contains(results.Missing, p.Index) {
			return 0, peer.ErrNoLeader
		}

		retries := byPartition[p.Index]
		for more := true; more && err == nil; more = len(retries) > 0 {
			n := min(replayChunk, len(retries))
			c := partitionstate.TryNow{Stamp: stamp, Webhook: webhook, Sequences: retries[:n]}
			_, err = p.ProposeAtLeader(ctx, c.Encode())
			retries = retries[n:]
		}
		return 0, err
	})
	return pending, err
}

// MakeDue implements partitionstate.Leader.
func (w *outcomeWriter) MakeDue(ctx context.Context, acceptedAfter map[uint32]int64, stamp int64) error {
	byWebhook, err := partitionstate.ScheduledRetries(w.Reader(), acceptedAfter, stamp)
	if err != nil {
		return err
	}

	for webhook, retries := range byWebhook {
		for chunk := range slices.Chunk(retries, replayChunk) {
			c := partitionstate.TryNow{Stamp: stamp, Webhook: webhook, Sequences: chunk}
			if _, err := w.p.Propose(ctx, c.Encode()); err != nil {
				return err
			}
		}
	}
	return nil
}

type retriesArgs struct {
	Webhook  uint32
	DueAfter int64 // unix ms
}

type retriesPart struct {
	Pending   int // all unfinished deliveries
	Sequences []uint64
}

var retriesQuery = query.Define("deliveries.retries", func(s query.Source, args retriesArgs) (retriesPart, error) {
	waiting, err := partitionstate.SummarizePending(s, args.Webhook)
	if err != nil || waiting.Pending == 0 {
		return retriesPart{}, err
	}

	sequences, err := partitionstate.RetriesAfter(s, args.Webhook, args.DueAfter)
	return retriesPart{int(waiting.Pending), sequences}, err
})

// Dismiss dismisses failures.
func (e *Events) Dismiss(ctx context.Context, byPartition map[int][]partitionstate.DeliveryKey) error {
	return e.proposeFor(ctx, byPartition, func(keys []partitionstate.DeliveryKey) []byte {
		return (&partitionstate.Dismiss{Stamp: e.stamp(), Deliveries: keys}).Encode()
	})
}

// Withdraw takes back waiting deliveries of a job: see partitionstate.Withdraw.
func (e *Events) Withdraw(
	ctx context.Context, job uint64, by string, byPartition map[int][]partitionstate.DeliveryKey,
) error {
	return e.proposeFor(ctx, byPartition, func(keys []partitionstate.DeliveryKey) []byte {
		return (&partitionstate.Withdraw{Stamp: e.stamp(), Job: job, By: by, Deliveries: keys}).Encode()
	})
}

// proposeFor commits commands for deliveries, a few hundred at a time.
func (e *Events) proposeFor(
	ctx context.Context, byPartition map[int][]partitionstate.DeliveryKey,
	command func([]partitionstate.DeliveryKey) []byte,
) error {
	_, err := inEach(e.partitions.Started(), func(p *Partition) (int, error) {
		for chunk := range slices.Chunk(byPartition[p.Index], replayChunk) {
			if _, err := p.ProposeAtLeader(ctx, command(chunk)); err != nil {
				return 0, err
			}
		}
		return 0, nil
	})
	return err
}

// inEach calls fn for several partitions at once, and returns the results and the first error. A
// partition that is unavailable doesn't stop the others.
func inEach[T any](all []*Partition, fn func(*Partition) (T, error)) ([]T, error) {
	results := make([]T, len(all))
	errs := make([]error, len(all))
	var running sync.WaitGroup
	for i, p := range all {
		running.Go(func() { results[i], errs[i] = fn(p) })
	}
	running.Wait()
	return results, cmp.Or(errs...)
}
