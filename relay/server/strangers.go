package server

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
)

// Nodes of another cluster are refused. In two cases they also show that this node is in the wrong cluster: it has lost
// its disk and founded a second one, or its own was recovered by another node.

// ErrRestart is part of the error of Start or Stop if the node must be started again: it has joined a recovered
// cluster, or will replace damaged data.
var ErrRestart = errors.New("start this node again")

// formerPeersWait is how long a new node waits before it founds a cluster. It is a little longer than the longest time
// between two attempts of another node to connect.
const formerPeersWait = 2500 * time.Millisecond

// onStranger passes a node of another cluster to waitFormerPeer or watchStrangers. It keeps calling, so it may be
// dropped.
func (n *Node) onStranger(s cluster.Stranger) {
	if s.CallsMember || s.Origin.Cluster != "" {
		select {
		case n.strangers <- s:
		default:
		}
	}
}

// meantForCluster reports whether the flags are those of a node that other nodes connect to.
func (c *clusterFlags) meantForCluster() bool { return c.ClusterAddr != "" || c.ClusterCA != "" }

// waitFormerPeer returns the address of a node that calls this new one as a member of its cluster, or "".
func (n *Node) waitFormerPeer(ctx context.Context) string {
	if !n.live.Load().meantForCluster() {
		return ""
	}
	for timeout := time.After(formerPeersWait); ; {
		select {
		case s := <-n.strangers:
			if s.CallsMember {
				n.log.Warn("joining the cluster that has this node as a member. Add --join to its flags", "peer", s.Node)
				return s.Address
			}
		case <-timeout:
			return ""
		case <-ctx.Done():
			return ""
		}
	}
}

// watchStrangers ends the node when a node of another cluster shows that it is in the wrong one.
func (n *Node) watchStrangers(context.Context) error {
	n.runUntilStop(n.ctx, func(ctx context.Context) {
		for ctx.Err() == nil {
			select {
			case s := <-n.strangers:
				if err := n.checkStranger(ctx, s); err != nil {
					n.fail(err)
				}
			case <-ctx.Done():
			}
		}
	})
	return nil
}

// checkStranger returns the reason why the node must stop, if there is one.
func (n *Node) checkStranger(ctx context.Context, s cluster.Stranger) error {
	meta, own := n.replicas.Metadata, n.cluster.ClusterID()
	switch {
	case s.Cluster == own: // it called before this node had joined
		return nil
	case s.CallsMember && n.mayBeSecondCluster():
		return n.config.dir().MarkSecondCluster(s.Node, s.Address)
	case s.Origin.Cluster != own || meta.CheckLease() == nil: // with a lease, this cluster has its majority
		return nil
	}
	term, index, err := n.cluster.LastEntry(metadata.GroupID) // after a crash, the state may be far behind the log
	if err != nil {
		return err
	}
	if term > s.Origin.Term || term == s.Origin.Term && index > s.Origin.Index {
		return fmt.Errorf("this node has newer webhooks and keys than the cluster of node %s was recovered with, "+
			"so its events don't fit there. Recover this node instead: see edgerelay cluster recover --help", s.Node)
	}
	if joined, err := n.joined.bootstrapper.Rejoin(ctx, s); err != nil || !joined {
		return err
	}
	n.log.Warn("joining the recovered cluster with the partitions of this node", "peer", s.Node)
	return ErrRestart
}

// mayBeSecondCluster reports whether this node has founded its cluster alone, and must yield to one that has it as a
// member. A cluster with webhooks yields only if it is still waiting for other nodes, so that a forgotten node of an
// earlier cluster can't stop one that is in use.
func (n *Node) mayBeSecondCluster() bool {
	if len(n.joined.record.InitialVoters()) != 1 || n.replicas.Metadata.CheckLease() != nil {
		return false
	}
	return n.webhooks.IsEmpty() || n.live.Load().meantForCluster() && !n.config.dir().HasRecord()
}
