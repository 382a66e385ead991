package cluster

import (
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestOnlyRunningNodesWithoutAVoteReceiveAPartition(t *testing.T) {
	const group = 1
	running := func(id string, groups ...relay.GroupStatus) relay.NodeStatus {
		return relay.NodeStatus{Node: relay.Node{ID: id}, Reachable: true, Groups: groups}
	}
	nodes := []relay.NodeStatus{
		running("stays", relay.GroupStatus{Group: group, Voter: true}),
		running("leaves", relay.GroupStatus{Group: group}),
		running("copies", relay.GroupStatus{Group: 0, Voter: true}, relay.GroupStatus{Group: group}),
		running("has not begun"),
		{Node: relay.Node{ID: "is down"}},
	}

	got := receivingNodes(nodes, group, []string{"stays", "copies", "has not begun", "is down"})
	if want := []string{"copies", "has not begun"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
