package reconcile

import "time"

// MissingReplicas returns how many replicas are missing in the open and the closed partitions that this node leads. A
// replica counts once it votes, which is after its copy is complete, and only while it answers.
func (s *Status) MissingReplicas() (open, closed int) {
	// With --join, the only node is the start or the rest of a larger cluster, as after a restore.
	meantToBeAlone := s.WithoutJoin && len(s.Metadata.OtherNodes()) == 0
	if meantToBeAlone {
		return 0, 0
	}

	for _, p := range s.Partitions.Started() {
		if !p.Leads() {
			continue
		}

		missing := s.Metadata.Members.Placement().WantedReplicas()
		for _, m := range p.Raft().Members() {
			if missing > 0 && m.Voter && time.Since(m.LastContact) < aliveWithin {
				missing--
			}
		}

		if p.IsClosed() {
			closed += missing
		} else {
			open += missing
		}
	}
	return open, closed
}
