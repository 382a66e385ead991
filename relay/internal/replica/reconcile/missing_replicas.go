package reconcile

import "time"

// MissingReplicas returns how many replicas are missing in the open and the closed partitions that this node leads. A
// replica counts once it votes, which is after its copy is complete, and only while it answers and keeps up.
func (s *Status) MissingReplicas() (open, closed int) {
	placed := s.Metadata.Members.Placement()
	alone := len(s.Metadata.OtherNodes()) == 0
	if placed == nil || alone && !placed.ExpectsOtherNodes(s.WithoutJoin) {
		return 0, 0
	}

	for _, p := range s.Partitions.Started() {
		if !p.Leads() {
			continue
		}

		missing := placed.WantedReplicas()
		for _, m := range p.Raft().Members() {
			if missing > 0 && m.Voter && time.Since(m.LastContact) < aliveWithin && p.KeepsUp(m) {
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
