package placement

import (
	"cmp"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// Lost is a partition that can't elect a leader, because a majority of its replicas is down or has lost its disks.
type Lost struct {
	Group   uint32
	Missing []string // nodes whose replicas are not available
	// Survivor is the node with the most advanced replica, or nil if no node has one. Log describes that replica.
	Survivor *relay.Node
	Log      relay.ReplicaLog
}

// Unclear returns a node because of which it is not known whether a partition is lost, or "". Such a node runs, but
// doesn't tell which replicas it has.
func Unclear(nodes []relay.NodeStatus) string {
	for _, n := range nodes {
		if n.Reachable && n.CatchingUp || !n.Reachable && Reached(nodes, n.Node.ID) {
			return n.Node.ID
		}
	}
	return ""
}

// Reached reports whether some node that answers has a connection to the given one.
func Reached(nodes []relay.NodeStatus, id string) bool {
	return slices.ContainsFunc(nodes, func(n relay.NodeStatus) bool {
		return n.Reachable && !n.CatchingUp && !slices.Contains(n.UnreachablePeers, id)
	})
}

// FindLost returns the partitions that have lost their majority. It returns none while a node is Unclear.
func FindLost(nodes []relay.NodeStatus, placed *relay.Placement) (all []Lost) {
	if placed == nil || Unclear(nodes) != "" {
		return nil
	}
	for i := range placed.Partitions {
		if lost, ok := findLost(nodes, &placed.Partitions[i]); ok {
			all = append(all, lost)
		}
	}
	return all
}

func findLost(nodes []relay.NodeStatus, p *relay.PartitionPlacement) (lost Lost, ok bool) {
	lost.Group = p.Group
	up, holds := map[string]bool{}, map[string]bool{} // by server; by node
	for i := range nodes {
		n := &nodes[i]
		if slices.ContainsFunc(n.Groups, func(g relay.GroupStatus) bool { return g.Group == p.Group && g.Led }) {
			return lost, false
		}
		up[n.Node.RaftServerID] = n.Reachable
		for _, log := range n.Leaderless {
			if log.Group != p.Group {
				continue
			}
			if log.Abstains {
				up[n.Node.RaftServerID] = false
			}
			holds[n.Node.ID] = true
			if cmp.Or(cmp.Compare(log.Term, lost.Log.Term), cmp.Compare(log.Index, lost.Log.Index)) > 0 {
				lost.Survivor, lost.Log = &n.Node, log
			}
		}
	}
	voters, started := lost.Log.Voters, len(lost.Log.Voters) > 0
	switch {
	case p.AwaitsSource():
		voters = nil
	case started:
	case p.Source != "" && len(p.Replicas) == 1: // its generation is about to begin
		voters = []string{p.Source}
	default: // the partition may be about to start
		voters = p.Voters
	}
	alive, wanted := 0, slices.Clone(p.Replicas)
	for _, server := range voters {
		node, _, _ := strings.Cut(server, "/")
		if up[server] && (holds[node] || !started) { // an old log may name voters that have released their replicas
			alive++
		}
		wanted = append(wanted, node)
	}
	slices.Sort(wanted)
	lost.Missing = slices.DeleteFunc(slices.Compact(wanted), func(node string) bool { return holds[node] })
	return lost, alive <= len(voters)/2
}
