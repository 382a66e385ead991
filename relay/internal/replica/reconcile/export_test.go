package reconcile

import (
	"context"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// PlaceNextSet is for the tests.
func (c *Cluster) PlaceNextSet(ctx context.Context, nodes []relay.NodeStatus, placed *relay.Placement, n int) error {
	return c.updatePlacement(ctx, placed, func(p *relay.Placement) error { return c.placeNextSet(p, c.placementNodes(nodes), n) })
}

// DeleteDeparted takes a metadata leader's step that deletes the rows of nodes. The leader saw node leave at the given
// time.
func (c *Cluster) DeleteDeparted(ctx context.Context, nodes []relay.NodeStatus, node string, at time.Time) error {
	r := &Reconciler{Cluster: c, departedAt: map[string]time.Time{node: at}}
	return r.deleteDeparted(ctx, nodes)
}
