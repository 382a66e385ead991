package server

import (
	"os"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
)

// incidentTime is how long an incident that has ended by itself is reported.
const incidentTime = time.Hour

const reportedForAnHour = ". This is reported for an hour"

// incidentProblems returns what this node has found out about its own data directory and those of others.
func (n *Node) incidentProblems() (all []relay.NodeProblem) {
	for _, incident := range n.cluster.Incidents() {
		problem := relay.NodeProblem{Message: incident.Message}
		lasts := time.Since(incident.At) < incidentTime
		alone := len(n.cluster.Peers()) == 0

		switch incident.Kind {
		case cluster.IncidentLostWrites:
			problem.Kind = relay.ProblemDamage
			problem.Advice = "Check its disk. It gets the lost data from the other nodes by itself"
			if alone {
				problem.Advice = "Check its disk, and publish the last events before its start again"
			}
			problem.Advice += reportedForAnHour
		case cluster.IncidentDamagedTable:
			problem.Kind = relay.ProblemDamage
			problem.Advice = "If it has --join, it copies its data again when the others have a healthy majority. " +
				"If its disk has no room for a second copy, give it an empty one while the others are ready"
			if alone {
				problem.Advice = "Restore the newest backup as a new node, and publish there from now on. " +
					"Don't restart this node: it delivers until it needs the damaged part"
			}
			problem.Unfit = !alone
			lasts = true
		case cluster.IncidentClone:
			problem.Kind = relay.ProblemClone
			problem.Advice = "Either one may be the real node. Stop the one that should not run, " +
				"and keep both data directories until the node is ready at the right address" + reportedForAnHour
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
