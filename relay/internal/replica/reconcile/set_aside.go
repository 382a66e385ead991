package reconcile

import (
	"cmp"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/clock"
)

// unfitness says how much harm a node does as a leader.
type unfitness int

const (
	fit        unfitness = iota
	recovering           // its problem has ended recently
	drained
	impaired // it works slowly, or only with the help of other nodes
	broken   // deliveries wait while it leads
	refusing // it is about to refuse events for lack of space, or has a wrong clock
)

// unfitnessOf returns the unfitness of a node by its worst problem.
func unfitnessOf(n *relay.NodeStatus) unfitness {
	if n.LowDisk || n.Clock == clock.Off.String() {
		return refusing
	}

	worst := fit
	for _, p := range n.Problems {
		switch {
		case !p.Unfit:
		case p.Ended:
			worst = max(worst, recovering)
		case p.Kind == relay.ProblemDrained:
			worst = max(worst, drained)
		case p.Kind == relay.ProblemSlowDisk, p.Kind == relay.ProblemEgress:
			worst = max(worst, impaired)
		default:
			worst = max(worst, broken)
		}
	}
	return worst
}

// setAside decides which nodes may not lead, and sets their SetAside. These are the most unfit nodes, up to a minority
// of the cluster. Refusing nodes count towards that limit but are not bound by it, because the last node with free
// space must be able to take over. Unfit nodes that are not ready don't count, because they take over nothing anyway.
func setAside(nodes []relay.NodeStatus) {
	var unfit []*relay.NodeStatus
	for i := range nodes {
		if unfitnessOf(&nodes[i]) != fit {
			unfit = append(unfit, &nodes[i])
		}
	}
	slices.SortFunc(unfit, func(a, b *relay.NodeStatus) int {
		return cmp.Or(cmp.Compare(unfitnessOf(b), unfitnessOf(a)), cmp.Compare(a.Node.ID, b.Node.ID))
	})

	room := (len(nodes) - 1) / 2
	for _, n := range unfit {
		n.SetAside = room > 0 || !n.Ready || unfitnessOf(n) == refusing
		if n.Ready {
			room--
		}

		for i, p := range n.Problems {
			if p.Unfit && !isLink(p) && !n.SetAside && len(nodes) > 1 {
				n.Problems[i].Message += "; the node may still lead, because only a minority of the nodes is set aside"
			}
		}
	}
}

// isAvoided reports whether a node gets no partitions from nodes that can keep them. That includes a broken or drained
// node that is not set aside, because it may stop at any time. It also includes both ends of a broken link, from before
// they report it until their probation is over, because one end that leads is enough to stop events.
func isAvoided(n *relay.NodeStatus) bool {
	hasBadLink := len(n.BrokenLinks) > 0 || slices.ContainsFunc(n.Problems, isLink)
	return n.SetAside || unfitnessOf(n) >= broken || slices.ContainsFunc(n.Problems, isDrain) || hasBadLink
}

func isDrain(p relay.NodeProblem) bool { return p.Kind == relay.ProblemDrained }

// statusIn returns the status of a node. An unknown node is not reachable.
func statusIn(nodes []relay.NodeStatus, id string) *relay.NodeStatus {
	for i := range nodes {
		if nodes[i].Node.ID == id {
			return &nodes[i]
		}
	}
	return &relay.NodeStatus{}
}

// firstUnfit returns the first problem that makes a node unfit.
func firstUnfit(problems []relay.NodeProblem) (_ relay.NodeProblem, found bool) {
	for _, p := range problems {
		if p.Unfit {
			return p, true
		}
	}
	return relay.NodeProblem{}, false
}
