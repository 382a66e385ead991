package partition

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// maxBlockingRead is how many bytes of rows recount reads while no entry can be applied.
const maxBlockingRead = 1 << 20

// recount restores the numbers of deliveries and the streaks from the state. If there are many deliveries, it counts
// them in the background. The caller holds leading.applying.
func (p *Partition) recount() error {
	p.stopRecount()

	view := p.group.View()
	byTenant, err := partitionstate.PendingByTenant(view)
	if err != nil {
		return err
	}
	p.deliveries.reset(byTenant, p.opt.Clock.Now())
	p.streaks.reset()

	err = p.addStored(&boundedReader{Reader: view, ctx: context.Background(), left: maxBlockingRead})
	if errors.Is(err, errReadEnded) {
		return p.recountInBackground()
	}
	return err
}

// recountInBackground counts a snapshot of the state. The counters follow the entries after it in the meantime.
func (p *Partition) recountInBackground() error {
	select {
	case <-p.stop:
		return nil
	default:
	}

	snapshot, err := p.group.Export()
	if err != nil {
		return err
	}

	ctx, cancel := context.WithCancel(p.ctx)
	p.cancelRecount = cancel
	p.recounting.Go(func() {
		err := p.addStored(&boundedReader{Reader: snapshot.State, ctx: ctx, left: math.MaxInt64})
		err = errors.Join(err, snapshot.Close())
		if err != nil && ctx.Err() == nil {
			p.opt.Fatal(fmt.Errorf("count the deliveries of partition %d: %w", p.ID, err))
		}
	})
	return nil
}

// stopRecount ends the count in the background, if there is one. The caller holds leading.applying.
func (p *Partition) stopRecount() {
	if p.cancelRecount != nil {
		p.cancelRecount()
	}
	p.recounting.Wait()
}

// addStored adds the state as of their reset to the counters. After an error, they are unchanged.
func (p *Partition) addStored(r state.Reader) error {
	stored, err := readStoredCounts(r)
	if err != nil {
		return err
	}

	p.streaks.addStored(stored.streaks, p.opt.Registry)
	p.deliveries.addStored(stored, p.opt.Registry, p.opt.Clock.Now())
	return nil
}

// storedCounts describes the webhooks that have pending or failed deliveries in the state. All maps are by webhook.
type storedCounts struct {
	pending, failed map[uint32]uint32
	failedAt        map[uint32]int64
	streaks         map[uint32]relay.Streaks
}

// readStoredCounts reads every unfinished delivery. A million rows take 0.3 s (BenchmarkLoadDeliveryCounts).
func readStoredCounts(r state.Reader) (*storedCounts, error) {
	pending, failed, err := partitionstate.CountByWebhook(r)
	if err != nil {
		return nil, err
	}
	stored := &storedCounts{pending, failed, map[uint32]int64{}, map[uint32]relay.Streaks{}}

	for webhook := range failed {
		_, last, err := partitionstate.FirstAndLastFailure(r, webhook)
		if err != nil {
			return nil, err
		}
		if last != nil {
			stored.failedAt[webhook] = last.FailedAt
		}
	}

	for _, webhooks := range []map[uint32]uint32{pending, failed} {
		for webhook := range webhooks {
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
