package reconcile

import (
	"context"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// Cluster changes the cluster as its operators ask. It implements api.Cluster, and bootstrap.Joiner for nodes that
// join.
type Cluster struct{ *Status }

// PauseDeliveries pauses or resumes all deliveries of the cluster. Attempts in flight are completed.
func (c *Cluster) PauseDeliveries(ctx context.Context, paused bool) error {
	_, err := c.Metadata.Propose(ctx, &metastate.PauseDeliveries{Stamp: c.stamp(), Paused: paused})
	return err
}

// Pauses returns the current and past pauses of deliveries.
func (c *Cluster) Pauses() *relay.Pauses { return c.Metadata.Pauses() }

// DeletedFailures returns the recent deletions of failures that nobody had replayed.
func (c *Cluster) DeletedFailures() ([]relay.DeletedFailures, error) {
	return metastate.RecentlyDeletedFailures(c.Metadata.View(), c.stamp())
}

// ConfirmBackup records that the backup of a time, in unix seconds, is stored. A future time counts as now, because it
// would hide that later backups fail.
func (c *Cluster) ConfirmBackup(ctx context.Context, at int64) error {
	if _, err := c.Metadata.Propose(ctx, &metastate.ConfirmBackup{Time: min(at, c.stamp()/1000)}); err != nil {
		return err
	}
	return c.Metadata.CatchUp(ctx)
}

// LastBackup returns the time of the last confirmed backup in unix seconds, or 0 if there is none.
func (c *Cluster) LastBackup() (int64, error) { return metastate.LastBackup(c.Metadata.View()) }
