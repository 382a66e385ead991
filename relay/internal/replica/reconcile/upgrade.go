package reconcile

import (
	"context"
	"fmt"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
)

// activateEvery is how often a node checks during an upgrade whether the last older member is gone.
const activateEvery = time.Second

// followUpgrade runs until the format of this node is active. Usually the last upgraded node activates the format when
// it starts. But an upgrade also ends when the last older node is removed.
func (h *host) followUpgrade() {
	logged := time.Now() // nodes that are upgraded together need a moment to report their versions
	for !h.Metadata.FormatActive(h.Self.CommandFormat) {
		select {
		case <-cluster.AlignedTick(activateEvery):
		case <-h.ctx.Done():
			return
		}

		ctx, cancel := context.WithTimeout(h.ctx, metadata.LeaseDuration)
		err := h.activateFormat(ctx)
		cancel()

		if err != nil && h.ctx.Err() == nil && time.Since(logged) >= logWaitingEvery {
			h.Logger.Warn("the upgrade of the cluster can't continue", "error", err)
			logged = time.Now()
		}
	}
}

// activateFormat activates the format that all members know. Beside a member that is too old, it changes nothing and
// returns an error.
func (h *host) activateFormat(ctx context.Context) error {
	if err := h.checkRunningMembers(); err != nil {
		return err
	}
	return h.Metadata.ActivateFormat(ctx)
}

// checkRunningMembers returns an error if a connected member is too old. Members that are down don't count, because
// the cluster must run before it can remove a lost node.
func (h *host) checkRunningMembers() error {
	peers := h.Node.Peers()
	for _, member := range h.Metadata.Members.All() {
		if err := h.checkNeighbour(member); err != nil && peers[member.ID].Connected {
			return err
		}
	}
	return nil
}

// checkNeighbour returns an error if a node is too old to run beside this one.
func (h *host) checkNeighbour(n *relay.Node) error {
	if n.CommandFormat >= h.NeighbourFormat {
		return nil
	}

	return &relay.Error{
		Code: relay.CodeConflict,
		Message: fmt.Sprintf("node %s runs a version of edgerelay that is too old for a rolling upgrade to the "+
			"version of node %s; upgrade one release at a time, or stop all older nodes and upgrade them together",
			n.ID, h.Self.ID),
	}
}
