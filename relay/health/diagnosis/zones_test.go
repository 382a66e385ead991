package diagnosis

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestZoneThatAMajorityNeedsIsNamed(t *testing.T) {
	// Nodes have the names 1, 2 and so on.
	for _, c := range []struct{ zones, voters, replicas, want string }{
		{"a,b,c", "123", "123", ""},
		{",,", "123", "123", ""},
		{",,a", "123", "123", ""},
		{"a,a,a", "123", "123", ""},
		{"a,b,c", "1", "1", ""},
		{"a,b,c,a,a", "123", "234", ""},
		{"a,b,c,a,b", "12345", "12345", ""},
		{"a,b,c,a", "123", "123", ""},
		{"a,b,a", "123", "123", "^zone a .1, 3.*metadata.*add a node in a third zone"},
		{"a,b,b,c", "123", "124", "^zone b .2, 3.*metadata.*cluster remove 3"},
		{"a,b,c,a,a", "12345", "12345", "^zone a .*metadata.*add a node in another zone"},
		{"a,b,c,a,a,b,a", "12345", "12345", "^zone a .*metadata.*cluster remove 5"},
		{"a,b,c,a", "123", "124", "^zone a .*1 of 1 partitions.*wait until"},
		{"a,b,c,d", "1234", "123", ""},
		{"a,b,c,a", "1234", "123", ""},
		{"a,b,a,b", "1234", "123", "^zone a .*third zone.*zone b .*third zone$"},
		{"a,b,c,a", "123", "1234", "^zone a .*1 of 1 partitions.*add a node in another zone$"},
		{"a,b,c,a", "1234", "1234", "^zone a .1, 4. holds half.*add a node in another zone$"},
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
		if len(c.replicas) > 3 {
			placed.Replicas = 5
		}

		var found, stale findings
		found.placement(nodes, placed)
		got := ""
		for _, w := range found {
			got += w.Message + "; " + w.Remedy
		}
		if !regexp.MustCompile(cmp.Or(c.want, "^$")).MatchString(got) {
			t.Errorf("%+v: got %q", c, got)
		}

		nodes[0].Node.Leaving = true
		if stale.placement(nodes, placed); len(stale) > 0 {
			t.Errorf("%+v: during a removal: %v", c, stale)
		}
	}
}
