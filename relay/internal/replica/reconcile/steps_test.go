package reconcile

import (
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
)

func TestNextMemberStep(t *testing.T) {
	now := time.Unix(100, 0)
	voter := func(server string, match uint64) cluster.Member {
		return cluster.Member{Node: server, Server: server, Voter: true, Match: match, LastContact: now}
	}
	nonvoter := func(server string, match uint64) cluster.Member {
		m := voter(server, match)
		m.Voter = false
		return m
	}
	dead := func(m cluster.Member) cluster.Member {
		m.LastContact = now.Add(-time.Minute)
		return m
	}
	abc := []cluster.Member{voter("a", 9), voter("b", 9), voter("c", 9)}
	for _, c := range []struct {
		what           string
		members        []cluster.Member
		voters, others []string
		want           step
	}{
		{"the members match", abc, []string{"a", "b", "c"}, nil, step{}},
		{"a dead voter stays", []cluster.Member{voter("a", 9), voter("b", 9), dead(voter("c", 9))}, []string{"a", "b", "c"}, nil, step{}},
		{"a new server is added", abc, []string{"a", "b", "d"}, nil, step{stepAdd, "d"}},
		{"the new server is catching up", append(slices.Clone(abc), nonvoter("d", 8)), []string{"a", "b", "d"}, nil, step{do: stepWait}},
		{"the new server has caught up", append(slices.Clone(abc), nonvoter("d", 9)), []string{"a", "b", "d"}, nil, step{stepVote, "d"}},
		{"the new server is dead", append(slices.Clone(abc), dead(nonvoter("d", 9))), []string{"a", "b", "d"}, nil, step{do: stepWait}},
		{"the new server votes", append(slices.Clone(abc), voter("d", 9)), []string{"a", "b", "d"}, nil, step{stepRemove, "c"}},
		{"a server with a lost disk is removed while another catches up", append(slices.Clone(abc), cluster.Member{Node: "c", Server: "c2", Voter: true, Match: 9, LastContact: now}, nonvoter("d", 8)), []string{"a", "c2", "d"}, nil, step{stepRemove, "c"}},
		{"the leader has to transfer its leadership first", append(slices.Clone(abc), voter("d", 9)), []string{"b", "c", "d"}, nil, step{do: stepWait}},
		{"a dead server is removed before one that is needed", []cluster.Member{voter("a", 9), voter("b", 9), dead(voter("c", 9))}, []string{"a"}, nil, step{stepRemove, "c"}},
		{"there is no majority without c", []cluster.Member{voter("a", 9), dead(voter("b", 9)), voter("c", 9), dead(voter("d", 9))}, []string{"a", "b", "d"}, nil, step{do: stepWait}},
		{"an unwanted non-voter is removed", append(slices.Clone(abc), nonvoter("d", 1)), []string{"a", "b", "c"}, nil, step{stepRemove, "d"}},
		{"a non-voter is added", abc, []string{"a", "b", "c"}, []string{"d"}, step{stepAdd, "d"}},
		{"a dead non-voter stays", append(slices.Clone(abc), dead(nonvoter("d", 1))), []string{"a", "b", "c"}, []string{"d"}, step{}},
	} {
		if got := nextMemberStep(c.members, "a", c.voters, c.others, 9, now); got != c.want {
			t.Errorf("%s: %v, not %v", c.what, got, c.want)
		}
	}
}

// Some removals are refused, and some of these can be forced.
func TestRemovalKeepsEnoughReplicas(t *testing.T) {
	placed := &relay.Placement{Partitions: []relay.PartitionPlacement{{Group: 1, Replicas: []string{"a", "b", "c"}}}}
	all := map[string]bool{"a": true, "b": true, "c": true, "d": true}
	for _, c := range []struct {
		what          string
		up            map[string]bool
		rest, ready   int
		refused, hard bool
	}{
		{"one of four", all, 3, 3, false, false},
		{"one of three", all, 2, 2, true, false},
		{"one of four while another is down", map[string]bool{"a": true, "b": true, "d": true}, 3, 2, true, false},
		{"without it the partition has no majority", map[string]bool{"a": true, "d": true}, 3, 2, true, true},
		{"the last node", map[string]bool{"a": true}, 0, 0, true, true},
	} {
		if got := refuseRemoval(placed, "a", c.up, c.rest, c.ready, false); (got != "") != c.refused {
			t.Errorf("%s: %q", c.what, got)
		}
		if got := refuseRemoval(placed, "a", c.up, c.rest, c.ready, true); (got != "") != c.hard {
			t.Errorf("%s, forced: %q", c.what, got)
		}
	}
}
