package reconcile

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/placement"
)

// findBrokenLinks sets BrokenLinks of all nodes.
func findBrokenLinks(nodes []relay.NodeStatus) {
	for i := range nodes {
		for j := range nodes {
			if other := &nodes[j]; isCut(&nodes[i], other) && reachesMajority(nodes, other) {
				nodes[i].BrokenLinks = append(nodes[i].BrokenLinks, other.Node.ID)
			}
		}
	}
}

// linkProblem returns a problem if a node has broken links. It asks for the others' status only if a connection from or
// to one of them is missing.
func linkProblem(self string, peers map[string]cluster.Status, nodes statuses) *relay.NodeProblem {
	var ends []string
	for _, id := range slices.Sorted(maps.Keys(peers)) {
		works := peers[id].Connected && peers[id].Inbound
		if !works && slices.Contains(statusIn(nodes(), self).BrokenLinks, id) {
			ends = append(ends, id)
		}
	}
	if len(ends) == 0 {
		return nil
	}

	return &relay.NodeProblem{
		Kind:    relay.ProblemLink,
		Message: fmt.Sprintf("the link between %s and %s is broken", self, strings.Join(ends, ", ")),
		Advice:  "check the routes, firewalls and certificates between them in both directions, and --advertise-addr",
		Unfit:   true,
	}
}

// isCut reports whether one of two nodes says that it can't reach the other.
func isCut(a, b *relay.NodeStatus) bool {
	return slices.Contains(a.UnreachablePeers, b.Node.ID) || slices.Contains(b.UnreachablePeers, a.Node.ID)
}

// reachesMajority reports whether a node runs and may be connected to a majority. Any other node counts as down,
// because its last neighbour would otherwise have to lead everything.
func reachesMajority(nodes []relay.NodeStatus, node *relay.NodeStatus) bool {
	runs := func(n *relay.NodeStatus) bool { return placement.Reached(nodes, n.Node.ID) }

	// The asking node knows nothing about the link between two nodes that it can't reach, and assumes that it works.
	connected := 0
	for i := range nodes {
		if n := &nodes[i]; runs(n) && !isCut(n, node) {
			connected++
		}
	}
	return runs(node) && connected > len(nodes)/2
}

func isLink(p relay.NodeProblem) bool { return p.Kind == relay.ProblemLink }

func isBrokenLink(p relay.NodeProblem) bool { return isLink(p) && !p.Ended }
