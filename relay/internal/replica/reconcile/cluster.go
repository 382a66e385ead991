package reconcile

import (
	"context"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Cluster changes the cluster as its operators ask. It implements api.Cluster, and bootstrap.Joiner for nodes that
// join.
type Cluster struct{ *Status }

// PauseDeliveries pauses or resumes all deliveries of the cluster. Attempts in flight are completed.
func (c *Cluster) PauseDeliveries(ctx context.Context, paused bool) error {
	_, err := c.Metadata.Propose(ctx, &state.PauseDeliveries{Stamp: c.stamp(), Paused: paused})
	return err
}

// Pauses returns the current and past pauses of deliveries.
func (c *Cluster) Pauses() *relay.Pauses { return c.Metadata.Pauses() }

// DeletedFailures returns the recent deletions of failures that nobody had replayed.
func (c *Cluster) DeletedFailures() ([]relay.DeletedFailures, error) {
	return state.RecentlyDeletedFailures(c.Metadata.View(), c.stamp())
}
