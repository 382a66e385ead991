package clustercmd

import (
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/sdk/client"
)

// problems adds the problems that a node reports about itself. Disk space and clocks have their own findings, which
// also work for older nodes, and are not reported twice.
func (f *findings) problems(n *client.Node) {
	hasClockFinding := slices.ContainsFunc(*f, func(one finding) bool { return one.Check == "clock of "+n.ID })

	for _, p := range n.Problems {
		kind := relay.NodeProblemKind(p.Kind)
		if kind == relay.ProblemLowDisk && n.DiskShort || kind == relay.ProblemClock && hasClockFinding {
			continue
		}

		// A detour loses nothing, and a tenant can cause it.
		status := "failed"
		switch kind {
		case relay.ProblemDrained, relay.ProblemDetour, relay.ProblemUnchecked, relay.ProblemShortRetention:
			status = "warning"
		}
		f.add(n.ID, status, "%s", problemText(p))
	}
}

// problemText returns the message and the advice of a problem in one line.
func problemText(p client.NodeProblem) string {
	text := strings.TrimSuffix(p.Message, ".")
	if makesUnfit(p) {
		text = "unfit to lead: " + text
	}

	if p.Advice == "" {
		return text
	}
	return text + "; " + p.Advice
}

// makesUnfit reports whether a problem keeps a node from leading although no operator has asked for that.
func makesUnfit(p client.NodeProblem) bool {
	return p.Unfit && relay.NodeProblemKind(p.Kind) != relay.ProblemDrained
}
