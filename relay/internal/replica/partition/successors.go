package partition

import (
	"cmp"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// successorsArgs asks for the successors of the ordering keys that a partition of an older set had.
type successorsArgs struct {
	Webhook           uint32
	ReadThrough       map[int]uint64 // by partition
	SetIndex, SetSize int            // of the older partition
}

var successorsQuery = query.Define("deliveries.successors",
	func(s query.Source, args successorsArgs) (partitionstate.SuccessorPage, error) {
		page, err := partitionstate.SuccessorsAfter(s, args.Webhook, args.ReadThrough[s.Index()])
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
	scope := query.Scope{Partitions: []int{}, Wait: query.FullWait}
	for _, p := range w.p.partitions.Started() {
		if p.Set > w.p.Set {
			scope.Partitions = append(scope.Partitions, p.Index)
		}
	}

	args := successorsArgs{webhook, readThrough, w.p.setIndex, w.p.setSize}
	results, err := successorsQuery.In(w.p.ctx, w.p.partitions, args, scope)
	if err != nil || len(results.Warnings) > 0 {
		return nil, cmp.Or[error](err, query.ErrIncomplete)
	}

	pages := map[int]partitionstate.SuccessorPage{}
	for _, part := range results.Parts {
		pages[part.Partition] = part.Value
	}
	return pages, nil
}
