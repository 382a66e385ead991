package reconcile

import (
	"context"

	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// SetDrained sets whether a node is drained, and returns before its leaders have moved. It refuses to drain more than
// a minority of the nodes.
func (c *Cluster) SetDrained(ctx context.Context, id string, drained bool) error {
	_, err := c.Metadata.Propose(ctx, &metastate.DrainNode{ID: id, Drained: drained})
	return err
}
