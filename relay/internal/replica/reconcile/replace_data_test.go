package reconcile

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestNodeKeepsDataThatAMovingPartitionMayNeed(t *testing.T) {
	placed := &relay.Placement{
		Version:    2,
		Partitions: []relay.PartitionPlacement{{Group: 1, Replicas: []string{"b", "c", "d"}}},
	}

	for _, c := range []struct {
		name         string
		version      uint64
		running, led bool
		allowed      bool
	}{
		{name: "the move has ended", version: 2, running: true, led: true, allowed: true},
		{name: "the node may still vote", version: 1, running: true, led: true},
		{name: "the others have no leader without it"},
		{name: "the others have a leader without it", version: 1, led: true, allowed: true},
	} {
		groups := []relay.GroupStatus{{Group: 1, Voter: true, Led: c.led, PlacementVersion: c.version}}
		nodes := []relay.NodeStatus{{Node: relay.Node{ID: "a"}, Reachable: c.running}, {Groups: groups}, {Groups: groups}}

		if err := checkPartitionsWithout("a", nodes, nodes[1:], placed); (err == nil) != c.allowed {
			t.Errorf("%s: the check says %v", c.name, err)
		}
	}
}
