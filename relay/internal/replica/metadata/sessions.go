package metadata

import (
	"context"

	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// EndSession ends a session on every node, and forgets ended sessions with ids below expiredBelow.
func (c *Changes) EndSession(ctx context.Context, id, expiredBelow string) error {
	_, err := c.group.Propose(ctx, &metastate.EndSession{ID: id, ExpiredBelow: expiredBelow})
	return err
}
