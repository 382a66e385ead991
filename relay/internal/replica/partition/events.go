package partition

import (
	"context"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
)

// Events reads committed events and their deliveries, and sends them again. It implements api.EventStore.
type Events struct {
	*host
	partitions *Partitions
}

// NewEvents returns the events of all partitions.
func NewEvents(partitions *Partitions) *Events { return &Events{&partitions.host, partitions} }

// Run implements query.Cluster.
func (e *Events) Run(ctx context.Context, q query.Runner, args any, scope query.Scope) (query.Results[any], error) {
	return e.partitions.Run(ctx, q, args, scope)
}

// HashedTo returns the indexes of the partitions that would accept an event, one for each partition set.
func (e *Events) HashedTo(tenant uint32, orderingKey, id string) (indexes []int) {
	for _, p := range e.partitions.Started() {
		if p.setIndex == relay.Partition(tenant, orderingKey, id, p.setSize) {
			indexes = append(indexes, p.Index)
		}
	}
	return indexes
}
