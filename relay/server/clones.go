package server

import (
	"context"
	"fmt"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay/internal/replica/bootstrap"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/server/datadir"
)

// mayResume reports whether this process was refused as a clone although it has the node's usual address. Any other
// clone stays refused, because it would take the real node's place at that node's next reboot.
func (n *Node) mayResume(f *datadir.Fault) bool {
	return f.ResumeAt != "" && f.ResumeAt == n.self.Address
}

// waitForCloneToEnd clears the fault when no member is connected to another process of this node.
func (n *Node) waitForCloneToEnd(ctx context.Context, options *cluster.Options, record *bootstrap.Record) error {
	dir := n.config.dir()

	for attempt := 0; ; attempt++ {
		err := n.askAnyPeer(ctx, options, record, peer.MethodCheckAbsent)
		if err == nil {
			n.log.Warn("the other process of this node has ended: joining the cluster again")
			return dir.ClearFault()
		}

		if attempt%logWaitEvery == 0 {
			n.log.Error("waiting until all members confirm that no other process runs as this node. Keep the data directory. "+
				"If that process has ended and a member can't answer, delete only the fault file and restart this node. "+
				seeDamagedData, "fault_file", dir.FaultPath(), "error", err)
		}
		if !sleep.For(ctx, time.Second) {
			return ctx.Err()
		}
	}
}

// serveAbsence answers waitForCloneToEnd of other nodes.
func (n *Node) serveAbsence(context.Context) error {
	n.cluster.Handle(peer.MethodCheckAbsent, func(ctx context.Context, from string, node []byte) ([]byte, error) {
		if len(node) > 0 {
			return nil, n.cluster.CheckAbsent(string(node))
		}
		return nil, n.checkAbsentEverywhere(ctx, from)
	})
	return nil
}

// checkAbsentEverywhere returns nil if no member is connected to a node. All must answer, because the node's other
// process and one member can be the majority of a partition.
func (n *Node) checkAbsentEverywhere(ctx context.Context, node string) error {
	if err := n.cluster.CheckAbsent(node); err != nil {
		return err
	}

	for member := range n.cluster.Peers() {
		if member == node {
			continue
		}
		if _, err := n.cluster.Call(ctx, member, peer.MethodCheckAbsent, []byte(node)); err != nil {
			return fmt.Errorf("ask %s: %w", member, err)
		}
	}
	return nil
}
