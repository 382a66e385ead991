package partition

import (
	"context"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// EndDelay makes the delayed delivery of an event due. In an ordered webhook, it does that for the delayed events
// before it in its ordering key too, because it must not overtake them.
func (e *Events) EndDelay(ctx context.Context, w *relay.Webhook, partition int, event *relay.Event) error {
	byPartition := map[int][]uint64{partition: {event.Sequence}}
	if w.Ordered && event.OrderingKey != "" {
		since := min(e.stamp()-w.DelayMS, event.AcceptedAt)
		args := eventsOfKeyArgs{w.Ordinal, event.OrderingKey, since, event.AcceptedAt}
		results, err := eventsOfKeyQuery.All(ctx, e, args)
		if err != nil {
			return err
		}
		if len(results.Missing) > 0 {
			return query.ErrIncomplete
		}

		for _, part := range results.Parts {
			byPartition[part.Partition] = part.Value
		}
		earlier := slices.DeleteFunc(byPartition[partition], func(s uint64) bool { return s >= event.Sequence })
		byPartition[partition] = append(earlier, event.Sequence)
	}

	for _, p := range e.partitions.Started() { // older partition sets come first
		for chunk := range slices.Chunk(byPartition[p.Index], replayChunk) {
			c := partitionstate.EndDelay{Stamp: e.stamp(), Webhook: w.Ordinal, Sequences: chunk}
			if _, err := p.ProposeAtLeader(ctx, c.Encode()); err != nil {
				return err
			}
		}
	}
	return nil
}

type eventsOfKeyArgs struct {
	Webhook      uint32
	Key          string
	Since, Until int64
}

var eventsOfKeyQuery = query.Define("events.of_key", func(s query.Source, args eventsOfKeyArgs) ([]uint64, error) {
	return partitionstate.EventsOfKey(s, args.Webhook, args.Key, args.Since, args.Until)
})
