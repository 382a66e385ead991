package server

import (
	"os"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
)

// incidentTime is how long an incident that has ended by itself is reported.
const incidentTime = time.Hour

// incidentProblems returns what this node has found out about its own data directory and those of others.
func (n *Node) incidentProblems() (all []relay.NodeProblem) {
	for _, incident := range n.cluster.Incidents() {
		problem := relay.NodeProblem{Message: incident.Message}
		lasts := time.Since(incident.At) < incidentTime

		switch incident.Kind {
		case cluster.IncidentLostWrites:
			problem.Kind = relay.ProblemDamage
			problem.Advice = "A member gets them from the other nodes, and votes again when it has them. " +
				"On a single node, publish the last events before this start again. Check the disk"
		case cluster.IncidentDamagedTable:
			problem.Kind = relay.ProblemDamage
			problem.Advice = "A member copies its data again when the others have a healthy majority. " +
				"Let a single node finish its deliveries, and restore the newest backup into a new directory"
			problem.Unfit = true
			lasts = true
		case cluster.IncidentClone:
			problem.Kind = relay.ProblemClone
			problem.Advice = "Delete the data directory of the copy"
		case cluster.IncidentConflict:
			problem.Kind = relay.ProblemConflict
			problem.Advice = conflictAdvice

			other, isMember := n.cluster.Peers()[incident.Node]
			lasts = isMember && !other.Connected
		}

		if lasts {
			problem.Advice += ". " + seeDamagedData
			all = append(all, problem)
		}
	}
	return all
}

// asideProblems returns a source that reports damaged data until an operator has deleted it.
func (n *Node) asideProblems() func() []relay.NodeProblem {
	paths := n.config.dir().ListAside()

	return func() (all []relay.NodeProblem) {
		for _, path := range paths {
			if _, err := os.Stat(path); err != nil {
				continue
			}
			all = append(all, relay.NodeProblem{
				Kind:    relay.ProblemDamage,
				Message: "its data was damaged, and is replaced by a copy from the other nodes",
				Advice:  "Check its disk. When no partition is moving any more, delete " + path,
			})
		}
		return all
	}
}
