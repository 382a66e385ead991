package server

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/omnisales/edgerelay/relay"
)

var descProblem = desc("node_problem", "1 while this node has a problem of the kind. Doctor describes it.", "kind")

// problemKinds are reported as 0 while the node has no such problem.
var problemKinds = []relay.NodeProblemKind{
	relay.ProblemLowDisk, relay.ProblemClock, relay.ProblemSlowDisk, relay.ProblemSecretKey, relay.ProblemEgress,
	relay.ProblemDrained, relay.ProblemMismatch, relay.ProblemDamage, relay.ProblemConflict, relay.ProblemClone,
	relay.ProblemDetour, relay.ProblemRefused, relay.ProblemUnreadable, relay.ProblemUnchecked,
	relay.ProblemShortRetention, relay.ProblemOverLimit, relay.ProblemLink,
}

// collectProblems sends one value for each kind, even if the node has several problems of it.
func collectProblems(ch chan<- prometheus.Metric, problems []relay.NodeProblem) {
	present := map[relay.NodeProblemKind]bool{}
	for _, kind := range problemKinds {
		present[kind] = false
	}
	for _, p := range problems {
		present[p.Kind] = true
	}

	send := newSender(ch, prometheus.GaugeValue, descProblem)
	for kind, has := range present {
		send(oneIf(has), string(kind))
	}
}
