package partition

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// successorsArgs asks for the successors of the ordering keys that a partition of an older set had.
type successorsArgs struct {
	Webhook           uint32
	ReadThrough       map[int]uint64 // by partition
	Set               uint32         // of the older partition
	SetIndex, SetSize int
}

var successorsQuery = query.Define("deliveries.successors",
	func(s query.Source, args successorsArgs) (partitionstate.SuccessorPage, error) {
		set := Of(s).Set
		if set <= args.Set {
			return partitionstate.SuccessorPage{}, nil
		}

		page, err := partitionstate.SuccessorsAfter(s, args.Webhook, args.ReadThrough[s.Index()])
		page.SetsAhead = set - args.Set
		page.Events = slices.DeleteFunc(page.Events, func(e *relay.Event) bool {
			return relay.Partition(e.Store, e.OrderingKey, e.ID, args.SetSize) != args.SetIndex
		})
		for _, e := range page.Events {
			e.Targets = nil // there may be thousands
		}
		return page, err
	})

// NewerSuccessors implements partitionstate.Leader.
func (w *outcomeWriter) NewerSuccessors(
	webhook uint32, readThrough map[int]uint64,
) (map[int]partitionstate.SuccessorPage, error) {
	// All partitions are asked, because only then does a query notice a set that this node doesn't know yet.
	args := successorsArgs{webhook, readThrough, w.p.Set, w.p.setIndex, w.p.setSize}
	results, err := successorsQuery.Complete(w.p.ctx, w.p.partitions, args)
	if err != nil {
		return nil, err
	}

	pages := map[int]partitionstate.SuccessorPage{}
	for _, part := range results.Parts {
		pages[part.Partition] = part.Value
	}
	return pages, nil
}
