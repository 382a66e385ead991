package reconcile

import (
	"context"
	"fmt"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/placement"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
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

// raiseOldMembers lets the cluster activate at least state.MinFormat, which a node does before it opens its partitions.
// An older member can't connect to this node before it is upgraded, so its record is raised. That is not done while a
// node of the previous release is connected to it, because that node would send it commands that it doesn't know.
func (n *Node) raiseOldMembers(ctx context.Context) error {
	for _, member := range n.Metadata.Members.All() {
		if member.CommandFormat >= n.Node.MinPeerFormat() {
			continue
		}

		isUpgraded := member.ID == n.Self.ID || n.Node.Peers()[member.ID].Connected
		if !isUpgraded {
			if nodes, _ := n.Status.ClusterStatus(ctx); placement.Reached(nodes, member.ID) {
				return fmt.Errorf("node %s is too old for a rolling upgrade to this version; upgrade or stop it", member.ID)
			}
		}

		raised := *member
		raised.CommandFormat = state.MinFormat
		if _, err := n.Metadata.Propose(ctx, &metastate.PutNode{Node: &raised}); err != nil {
			return err
		}
	}
	return nil
}

func (n *Node) activateFormat(ctx context.Context) error {
	if err := n.raiseOldMembers(ctx); err != nil {
		return err
	}

	// Another node may have raised this node's former record to state.MinFormat after this node had registered.
	if own := n.Metadata.Members.Node(n.Self.ID); own != nil && own.CommandFormat < n.Self.CommandFormat {
		if err := n.Metadata.RegisterSelf(ctx); err != nil {
			return err
		}
	}
	return n.Metadata.ActivateFormat(ctx)
}
