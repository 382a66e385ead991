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
	scope := query.Scope{Partitions: []int{}, Wait: query.FullWait}
	for _, p := range predecessors(w.p) {
		scope.Partitions = append(scope.Partitions, p.Index)
	}

	results, err := pendingGroupsQuery.In(w.p.ctx, w.p.partitions, groups, scope)
	if err != nil || len(results.Warnings) > 0 || len(results.Parts) < len(scope.Partitions) {
		return nil, cmp.Or[error](err, query.ErrIncomplete)
	}

	pending := orderingGroups{}
	for part := range results.Values {
		for webhook, found := range part {
			pending[webhook] = append(pending[webhook], found...)
		}
	}
	return pending, nil
}
