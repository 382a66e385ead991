package reconcile

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

func TestTheMostUnfitMinorityIsSetAside(t *testing.T) {
	with := func(p relay.NodeProblem) relay.NodeStatus { return relay.NodeStatus{Problems: []relay.NodeProblem{p}} }
	var (
		well      = relay.NodeStatus{}
		full      = relay.NodeStatus{LowDisk: true}
		warned    = with(relay.NodeProblem{Kind: relay.ProblemDetour})
		byHand    = with(relay.NodeProblem{Kind: relay.ProblemDrained, Unfit: true})
		slow      = with(relay.NodeProblem{Kind: relay.ProblemSlowDisk, Unfit: true})
		recovered = with(relay.NodeProblem{Kind: relay.ProblemSlowDisk, Unfit: true, Ended: true})
		keyless   = with(relay.NodeProblem{Kind: relay.ProblemSecretKey, Unfit: true})
	)
	for i, c := range []struct {
		nodes []relay.NodeStatus
		want  string
	}{
		{[]relay.NodeStatus{slow}, ""},
		{[]relay.NodeStatus{well, well, warned}, ""},
		{[]relay.NodeStatus{slow, slow, slow}, "1"},
		{[]relay.NodeStatus{recovered, byHand, well}, "2"},
		{[]relay.NodeStatus{byHand, slow, keyless}, "3"},
		{[]relay.NodeStatus{byHand, slow, keyless, well, well}, "23"},
		{[]relay.NodeStatus{slow, full, full}, "23"},
	} {
		for j := range c.nodes {
			c.nodes[j].Node.ID = strconv.Itoa(j + 1)
			c.nodes[j].Ready = true
		}
		setAside(c.nodes)

		got := ""
		for _, n := range c.nodes {
			if n.SetAside {
				got += n.Node.ID
			}
		}
		if got != c.want {
			t.Errorf("%d: the nodes %q are set aside, want %q", i, got, c.want)
		}
	}
}

func TestDrainBesideAnUnfitNode(t *testing.T) {
	for _, unfitIsReady := range []bool{true, false} {
		nodes := []relay.NodeStatus{
			{Ready: true, Problems: []relay.NodeProblem{{Kind: relay.ProblemDrained, Unfit: true}}},
			{Ready: unfitIsReady, Problems: []relay.NodeProblem{{Kind: relay.ProblemSecretKey, Unfit: true}}},
			{Ready: true},
		}
		setAside(nodes)

		if shouldLead(&nodes[0]) {
			t.Error("the drained node gets its partitions back")
		}
		if nodes[0].SetAside == unfitIsReady || !nodes[1].SetAside {
			t.Errorf("the unfit node is ready: %v; the nodes are %+v", unfitIsReady, nodes)
		}
	}
}

func TestDamagedNodeBeyondTheMinorityGetsNothingBack(t *testing.T) {
	nodes := []relay.NodeStatus{
		{Ready: true, Problems: []relay.NodeProblem{{Kind: relay.ProblemDamage, Unfit: true}}},
		{Ready: true, LowDisk: true},
		{Ready: true},
	}
	setAside(nodes)

	if shouldLead(&nodes[0]) {
		t.Error("the damaged node gets its partitions back")
	}
}

func TestOnlyAnOutlierHasASlowDisk(t *testing.T) {
	syncs := func(typical, longest time.Duration, stalls int) relay.SyncTimes {
		const ms = time.Millisecond
		return relay.SyncTimes{Samples: 9, Typical: typical * ms, Longest: longest * ms, Stalls: stalls}
	}
	fast := syncs(1, 10, 0)
	for _, c := range []struct {
		name        string
		own, others relay.SyncTimes
		want        bool
	}{
		{"slow", syncs(300, 300, 0), fast, true},
		{"slower, but fast enough", syncs(20, 300, 0), fast, false},
		{"all are loaded", syncs(300, 900, 0), syncs(100, 400, 0), false},
		{"the others run an older release", syncs(300, 300, 0), relay.SyncTimes{}, false},
		{"one stall", syncs(1, 3000, 1), fast, false},
		{"two stalls", syncs(1, 3000, 2), fast, true},
		{"all stall", syncs(1, 3000, 2), syncs(1, 2000, 2), false},
	} {
		others := func() []relay.NodeStatus { return []relay.NodeStatus{{Syncs: c.others}, {Syncs: c.others}} }
		if got := slowDisk("self", c.own, others); (got != nil) != c.want {
			t.Errorf("%s: the problem is %+v", c.name, got)
		}
	}
}

func TestProbationStartsAtTheEndOfAProblemAndGrows(t *testing.T) {
	var p probation
	now := time.Unix(1e9, 0)
	expect := func(checks int, want time.Duration) {
		t.Helper()
		for range checks {
			now = now.Add(time.Second)
			p.observe(&relay.NodeProblem{Unfit: true}, now)
		}

		ended := now
		for len(p.problems()) > 0 {
			now = now.Add(time.Second)
			p.observe(nil, now)
		}
		if got := now.Sub(ended); got != want {
			t.Errorf("the probation took %v, want %v", got, want)
		}
	}

	expect(confirmAfter-1, 0)
	expect(600, 30*time.Second)
	for _, minutes := range []time.Duration{1, 2, 4, 8, 16, 30, 30} {
		expect(confirmAfter, minutes*time.Minute)
	}
	now = now.Add(forgetAfter)
	expect(confirmAfter, 30*time.Second)
}

func TestOnlyLinksToNodesOfTheMajorityAreBroken(t *testing.T) {
	const silent = "?"
	for name, test := range map[string]struct {
		unreachable []string // by node, as the first one sees it
		want        string   // the broken links of the first node
	}{
		"one link":                 {[]string{"2", silent, ""}, "2"},
		"only towards this node":   {[]string{"", "1", ""}, "2"},
		"a link between others":    {[]string{"", "3", "2"}, ""},
		"a node is down":           {[]string{"2", silent, "2"}, ""},
		"this node is cut off":     {[]string{"23", silent, silent}, ""},
		"a link and a dead node":   {[]string{"25", silent, "5", "5", silent}, "2"},
		"a node has one neighbour": {[]string{"5", "5", "5", "", silent}, ""},
		"two of three zones":       {[]string{"34", "34", silent, silent, "", ""}, "34"},
	} {
		nodes := make([]relay.NodeStatus, len(test.unreachable))
		for i, ids := range test.unreachable {
			nodes[i].Node.ID = strconv.Itoa(i + 1)
			if ids != silent {
				nodes[i].Reachable = true
				nodes[i].UnreachablePeers = strings.Split(ids, "")
			}
		}

		findBrokenLinks(nodes)
		if got := strings.Join(nodes[0].BrokenLinks, ""); got != test.want {
			t.Errorf("%s: the links to %q are broken, want %q", name, got, test.want)
		}
	}
}
