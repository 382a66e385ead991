package reconcile

import (
	"context"
	"time"

	"github.com/omnisales/edgerelay/cluster"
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

func (n *Node) activateFormat(ctx context.Context) error {
	// Another node may have raised this node's former record to state.MinFormat after this node had registered.
	if own := n.Metadata.Members.Node(n.Self.ID); own != nil && own.CommandFormat < n.Self.CommandFormat {
		if err := n.Metadata.RegisterSelf(ctx); err != nil {
			return err
		}
	}
	return n.Metadata.ActivateFormat(ctx)
}
