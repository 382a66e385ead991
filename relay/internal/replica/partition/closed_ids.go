package partition

import (
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Every node keeps a filter of the ids of each closed partition, so that most new events need no lookup there. A
// partition without a filter is asked for every id.

const (
	// maxFilterBytes suits 33 million ids. With twice as many, one new id in six is looked up.
	maxFilterBytes = 32 << 20
	// filterBudget is the memory of filters at which a node fetches no more.
	filterBudget     = 128 << 20
	filterPieceBytes = 1 << 20
)

// closedIDs is the filter of a partition, or a piece of it.
type closedIDs struct {
	Generation uint32 // a repair may continue from a replica with other ids
	Size       int    // of the whole filter
	Filter     partitionstate.IDFilter
}

// currentIDs returns the partition's filter, or nil.
func (p *Partition) currentIDs() *closedIDs {
	if ids := p.closedIDs.Load(); ids != nil && ids.Generation == p.Placement().Generation {
		return ids
	}
	return nil
}

// mayHold reports whether a closed partition may have an event's id. It can accept a system event after its filter
// was built.
func (p *Partition) mayHold(e *relay.Event) bool {
	ids := p.currentIDs()
	return ids == nil || relay.Reserved(e.Type) || ids.Filter.MayContain(e.Tenant, e.ID)
}

// keepIDFilters gets the filters that are missing, until the node stops.
func (p *Partitions) keepIDFilters() {
	for cluster.WaitAlignedTick(p.ctx, time.Second) {
		used := 0
		for _, partition := range slices.Backward(p.All()) {
			if partition.inClosedSet() && used < filterBudget && partition.currentIDs() == nil {
				partition.fetchIDs()
			}

			if used >= filterBudget && !partition.HasReplica() {
				partition.closedIDs.Store(nil)
			}
			if ids := partition.currentIDs(); ids != nil {
				used += ids.Size
			}
		}
	}
}

// fetchIDs tries to get the partition's filter. Pieces of the same size and generation may come from different
// replicas, because each has the bits of all ids that have not expired.
func (p *Partition) fetchIDs() {
	var whole closedIDs
	for p.currentIDs() == nil { // the query itself stores the filter of a local replica
		results, err := closedIDsQuery.In(p.ctx, p.partitions, len(whole.Filter), query.Scope{Partitions: []int{p.Index}})
		if err != nil || len(results.Parts) == 0 {
			p.opt.Logger.Debug("retrying: failed to get the ids of a closed partition", "partition", p.ID, "error", err)
			return
		}

		piece := results.Parts[0].Value
		if whole.Filter == nil {
			whole = closedIDs{piece.Generation, piece.Size, make(partitionstate.IDFilter, 0, piece.Size)}
		}
		if piece.Generation != whole.Generation || piece.Size != whole.Size {
			return
		}

		whole.Filter = append(whole.Filter, piece.Filter...)
		if len(whole.Filter) == whole.Size {
			p.closedIDs.Store(&whole)
			return
		}
	}
}

var closedIDsQuery = query.Define("ids.filter", func(s query.Source, offset int) (closedIDs, error) {
	ids, err := Of(s).buildIDs(s)
	if err != nil {
		return closedIDs{}, err
	}

	piece := ids.Filter[min(offset, ids.Size):min(offset+filterPieceBytes, ids.Size)]
	return closedIDs{ids.Generation, ids.Size, piece}, nil
})

// filterPause follows each scan for a filter. Nodes are added when they are busy, so it limits the ids that a node
// reads to a million a second.
const filterPause = 10 * time.Millisecond

// buildIDs returns the filter of the local replica, and reads all its ids if there is none yet.
func (p *Partition) buildIDs(s query.Source) (*closedIDs, error) {
	if ids := p.currentIDs(); ids != nil {
		return ids, nil
	}
	if !p.IsClosed() {
		return nil, peer.ErrNoLeader // this replica may still lack events
	}

	p.partitions.buildingIDs.Lock()
	defer p.partitions.buildingIDs.Unlock()
	if ids, err := p.currentIDs(), s.Context().Err(); ids != nil || err != nil {
		return ids, err
	}

	filter, err := partitionstate.FilterIDs(s, maxFilterBytes, func() error {
		time.Sleep(filterPause)
		return s.Context().Err()
	})
	if err != nil {
		return nil, err
	}

	ids := &closedIDs{p.group.Generation(), len(filter), filter}
	p.closedIDs.Store(ids)
	return ids, nil
}
