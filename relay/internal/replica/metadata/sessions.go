package metadata

import (
	"context"

	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// EndSession ends a session on every node, and forgets ended sessions with ids below expiredBelow. While the cluster
// has nodes that can't end sessions, it only stores the audit record, and returns false.
func (c *Changes) EndSession(ctx context.Context, id, expiredBelow string) (ended bool, err error) {
	if !c.group.FormatActive(state.Format9) {
		return false, c.RecordAudit(ctx)
	}

	_, err = c.group.Propose(ctx, &metastate.EndSession{ID: id, ExpiredBelow: expiredBelow})
	return err == nil, err
}
