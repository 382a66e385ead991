package reconcile

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/placement"
)

// placementOf returns sets such as "abc bca", with a word for each partition. The last set is open.
func placementOf(forNodes int, sets ...string) *relay.Placement {
	p := &relay.Placement{NodesAtPlacement: forNodes, PartitionSet: uint32(len(sets) - 1)}
	for set, partitions := range sets {
		for replicas := range strings.FieldsSeq(partitions) {
			p.Partitions = append(p.Partitions, relay.PartitionPlacement{
				Group:    uint32(len(p.Partitions) + 1),
				Replicas: strings.Split(replicas, ""),
				Epoch:    uint32(set),
			})
		}
	}
	return p
}

// nodesOf returns nodes such as "a b- c! d+": b leaves, c is down, and d still waits for its copies.
func nodesOf(text string, placed *relay.Placement) (nodes []relay.NodeStatus, candidates []placement.Node) {
	for word := range strings.FieldsSeq(text) {
		mark := word[1:]
		n := relay.NodeStatus{Node: relay.Node{ID: word[:1], Leaving: mark == "-"}, Ready: mark != "!"}
		for _, p := range placed.Partitions {
			if n.Ready && slices.Contains(p.Replicas, n.Node.ID) {
				n.Groups = append(n.Groups, relay.GroupStatus{Group: p.Group, Voter: mark != "+"})
			}
		}

		nodes = append(nodes, n)
		candidates = append(candidates, placement.Node{ID: n.Node.ID, Healthy: n.Ready, Leaving: n.Node.Leaving})
	}
	return nodes, candidates
}

func TestWhichChangesNeedANewSet(t *testing.T) {
	const three, four = "abc bca cab", "abc bcd cda dab"
	for _, c := range []struct {
		name, open, nodes      string
		forNodes, chosen, want int
	}{
		{"no change", three, "a b c", 3, 0, 0},
		{"a node is down", four, "a b c d!", 4, 0, 0},
		{"a node joins", three, "a b c d", 3, 0, 4},
		{"a node joins while another is down", three, "a b c! d", 3, 0, 4},
		{"a restored node is alone", "a a a", "a", 3, 0, 0},
		{"a node is leaving", four, "a b c d-", 4, 0, 0},
		{"a node has left", three + " abc", "a b c", 4, 0, 3},
		{"a machine is replaced", "abd bca cab", "a b c- d+", 3, 0, 3},
		{"a disk is replaced", three, "a b c+", 3, 0, 3},
		{"nodes join after a restore", "ab ac a", "a b c", 3, 0, 3},
		{"a second growth to a chosen number", three + " abc", "a b c d", 4, 4, 4},
		{"a chosen number after a removal", three + " abc", "a b c", 4, 4, 0},
		{"fewer partitions than nodes by choice", "abc", "a b c d", 4, 1, 0},
		{"a node joins beyond a chosen number", three, "a b c d", 3, 3, 4},
		{"two for each node from an older release", four + " " + four, "a b c d", 4, 0, 0},
		{"a choice from an older release", strings.Repeat(three+" ", 3), "a b c d", 3, 0, 9},
	} {
		placed := placementOf(c.forNodes, three, c.open)
		placed.ChosenPartitions = c.chosen
		nodes, candidates := nodesOf(c.nodes, placed)
		if _, got := needsSet(nodes, candidates, placed); got != c.want {
			t.Errorf("%s: a set of %d, want %d", c.name, got, c.want)
		}
	}
}

func TestOpenPartitionsGetTheirReplicasFirst(t *testing.T) {
	placed := placementOf(3, "a a", "a a")
	nodes, candidates := nodesOf("a b c", placed)
	for range 4 {
		placed.Partitions = nextPlacement(nodes, candidates, placed, false)
	}

	for i, want := range []int{1, 1, 3, 3} {
		if got := placed.Partitions[i].Replicas; len(got) != want {
			t.Errorf("partition %d is on %v, want %d replicas", i, got, want)
		}
	}
}

func TestNodesThatKeepJoiningDelayANewSetOnlyTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var delay setDelay
		var nodes []placement.Node
		for step, want := range []bool{false, false, false, true} {
			nodes = append(nodes, placement.Node{Healthy: true})
			if got := delay.hasPassed(nodes, 20*time.Second); got != want {
				t.Errorf("after %d s: %v", 15*step, got)
			}
			<-time.After(15 * time.Second)
		}
	})
}
