package cluster

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// warningJSON is a risk in the layout of the cluster. Unlike a relay.NodeProblem, it belongs to no single node.
type warningJSON struct {
	Kind    string `json:"kind"`
	Message string `json:"message"`
	Advice  string `json:"advice"`
}

// warnings returns the risks in the layout of the cluster.
func warnings(nodes []relay.NodeStatus, placed *relay.Placement) []warningJSON {
	if placed == nil {
		return nil
	}

	if len(nodes) == 1 && !nodes[0].WithoutJoin {
		return []warningJSON{{
			Kind:    "replicas",
			Message: "the cluster has only one node, so each event is on one disk",
			Advice:  "add the other nodes, or start this one without --join if it should stay alone",
		}}
	}
	return zoneWarnings(nodes, placed)
}

// zoneWarnings returns a warning for each zone that holds the majority of a raft group.
func zoneWarnings(nodes []relay.NodeStatus, placed *relay.Placement) (all []warningJSON) {
	zones := map[string][]string{}
	for _, n := range nodes {
		zones[n.Node.Zone] = append(zones[n.Node.Zone], n.Node.ID)
	}

	// A cluster in one zone is not meant to survive its loss. The Helm chart sets --zone there too.
	if len(zones) == 1 {
		return nil
	}
	delete(zones, "")

	for _, zone := range slices.Sorted(maps.Keys(zones)) {
		partitions := 0
		for _, p := range placed.Partitions {
			if holdsMajority(zones[zone], p.Replicas) {
				partitions++
			}
		}

		var groups string
		switch {
		case holdsMajority(zones[zone], metadataVoters(nodes)):
			groups = "the metadata group, so its loss stops the cluster"
		case partitions > 0:
			groups = fmt.Sprintf("%d of %d partitions, so its loss stops them", partitions, len(placed.Partitions))
		default:
			continue
		}

		all = append(all, warningJSON{
			Kind:    "zone",
			Message: fmt.Sprintf("zone %s (%s) holds a majority in %s", zone, strings.Join(zones[zone], ", "), groups),
			Advice:  "spread the nodes over three zones: add a node in another zone, then remove one of zone " + zone,
		})
	}
	return all
}

// holdsMajority reports whether most members of a group are in a zone. A group of one or two lacks replicas, which
// no choice of zones would help.
func holdsMajority(zone, members []string) bool {
	inZone := 0
	for _, id := range members {
		if slices.Contains(zone, id) {
			inZone++
		}
	}
	return len(members) >= relay.DefaultReplicas && inZone > len(members)/2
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
