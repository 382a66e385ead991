package reconcile

import "github.com/omnisales/edgerelay/relay"

// WatchProblems adds a source of problems of this node. Call it before Start. The source must return at once, and may
// be called concurrently.
func (s *Status) WatchProblems(source func() []relay.NodeProblem) {
	s.problemSources = append(s.problemSources, source)
}

// Problems returns what is wrong with this node.
func (s *Status) Problems() []relay.NodeProblem {
	var all []relay.NodeProblem
	for _, source := range s.problemSources {
		all = append(all, source()...)
	}
	return all
}
