package metadata

import (
	"context"

	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// Comparison returns the stored comparison of replicas. The caller must not change it.
func (g *Group) Comparison() *metastate.Comparison {
	if c := g.comparison.Load(); c != nil {
		return c
	}
	return &metastate.Comparison{}
}

// SaveComparison replaces the stored comparison. This node must lead, so a former leader can't overwrite the findings
// of the next one.
func (g *Group) SaveComparison(ctx context.Context, c *metastate.Comparison) error {
	command, err := c.Encode()
	if err != nil {
		return err
	}
	_, err = g.commit(ctx, command)
	return err
}

// CommitCheckpoint commits a checkpoint of the metadata group. This node must lead.
func (g *Group) CommitCheckpoint(ctx context.Context, c *state.Checkpoint) error {
	_, err := g.commit(ctx, c.Encode())
	return err
}
