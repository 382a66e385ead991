package cluster

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestZoneWithAMajorityIsNamed(t *testing.T) {
	// Nodes have the names 1, 2 and so on.
	for _, c := range []struct{ zones, voters, replicas, want string }{
		{"a,b,c", "123", "123", ""},
		{",,", "123", "123", ""},
		{",,a", "123", "123", ""},
		{"a,a,a", "123", "123", ""},
		{"a,b,c", "1", "1", ""},
		{"a,b,c,a,a", "123", "234", ""},
		{"a,b,c,a,b", "12345", "12345", ""},
		{"a,b,a", "123", "123", "zone a (1, 3) holds a majority in the metadata group"},
		{"a,b,b,c", "123", "124", "zone b (2, 3) holds a majority in the metadata group"},
		{"a,b,c,a", "123", "124", "zone a (1, 4) holds a majority in 1 of 1 partitions"},
	} {
		var nodes []relay.NodeStatus
		for i, zone := range strings.Split(c.zones, ",") {
			id := strconv.Itoa(i + 1)
			nodes = append(nodes, relay.NodeStatus{
				Node:      relay.Node{ID: id, Zone: zone},
				Reachable: true,
				Groups:    []relay.GroupStatus{{Voter: strings.Contains(c.voters, id)}},
			})
		}
		placed := &relay.Placement{Partitions: []relay.PartitionPlacement{{Replicas: strings.Split(c.replicas, "")}}}

		got := ""
		for _, w := range warnings(nodes, placed) {
			fact, _, _ := strings.Cut(w.Message, ", so")
			got += fact
		}
		if got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestNodeListsTheCopiesThatItReceives(t *testing.T) {
	groups := []relay.GroupStatus{{Group: 1}, {Group: 2, SnapshotPercent: new(42)}}
	got := newNodeJSON(&relay.NodeStatus{Reachable: true, Groups: groups}).Copies
	if !slices.Equal(got, []copyJSON{{Partition: 2, Percent: 42}}) {
		t.Errorf("the copies are %v", got)
	}
}
