package partition

import (
	"cmp"
	"slices"

	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// predecessors returns the partitions of sets that are older than that of p.
func predecessors(p *Partition) []*Partition {
	all := p.partitions.All()
	return all[:max(0, slices.IndexFunc(all, func(other *Partition) bool { return other.Set == p.Set }))]
}

// askPredecessors runs a query in the predecessors of p. It fails unless all of them answer.
func askPredecessors[A, R any](p *Partition, q *query.Query[A, R], args A) (query.Results[R], error) {
	scope := query.Scope{Partitions: []int{}, Wait: query.FullWait}
	for _, older := range predecessors(p) {
		scope.Partitions = append(scope.Partitions, older.Index)
	}

	results, err := q.In(p.ctx, p.partitions, args, scope)
	if len(results.Warnings) > 0 || len(results.Parts) < len(scope.Partitions) {
		err = cmp.Or[error](err, query.ErrIncomplete)
	}
	return results, err
}

// orderingGroups has ordering groups by webhook.
type orderingGroups = map[uint32][]uint64

var pendingGroupsQuery = query.Define("deliveries.ordered",
	func(s query.Source, asked orderingGroups) (orderingGroups, error) {
		pending := orderingGroups{}
		for webhook, groups := range asked {
			found, any, err := partitionstate.PendingOrderingGroups(s, webhook, groups)
			if err != nil {
				return nil, err
			}
			if any {
				pending[webhook] = found
			}
		}
		return pending, nil
	})

// PendingInPredecessors implements partitionstate.Leader. A delivery that is sent again here may have to wait for one
// that was sent again there, which a lagging replica would not know.
func (w *outcomeWriter) PendingInPredecessors(groups orderingGroups) (orderingGroups, error) {
	results, err := askPredecessors(w.p, pendingGroupsQuery, groups)
	if err != nil {
		return nil, err
	}

	pending := orderingGroups{}
	for part := range results.Values {
		for webhook, found := range part {
			pending[webhook] = append(pending[webhook], found...)
		}
	}
	return pending, nil
}
