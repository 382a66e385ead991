package diagnosis

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
)

// placement checks where the replicas and the leaders are.
func (f *findings) placement(nodes []relay.NodeStatus, placed *relay.Placement) {
	if placed == nil {
		return
	}

	f.leaderZones(nodes, placed.LeaderZones)
	f.zones(nodes, placed)
	if len(nodes) == 1 && placed.ExpectsOtherNodes(nodes[0].WithoutJoin) {
		f.add("replicas", concern.SeverityNotice, "the cluster has only one node, so each event is on one disk",
			"add the other nodes. If this one should stay alone, start it without --join and run: "+
				"edgerelay cluster partitions 1")
	}
}

func (f *findings) leaderZones(nodes []relay.NodeStatus, zones []string) {
	isHome := func(n relay.NodeStatus) bool { return slices.Contains(zones, n.Node.Zone) }
	if len(zones) > 0 && !slices.ContainsFunc(nodes, isHome) {
		f.add("zone", concern.SeverityNotice, "no node is in the leader zones "+strings.Join(zones, ", "),
			"name other zones with edgerelay cluster leader-zones, or run it with --any")
	}
}

// zones names each zone whose loss would leave a raft group without a majority.
func (f *findings) zones(nodes []relay.NodeStatus, placed *relay.Placement) {
	zones := map[string][]string{}
	for _, n := range nodes {
		if n.Node.Leaving { // replicas and votes are about to move, so a warning would be stale
			return
		}
		zones[n.Node.Zone] = append(zones[n.Node.Zone], n.Node.ID)
	}

	// A cluster in one zone is not meant to survive its loss. The Helm chart sets --zone there too.
	if len(zones) == 1 {
		return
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
		f.add("zone", concern.SeverityNotice, message, advice)
	}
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
		if n.VotesIn(0) {
			voters = append(voters, n.Node.ID)
		}
	}
	return voters
}
