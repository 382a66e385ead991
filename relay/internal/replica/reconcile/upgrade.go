package reconcile

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
)

// activateEvery is how often a node checks during an upgrade whether the last older member is gone.
const activateEvery = time.Second

// followUpgrade runs until the format of this node is active. Usually the last upgraded node activates the format when
// it starts. But an upgrade also ends when the last older node is removed.
func (n *Node) followUpgrade() {
	logged := time.Now() // nodes that are upgraded together need a moment to report their versions
	for !n.Metadata.FormatActive(n.Self.CommandFormat) {
		select {
		case <-cluster.AlignedTick(activateEvery):
		case <-n.ctx.Done():
			return
		}

		ctx, cancel := context.WithTimeout(n.ctx, metadata.LeaseDuration)
		err := n.activateFormat(ctx)
		cancel()

		if err != nil && n.ctx.Err() == nil && time.Since(logged) >= logWaitingEvery {
			n.Logger.Warn("the upgrade of the cluster can't continue", "error", err)
			logged = time.Now()
		}
	}
}

// activateFormat activates the format that all members know. Beside a member that is too old, it changes nothing and
// returns an error.
func (n *Node) activateFormat(ctx context.Context) error {
	for _, member := range n.connectedOldMembers() {
		// The member may have been upgraded, but be unable to register. That must not keep the others from starting.
		status := n.Status.askStatus(ctx, member.ID)
		if status != nil {
			member = &status.Node
		}
		if err := n.checkNeighbour(member); err != nil {
			return err
		}
	}
	return n.Metadata.ActivateFormat(ctx)
}

// connectedOldMembers returns the members that were too old when they last registered. Those that are down don't
// count, because the cluster must run before it can remove a lost node.
func (h *host) connectedOldMembers() (old []*relay.Node) {
	peers := h.Node.Peers()
	joined := metadata.NodesOf(h.Metadata.Raft())
	for _, member := range h.Metadata.Members.All() {
		if h.checkNeighbour(member) != nil && peers[member.ID].Connected && slices.Contains(joined, member.ID) {
			old = append(old, member)
		}
	}
	return old
}

// checkNeighbour returns an error if a node is too old to run beside this one.
func (h *host) checkNeighbour(n *relay.Node) error {
	if n.CommandFormat >= h.NeighbourFormat {
		return nil
	}

	return relay.Conflict(
		fmt.Sprintf("node %s runs a version of edgerelay that is too old for a rolling upgrade to the "+
			"version of node %s; upgrade one release at a time, or stop all older nodes and upgrade them together",
			n.ID, h.Self.ID))
}
