package reconcile

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/clock"
)

// WatchProblems adds a source of problems of this node. Call it before Start. The source must return at once, and may
// be called concurrently.
func (s *Status) WatchProblems(source func() []relay.NodeProblem) {
	s.problemSources = append(s.problemSources, source)
}

// Problems returns what is wrong with this node.
func (s *Status) Problems() []relay.NodeProblem {
	all := slices.Concat(s.linkProbation.problems(), s.diskProbation.problems(), s.egressProbation.problems())
	if s.Disk.IsLow() {
		all = append(all, relay.NodeProblem{
			Kind:    relay.ProblemLowDisk,
			Message: "the disk is nearly full",
			Advice:  "enlarge the disk, or lower --retention or --retention-bytes",
			Unfit:   true,
		})
	}
	if s.Clock.State() == clock.Off {
		all = append(all, relay.NodeProblem{
			Kind:    relay.ProblemClock,
			Message: "the clock differs from the other nodes' clocks by more than a minute",
			Advice:  "set the clock by NTP",
			Unfit:   true,
		})
	}
	if self := s.Metadata.Members.Node(s.Self.ID); self != nil && self.Drained {
		all = append(all, relay.NodeProblem{
			Kind:    relay.ProblemDrained,
			Message: "an operator has drained the node",
			Advice:  "when the node should lead again, run: edgerelay cluster undrain " + s.Self.ID,
			Unfit:   true,
		})
	}

	for _, source := range s.problemSources {
		all = append(all, source()...)
	}
	return all
}
