package reconcile

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestNodeThatIsBehindIsNeededOnlyIfNoOtherIsReady(t *testing.T) {
	ready := relay.NodeStatus{Reachable: true, Ready: true}
	behind := relay.NodeStatus{Reachable: true, Ready: true, Behind: []uint32{1}}
	withoutC := relay.NodeStatus{Reachable: true, Ready: true, Behind: []uint32{1}, UnreachablePeers: []string{"c"}}
	withoutBoth := relay.NodeStatus{Reachable: true, Ready: true, UnreachablePeers: []string{"b", "c"}}
	silent := relay.NodeStatus{}

	for name, test := range map[string]struct {
		nodes []relay.NodeStatus // a, b and c
		want  bool
	}{
		"all are behind":          {[]relay.NodeStatus{behind, behind, behind}, true},
		"one is ready":            {[]relay.NodeStatus{behind, behind, ready}, false},
		"one is behind, one down": {[]relay.NodeStatus{withoutC, withoutC, silent}, true},
		"one is slow to answer":   {[]relay.NodeStatus{withoutC, behind, silent}, false},
		"none answers":            {[]relay.NodeStatus{withoutBoth, silent, silent}, false},
	} {
		for i, id := range []string{"a", "b", "c"} {
			test.nodes[i].Node.ID = id
		}
		if got := noOtherIsReady(test.nodes, "a"); got != test.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
