package partition

import (
	"context"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Resend sends an event to a webhook again and returns 1, or 0 if a delivery is already pending.
func (e *Events) Resend(
	ctx context.Context, w *relay.Webhook, partition int, sequence uint64, opt partitionstate.ResendOptions,
) (int, error) {
	c := partitionstate.Resend{
		Stamp:      e.stamp(),
		Webhook:    w.Ordinal,
		Revision:   e.opt.Registry.ReplayRevision(w.Ordinal, opt.AsAccepted),
		AsAccepted: opt.AsAccepted,
		Sequences:  []uint64{sequence},
		SkipFilter: opt.SkipFilter,
		InOrder:    true,
	}
	p := e.partitions.At(partition)
	if p == nil {
		return 0, relay.NotFound("no such event; it is past its retention")
	}
	return p.ProposeAtLeader(ctx, c.Encode())
}

// GiveUp turns an unfinished delivery into a failure.
func (e *Events) GiveUp(ctx context.Context, webhook uint32, partition int, sequence uint64) error {
	p := e.partitions.At(partition)
	if p == nil {
		return relay.NotFound("no such event; it is past its retention")
	}

	c := partitionstate.EndWait{Stamp: e.stamp(), Sequence: sequence, Webhook: webhook, GiveUp: true}
	_, err := p.ProposeAtLeader(ctx, c.Encode())
	return err
}

// TryOneNow is TryNow for one delivery. It also ends a Retry-After or hold that the partition's leader knows of.
func (e *Events) TryOneNow(ctx context.Context, webhook uint32, partition int, sequence uint64) error {
	p := e.partitions.At(partition)
	if p == nil {
		return relay.NotFound("no such event; it is past its retention")
	}

	c := partitionstate.TryNow{Stamp: e.stamp(), Webhook: webhook, Sequences: []uint64{sequence}}
	_, err := p.ProposeAtLeader(ctx, c.Encode())
	return err
}

// replayChunk limits the failures in one log entry.
const replayChunk = 500

// Replay sends dead letters of a webhook again and returns how many. The webhook's current settings apply or, if
// asAccepted is set, those at the time when the event was accepted.
func (e *Events) Replay(ctx context.Context, w *relay.Webhook, failures []string, asAccepted bool) (int, error) {
	revision := e.opt.Registry.ReplayRevision(w.Ordinal, asAccepted)
	replay := func(p *Partition) (total int, _ error) {
		for chunk := range slices.Chunk(failures, replayChunk) {
			c := partitionstate.Replay{
				Stamp: e.stamp(), Webhook: w.Ordinal, Failures: chunk, Revision: revision, InOrder: true,
			}
			replayed, err := p.ProposeAtLeader(ctx, c.Encode())
			if err != nil {
				return total, err
			}
			total += replayed
		}
		return total, nil
	}

	// Older partition sets go first, because they may have earlier events of the same ordering keys.
	total := 0
	for all := e.partitions.Started(); len(all) > 0; all = all[all[0].setSize:] {
		replayed, err := inEach(all[:all[0].setSize], replay)
		for _, n := range replayed {
			total += n
		}
		if err != nil {
			return total, err
		}
	}
	return total, nil
}

// LogTest records the attempt of a test event.
func (e *Events) LogTest(ctx context.Context, o *relay.Outcome) error {
	all := e.partitions.waitActive(ctx)
	if len(all) == 0 {
		return peer.ErrNoLeader
	}
	return all[max(0, slices.IndexFunc(all, func(p *Partition) bool { return p.Leads() }))].outcomes.recordAtLeader(ctx, []*relay.Outcome{o})
}
