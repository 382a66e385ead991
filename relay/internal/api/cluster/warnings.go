package cluster

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/sdk/client"
)

func notice(check, message, remedy string) client.ClusterFinding {
	return client.ClusterFinding{Check: check, Severity: string(concern.SeverityNotice), Message: message, Remedy: remedy}
}

// warnings returns the findings that package diagnosis can't make, because the response lacks their facts.
func warnings(nodes []relay.NodeStatus, placed *relay.Placement) []client.ClusterFinding {
	if placed == nil {
		return nil
	}

	if len(nodes) == 1 && placed.ExpectsOtherNodes(nodes[0].WithoutJoin) {
		message := "the cluster has only one node, so each event is on one disk"
		advice := "add the other nodes. If this one should stay alone, start it without --join and run: " +
			"edgerelay cluster partitions 1"
		return []client.ClusterFinding{notice("replicas", message, advice)}
	}
	return append(zoneWarnings(nodes, placed), refusalWarnings(nodes)...)
}

// refusalWarnings returns a warning for each receiver that refuses a node.
func refusalWarnings(nodes []relay.NodeStatus) (all []client.ClusterFinding) {
	for _, n := range nodes {
		for _, p := range n.RefusedBy {
			w := notice(string(p.Kind), p.Message, p.Advice)
			w.Node = n.Node.ID
			if !n.Node.Drained {
				w.Remedy += ". Until then, run: edgerelay cluster drain " + n.Node.ID
			}
			all = append(all, w)
		}
	}
	return all
}

// zoneWarnings returns a warning for each zone whose loss would leave a raft group without a majority.
func zoneWarnings(nodes []relay.NodeStatus, placed *relay.Placement) (all []client.ClusterFinding) {
	zones := map[string][]string{}
	for _, n := range nodes {
		if n.Node.Leaving { // replicas and votes are about to move, so a warning would be stale
			return nil
		}
		zones[n.Node.Zone] = append(zones[n.Node.Zone], n.Node.ID)
	}

	// A cluster in one zone is not meant to survive its loss. The Helm chart sets --zone there too.
	if len(zones) == 1 {
		return nil
	}
	delete(zones, "")

	voters := metadataVoters(nodes)
	votingZones := 0
	for _, zone := range zones {
		votingZones += min(1, len(inZone(voters, zone)))
	}
	// Within seconds, the leader reduces such voters to one in each of three zones (placement.ChooseVoters).
	repairsItself := votingZones >= 3 && placed.WantedReplicas() < 5

	for _, name := range slices.Sorted(maps.Keys(zones)) {
		zone := zones[name]
		partitions := 0
		for _, p := range placed.Partitions {
			if dependsOn(p.Replicas, zone) {
				partitions++
			}
		}

		var risk, advice string
		switch {
		case dependsOn(voters, zone) && !repairsItself:
			risk = "a majority"
			if 2*len(inZone(voters, zone)) == len(voters) {
				risk = "half of the votes"
			}
			risk += " in the metadata group, so its loss stops the cluster"
			advice = voterAdvice(voters, zone, len(nodes), placed.WantedReplicas())
		case partitions > 0:
			risk = fmt.Sprintf("at least half of the replicas of %d of %d partitions, so its loss stops them",
				partitions, len(placed.Partitions))
			advice = replicaAdvice(len(nodes)-len(zone), placed.WantedReplicas())
		default:
			continue
		}
		if len(zones) < 3 {
			advice = "add a node in a third zone"
		}

		message := fmt.Sprintf("zone %s (%s) holds %s", name, strings.Join(zone, ", "), risk)
		all = append(all, notice("zone", message, advice))
	}
	return all
}

// voterAdvice returns the next step that takes a vote from a zone. The successor of a removed voter is
// from the zone with the fewest votes.
func voterAdvice(voters, zone []string, nodes, replicas int) string {
	local := inZone(voters, zone)
	allOthersVote := nodes-len(zone) == len(voters)-len(local)
	if allOthersVote || nodes <= replicas {
		return "add a node in another zone"
	}

	return "move a vote to another zone: run edgerelay cluster remove " + local[len(local)-1] +
		", then let that node join again with an empty data directory"
}

// replicaAdvice returns the next step that takes replicas from a zone.
func replicaAdvice(nodesElsewhere, replicas int) string {
	if nodesElsewhere <= replicas/2 {
		return "add a node in another zone"
	}
	return "wait until replicas have moved to the other zones, whose nodes must be ready and have disk space"
}

// dependsOn reports whether a group has no majority without a zone. A group of one or two lacks replicas, which no
// choice of zones would help.
func dependsOn(members, zone []string) bool {
	return len(members) >= relay.DefaultReplicas && 2*len(inZone(members, zone)) >= len(members)
}

func inZone(members, zone []string) []string {
	return slices.DeleteFunc(slices.Clone(members), func(id string) bool { return !slices.Contains(zone, id) })
}

// metadataVoters returns the nodes that vote in the metadata group. It returns nil if a node has not answered.
func metadataVoters(nodes []relay.NodeStatus) (voters []string) {
	for _, n := range nodes {
		if !n.Reachable {
			return nil
		}
		if slices.ContainsFunc(n.Groups, func(g relay.GroupStatus) bool { return g.Group == 0 && g.Voter }) {
			voters = append(voters, n.Node.ID)
		}
	}
	return voters
}
