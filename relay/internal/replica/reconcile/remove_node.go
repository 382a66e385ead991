package reconcile

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/bootstrap"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/replica/placement"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// Removing a node takes several steps, and any metadata leader can continue them. RemoveNode marks the node as leaving.
// Its partitions move to other nodes, then it leaves the metadata group. Its row is deleted when it can no longer hold
// a metadata lease.

// ErrNodeRemoved stops a node that was removed from the cluster.
var ErrNodeRemoved = errors.New("this node was removed from the cluster: to take it in again, start it on an empty data directory")

// AddNode adds a node, or replaces the lost disk of a known node.
func (c *Cluster) AddNode(ctx context.Context, m bootstrap.Member) error {
	if !relay.ValidNodeID(m.Node.ID) || m.Node.Address == "" {
		return relay.Invalid("node", "must have a valid name and an address")
	}

	if known := c.Metadata.Members.Node(m.Node.ID); known != nil && known.RaftServerID != m.RaftServerID {
		if p := c.Node.Peers()[m.Node.ID]; m.Node.ID == c.Self.ID || p.Connected && p.Server != m.RaftServerID {
			ask, cancel := context.WithTimeout(ctx, statusTimeout)
			defer cancel()
			if c.askStatus(ask, m.Node.ID) == nil { // the node that joins tries again
				return relay.TryAgain(1, "the connection to the previous "+m.Node.ID+" has not timed out yet")
			}
			return relay.Conflict("another node with the name " + m.Node.ID + " is running; " +
				"start this one with an empty data directory and a --node-id of its own")
		}
	}
	n := m.Node
	n.RaftServerID, n.Leaving = m.RaftServerID, false
	_, err := c.Metadata.Propose(ctx, &metastate.PutNode{Node: &n})
	return err
}

// Members returns the current nodes, for a node that joins.
func (c *Cluster) Members() (all []bootstrap.Member) {
	for _, n := range c.Metadata.Members.All() {
		all = append(all, bootstrap.Member{Node: *n, RaftServerID: n.RaftServerID})
	}
	return all
}

// RemoveNode marks a node as leaving, and returns before its replicas have moved. The node is listed until that is
// done. Without force, it is refused if fewer nodes would be available than each event needs.
func (c *Cluster) RemoveNode(ctx context.Context, id string, force bool) error {
	nodes, placed := c.ClusterStatus(ctx)
	leaving, err := c.findNode(id)
	switch {
	case err != nil:
		return err
	case leaving.Leaving:
		return nil
	case placed == nil:
		return peer.ErrNoLeader
	}
	up := map[string]bool{}
	rest, ready := 0, 0
	for _, n := range c.placementNodes(nodes) {
		if up[n.ID] = n.Healthy; n.ID != id && !n.Leaving {
			rest++
			if n.Healthy {
				ready++
			}
		}
	}
	for _, l := range placement.FindLost(nodes, placed) {
		if slices.Contains(placeOf(placed, l.Group).Replicas, id) {
			return relay.Conflict(fmt.Sprintf(lostMajority, l.Group))
		}
	}
	if why := refuseRemoval(placed, id, up, rest, ready, force); why != "" {
		return relay.Conflict(why)
	}
	leaving.Leaving = true
	_, err = c.Metadata.Propose(ctx, &metastate.PutNode{Node: leaving})
	return err
}

// findNode returns a node's row, or a founder that has not registered yet as the cluster record has it.
func (c *Cluster) findNode(id string) (*relay.Node, error) {
	if n := c.Metadata.Members.Node(id); n != nil {
		c := *n
		return &c, nil
	}
	if !c.Metadata.IsMember(id) {
		return nil, relay.NotFound("no such node; GET /api/cluster lists them")
	}
	return &relay.Node{ID: id, Address: c.Founders[id]}, nil
}

const lostMajority = "partition %d has lost its majority; bring its other nodes back first, " +
	"or run edgerelay cluster repair if their disks are lost"

