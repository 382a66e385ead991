package diagnosis

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
)

// settings compares the settings that must be the same on all nodes. A node that doesn't report a setting is left out,
// because it is down or runs another version.
func (f *findings) settings(nodes []relay.NodeStatus) {
	byFlag := map[string]nodesByValue{}
	for _, n := range nodes {
		for flag, value := range n.Settings {
			if byFlag[flag] == nil {
				byFlag[flag] = nodesByValue{}
			}
			byFlag[flag][value] = append(byFlag[flag][value], n.Node.ID)
		}
	}

	for _, flag := range slices.Sorted(maps.Keys(byFlag)) {
		if len(byFlag[flag]) == 1 {
			continue
		}

		effect := "Until then, the result depends on the node that does the work"
		if flag == "retention" || flag == "retention-bytes" {
			effect = "Until then, the largest one counts"
		}
		f.add("settings", concern.SeverityNotice, fmt.Sprintf("--%s differs between the nodes: %s", flag, byFlag[flag]),
			"Give all nodes the same value. "+effect)
	}
}

func (f *findings) versions(nodes []relay.NodeStatus) {
	versions := map[string]bool{}
	for _, n := range nodes {
		if n.Reachable {
			versions[n.Node.Version] = true
		}
	}

	if len(versions) > 1 {
		f.add("versions", concern.SeverityNotice,
			fmt.Sprintf("the nodes run %d different versions", len(versions)), "finish the upgrade")
	}
}

// nodesByValue has the nodes that use each value of a setting.
type nodesByValue map[string][]string

// String returns a text such as "1h on node-3; 7d on node-1, node-2".
func (n nodesByValue) String() string {
	var parts []string
	for _, value := range slices.Sorted(maps.Keys(n)) {
		parts = append(parts, value+" on "+strings.Join(n[value], ", "))
	}
	return strings.Join(parts, "; ")
}
