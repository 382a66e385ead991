package counts

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// maxBlockingRead is how many bytes of rows Reset reads while no entry can be applied.
const maxBlockingRead = 1 << 20

// Reset derives all figures from the replica's state again. If there are many deliveries, it counts them in the
// background, unless ctx ends first. No entry may be applied during the call.
func (c *Counts) Reset(ctx context.Context, replica *cluster.Group) error {
	c.stopRecount()
	c.oldest.searchFrom(0)
	c.unsent.webhookChanged(0)

	view := replica.View()
	byTenant, err := partitionstate.PendingByTenant(view)
	if err != nil {
		return err
	}
	c.deliveries.reset(byTenant, c.opt.Now())
	c.streaks.reset()

	err = c.addStored(&boundedReader{Reader: view, ctx: context.Background(), left: maxBlockingRead})
	if errors.Is(err, errReadEnded) {
		return c.recountInBackground(ctx, replica)
	}
	return err
}

// recountInBackground counts a snapshot of the state. The counters follow the entries after it in the meantime.
func (c *Counts) recountInBackground(ctx context.Context, replica *cluster.Group) error {
	if c.closed {
		return nil
	}

	snapshot, err := replica.Export()
	if err != nil {
		return err
	}

	ctx, cancel := context.WithCancel(ctx)
	c.cancelRecount = cancel
	c.recounting.Go(func() {
		err := c.addStored(&boundedReader{Reader: snapshot.State, ctx: ctx, left: math.MaxInt64})
		err = errors.Join(err, snapshot.Close())
		if err != nil && ctx.Err() == nil {
			c.opt.Fatal(fmt.Errorf("count the deliveries of partition %d: %w", replica.ID(), err))
		}
	})
	return nil
}

// stopRecount ends the count in the background, if there is one.
func (c *Counts) stopRecount() {
	if c.cancelRecount != nil {
		c.cancelRecount()
	}
	c.WaitForRecount()
}

// WaitForRecount waits until no count runs in the background, and reports whether Reset has ever started one. It must
// not overlap with Reset.
func (c *Counts) WaitForRecount() bool {
	c.recounting.Wait()
	return c.cancelRecount != nil
}

// Close ends the count in the background, and prevents further ones.
func (c *Counts) Close() {
	c.closed = true
	c.stopRecount()
}

// addStored adds the state as of their reset to the counters. After an error, they are unchanged.
func (c *Counts) addStored(r state.Reader) error {
	stored, err := readStoredCounts(r, c.opt.Registry)
	if err != nil {
		return err
	}

	c.streaks.addStored(stored.streaks, c.opt.Registry)
	c.deliveries.addStored(stored, c.opt.Registry, c.opt.Now())
	return nil
}

// storedCounts describes the webhooks that have pending or failed deliveries in the state. All maps are by webhook.
type storedCounts struct {
	pending, failed map[uint32]uint32
	failedAt        map[uint32]int64
	streaks         map[uint32]concern.Streaks
	atSender        map[uint32]int
}

// readStoredCounts reads every unfinished delivery. A million rows take 0.3 s (BenchmarkLoadDeliveryCounts).
func readStoredCounts(r state.Reader, webhooks *registry.Registry) (*storedCounts, error) {
	pending, failed, err := partitionstate.CountByWebhook(r)
	if err != nil {
		return nil, err
	}
	stored := &storedCounts{pending, failed, map[uint32]int64{}, map[uint32]concern.Streaks{}, map[uint32]int{}}

	for webhook := range failed {
		_, last, err := partitionstate.FirstAndLastFailure(r, webhook)
		if err != nil {
			return nil, err
		}
		if last != nil {
			stored.failedAt[webhook] = last.FailedAt
		}

		if isCustomers(webhooks, webhook) {
			atSender := func(f *relay.Failure) bool { return relay.ParseAttemptError(f.Error).AtSender() }
			found, err := partitionstate.OpenFailures(r, []uint32{webhook}, atSender)
			if err != nil {
				return nil, err
			}
			stored.atSender[webhook] = len(found)
		}
	}

	for _, counted := range []map[uint32]uint32{pending, failed} {
		for webhook := range counted {
			stored.streaks[webhook], err = readStreaks(r, webhook)
			if err != nil {
				return nil, err
			}
		}
	}
	return stored, nil
}

var errReadEnded = errors.New("the read was cancelled or has reached its limit")

// boundedReader is a reader whose scans fail with errReadEnded after a number of bytes, or when a context has ended.
type boundedReader struct {
	state.Reader
	ctx  context.Context
	left int64 // bytes
}

// Scan implements state.Reader.
func (b *boundedReader) Scan(lower, upper []byte, reverse bool, fn func(key, value []byte) bool) error {
	ended := false
	err := b.Reader.Scan(lower, upper, reverse, func(key, value []byte) bool {
		b.left -= int64(len(key) + len(value))
		ended = b.left < 0 || b.ctx.Err() != nil
		return !ended && fn(key, value)
	})
	if err == nil && ended {
		return errReadEnded
	}
	return err
}