// refuseRemoval returns the reason why a node must not be removed, or "".
func refuseRemoval(placed *relay.Placement, id string, up map[string]bool, rest, ready int, force bool) string {
	if rest == 0 {
		return "this is the last node of the cluster, so it can't be removed"
	}
	for _, p := range placed.Partitions {
		alive := 0
		for _, n := range p.Replicas {
			if up[n] {
				alive++
			}
		}
		if alive <= len(p.Replicas)/2 && slices.Contains(p.Replicas, id) {
			return fmt.Sprintf(lostMajority, p.Group)
		}
	}
	switch replicas := placed.WantedReplicas(); {
	case force:
		return ""
	case rest < replicas && rest >= relay.DefaultReplicas:
		return fmt.Sprintf("only %d nodes would remain, but each event needs %d replicas; "+
			"add a node first, or run edgerelay cluster replicas 3", rest, replicas)
	case rest < replicas:
		return fmt.Sprintf("only %d nodes would remain, but each event needs %d replicas; "+
			"add a node first, or remove this one with force", rest, replicas)
	case ready < replicas:
		return fmt.Sprintf("only %d of the other nodes are ready, but each event needs %d replicas; "+
			"wait for them, or remove this node with force", ready, replicas)
	}
	return ""
}

// notifyRemoved tells a node that it was removed.
func (r *Reconciler) notifyRemoved(ctx context.Context, server string) {
	for _, n := range r.Metadata.Members.All() {
		if n.Leaving && n.RaftServerID == server {
			_, _ = r.Metadata.Peers.Call(ctx, n.ID, peer.MethodRemoved, nil) // it may be down
		}
	}
}

func (c *Cluster) serveRemoved(context.Context, string, []byte) ([]byte, error) {
	if self := c.Metadata.Members.Node(c.Self.ID); self != nil && self.Leaving && self.RaftServerID == c.Self.RaftServerID {
		c.Fatal(ErrNodeRemoved)
	}
	return nil, nil
}

// deleteDeparted deletes the rows of nodes that have left and can no longer hold a metadata lease.
func (r *Reconciler) deleteDeparted(ctx context.Context, nodes []relay.NodeStatus) error {
	members := metadata.NodesOf(r.Metadata.Raft())
	for _, n := range nodes {
		now := r.Metadata.Members.Node(n.Node.ID) // the node may have joined again with another disk
		if now == nil || !now.Leaving || slices.Contains(members, n.Node.ID) {
			delete(r.departedAt, n.Node.ID)
			continue
		}
		since, seen := r.departedAt[n.Node.ID]
		switch {
		case !seen:
			r.departedAt[n.Node.ID] = time.Now()
		case time.Since(since) > metadata.LeaseDuration:
			delete(r.departedAt, n.Node.ID)
			if _, err := r.Metadata.Propose(ctx, &metastate.DeleteNode{ID: n.Node.ID}); err != nil {
				return err
			}
			r.Logger.Info("node left the cluster", "node", n.Node.ID)
		}
	}
	return nil
}

// replaceDead removes a node that has been unreachable for too long, if others can take over its replicas.
func (r *Reconciler) replaceDead(ctx context.Context, nodes []relay.NodeStatus) error {
	for _, n := range nodes {
		if n.Reachable || n.Node.Leaving {
			delete(r.unreachableSince, n.Node.ID)
			continue
		}
		since, seen := r.unreachableSince[n.Node.ID]
		if !seen {
			r.unreachableSince[n.Node.ID] = time.Now()
			continue
		}
		if after := r.ReplaceDeadAfter; after > 0 && time.Since(since) > after {
			if err := r.RemoveNode(ctx, n.Node.ID, false); err != nil {
				r.Logger.Debug("cannot remove a dead node yet", "node", n.Node.ID, "error", err)
				continue // other nodes may join, or this one may come back
			}
			r.Logger.Warn("removing a dead node: other nodes take over its replicas", "node", n.Node.ID, "silent_for", time.Since(since).Round(time.Second))
			return nil
		}
	}
	return nil
}
