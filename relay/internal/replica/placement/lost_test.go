package placement

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

func TestFindLostCountsTheVotersThatHaveAReplica(t *testing.T) {
	log := func(term, index uint64, voters string) []relay.ReplicaLog {
		return []relay.ReplicaLog{{Group: 1, Term: term, Index: index, Voters: strings.Fields(voters)}}
	}
	for name, c := range map[string]struct {
		logs     map[string][]relay.ReplicaLog // of the nodes a to e, which are all up
		place    relay.PartitionPlacement
		survivor string // "-": the partition is not lost
	}{
		"an election": {logs: map[string][]relay.ReplicaLog{"a": log(2, 9, "a/1 b/1 c/1"), "b": log(2, 8, "a/1 b/1 c/1")}, survivor: "-"},
		"the higher term wins": {logs: map[string][]relay.ReplicaLog{
			"a": log(2, 9, "a/1 b/1 c/0 d/0 e/0"), "b": log(3, 8, "a/1 b/1 c/0 d/0 e/0"),
		}, survivor: "b"},
		"a voter has lost writes": {logs: map[string][]relay.ReplicaLog{
			"a": log(2, 9, "a/1 b/1 f/1"), "b": {{Group: 1, Term: 2, Index: 5, Abstains: true}},
		}, survivor: "a"},
		"a voter has released its replica":      {logs: map[string][]relay.ReplicaLog{"a": log(2, 9, "a/1 b/0 c/1")}, survivor: "a"},
		"a new partition starts":                {place: relay.PartitionPlacement{Voters: []string{"a/1", "b/1", "c/1"}}, survivor: "-"},
		"a generation begins":                   {place: relay.PartitionPlacement{Generation: 1, Source: "a/1", Replicas: []string{"a"}}, survivor: "-"},
		"nothing is left long after one repair": {place: relay.PartitionPlacement{Generation: 1, Source: "a/1", Replicas: []string{"b", "c", "d"}}},
	} {
		var nodes []relay.NodeStatus
		for _, id := range strings.Fields("a b c d e") {
			node := relay.Node{ID: id, RaftServerID: id + "/1", CommandFormat: state.Format}
			nodes = append(nodes, relay.NodeStatus{Node: node, Reachable: true, Leaderless: c.logs[id]})
		}
		c.place.Group = 1
		got := "-"
		for _, l := range FindLost(nodes, &relay.Placement{Partitions: []relay.PartitionPlacement{c.place}}) {
			if got = ""; l.Survivor != nil {
				got = l.Survivor.ID
			}
		}
		if got != c.survivor {
			t.Errorf("%s: the survivor is %q, want %q", name, got, c.survivor)
		}
	}
}
