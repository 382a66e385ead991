package placement

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/cluster/testseed"
)

// nodes parses nodes such as "a b/zone -c !d": -c leaves, !d is not healthy.
func nodes(s string) (all []Node) {
	for _, f := range strings.Fields(s) {
		n := Node{Healthy: true}
		n.ID, n.Zone, _ = strings.Cut(f, "/")
		if id, ok := strings.CutPrefix(n.ID, "-"); ok {
			n.ID, n.Leaving = id, true
		}
		if id, ok := strings.CutPrefix(n.ID, "!"); ok {
			n.ID, n.Healthy = id, false
		}
		all = append(all, n)
	}
	return all
}

func places(s string) (all [][]string) {
	for _, f := range strings.Fields(s) {
		all = append(all, strings.Split(f, ""))
	}
	return all
}

func spell(at [][]string) string {
	var all []string
	for _, replicas := range at {
		all = append(all, strings.Join(replicas, ""))
	}
	return strings.Join(all, " ")
}

// settled takes all steps until the placement is stable, and returns their number.
func settled(t testing.TB, nodes []Node, now [][]string, load []uint64) ([][]string, int) {
	t.Helper()
	if load == nil {
		load = make([]uint64, len(now))
	}
	for steps := 0; ; steps++ {
		next, ok := NextStep(nodes, 3, now, load)
		if !ok {
			return next, steps
		}
		if steps > relay.DefaultReplicas*len(now)+10 {
			t.Fatalf("no end: %s of %+v", spell(now), nodes)
		}
		checkStep(t, nodes, now, next)
		now = next
	}
}

// checkStep checks that a step changes one partition, by adding a node, removing one, or both.
func checkStep(t testing.TB, nodes []Node, now, next [][]string) {
	t.Helper()
	changed := 0
	for i := range now {
		if sameNodes(now[i], next[i]) {
			continue
		}
		changed++
		kept := 0
		for _, n := range next[i] {
			if slices.Contains(now[i], n) {
				kept++
			}
		}
		if kept < len(now[i])-1 || len(next[i])-kept > 1 {
			t.Fatalf("from %s to %s in one step", spell(now), spell(next))
		}
		if len(next[i]) < len(now[i]) && len(next[i]) < relay.DefaultReplicas && len(next[i]) < len(stay(nodes)) {
			t.Fatalf("%s leaves partition %d with %d replicas", spell(next), i, len(next[i]))
		}
	}
	if changed != 1 {
		t.Fatalf("from %s to %s: %d partitions change", spell(now), spell(next), changed)
	}
}

func stay(nodes []Node) (all []Node) {
	return slices.DeleteFunc(slices.Clone(nodes), func(n Node) bool { return n.Leaving })
}

func TestNextStepMovesOneReplica(t *testing.T) {
	for _, c := range []struct {
		what, nodes, from, to string
		steps                 int
	}{
		{"nothing to do", "a b c", "abc bca cab abc", "abc bca cab abc", 0},
		{"leaders alone stay where they are", "a b c", "abc acb abc", "abc acb abc", 0},
		{"a fourth takes its share", "a b c d", "abc bca cab abc", "acd bcd abc abd", 3},
		{"one that is not up gets nothing", "a b c !d", "abc bca cab abc", "abc bca cab abc", 0},
		{"one leaves", "a b c -d", "bcd cad dab abc", "bca cab abc abc", 3},
		{"of three one leaves", "a b -c", "abc bca cab", "ab ba ab", 3},
		{"the one to take its place is not up", "a b -c !d", "abc bca", "abc bca", 0},
		{"one alone gets company", "a b c", "a", "acb", 2},
		{"founded by five", "a b c d e", "abcde bcdea", "ade abc", 4},
		{"two in one zone", "a/1 b/1 c/2 d/3", "abc", "acd", 1},
		{"no zone is lost for evenness", "a/1 b/2 c/3 d/3", "abc abc abc abc", "abd abd abc abc", 2},
		{"a node that nobody knows any more", "a b c", "axb", "abc", 1},
	} {
		at, steps := settled(t, nodes(c.nodes), places(c.from), nil)
		if steps != c.steps || sorted(at) != sorted(places(c.to)) {
			t.Errorf("%s: %s in %d steps, not %s in %d", c.what, spell(at), steps, c.to, c.steps)
		}
	}
}

// sorted formats the placement without regard to leaders.
func sorted(at [][]string) string {
	var all [][]string
	for _, replicas := range at {
		all = append(all, slices.Sorted(slices.Values(replicas)))
	}
	return spell(all)
}

func TestLightestPartitionMovesFirst(t *testing.T) {
	next, ok := NextStep(nodes("a b c d"), 3, places("abc bca cab abc"), []uint64{9, 8, 1, 7})
	if !ok || !slices.Contains(next[2], "d") {
		t.Errorf("%s", spell(next))
	}
}

func TestVotersAreSpreadOverZones(t *testing.T) {
	for _, c := range []struct{ nodes, now, want string }{
		{"a b c", "abc", "abc"}, {"a b c d", "abc", "abc"}, {"a b c d e", "abc", "abcde"}, {"a b -c d", "abc", "abd"}, {"a b c d e f g", "abcdg", "abcdg"},
		{"a b !c d", "ab", "abd"}, {"a", "a", "a"}, {"a/1 b/1 c/1 d/2", "ab", "abd"}, {"a b c -d -e", "abcde", "abc"},
		{"a/1 b/2 c/3 d/1 e/1", "abc", "abc"},
		{"a/1 b/2 c/3 d/1 !e/2", "abc", "abc"},
		{"a/1 b/2 c/3 d/1 e/2", "abc", "abcde"},
		{"a/1 b/2 c/3 d/1 e/1 f/2", "abcd", "abcdf"},
		{"a/1 b/2 c/3 d/1", "abcd", "abc"},
		{"a/1 b/2 c/3 d/1 e/1", "abcde", "abc"},
		{"a/1 b/2 c/2 d/1", "abcd", "abcd"},
	} {
		if got := strings.Join(ChooseVoters(nodes(c.nodes), 3, strings.Split(c.now, "")), ""); got != c.want {
			t.Errorf("%s, now %s: %s, not %s", c.nodes, c.now, got, c.want)
		}
	}
}

func TestFiveReplicasGetFiveVotersInAnyZones(t *testing.T) {
	if got := ChooseVoters(nodes("a/1 b/2 c/3 d/1 e/1"), 5, []string{"a", "b", "c"}); len(got) != 5 {
		t.Errorf("the voters are %v", got)
	}
}

// Nodes join and leave at random. The steps must end, with as many replicas as possible, spread over zones and nodes as
// evenly as possible. A join must move no more replicas than its share.
func TestStepsEndInABalancedPlacement(t *testing.T) {
	longtest.Skip(t)
	seed := testseed.New(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	for range 60 {
		zones, parts := 1+rng.IntN(4), 1+rng.IntN(24)
		var all []Node
		now := make([][]string, parts)
		join := func() {
			all = append(all, Node{ID: fmt.Sprintf("n%03d", len(all)), Zone: fmt.Sprint(rng.IntN(zones)), Healthy: true})
		}
		join()
		for i := range now {
			now[i] = []string{all[0].ID}
		}
		for range 12 {
			joined := rng.IntN(3) > 0
			if joined {
				join()
			} else {
				all[rng.IntN(len(all))].Leaving = true
			}
			if len(stay(all)) == 0 {
				join()
			}
			var steps int
			now, steps = settled(t, all, now, nil)
			checkSettled(t, all, now)
			if n := len(stay(all)); joined && zones == 1 && n > relay.DefaultReplicas && steps > (relay.DefaultReplicas*parts+n-1)/n {
				t.Fatalf("a join of %d nodes and %d partitions took %d moves", n, parts, steps)
			}
		}
	}
}

func checkSettled(t *testing.T, all []Node, now [][]string) {
	t.Helper()
	staying := stay(all)
	zones, held, leads := map[string]string{}, map[string]int{}, map[string]int{}
	distinct := map[string]bool{}
	for _, n := range staying {
		zones[n.ID], distinct[n.Zone], held[n.ID], leads[n.ID] = n.Zone, true, 0, 0
	}
	for i, replicas := range now {
		if len(replicas) != min(relay.DefaultReplicas, len(staying)) {
			t.Fatalf("partition %d has %v of %d nodes", i, replicas, len(staying))
		}
		in := map[string]bool{}
		for _, n := range replicas {
			zone, stays := zones[n]
			if !stays {
				t.Fatalf("partition %d is on %s, which left", i, n)
			}
			in[zone] = true
			held[n]++
		}
		leads[replicas[0]]++
		if len(in) != min(relay.DefaultReplicas, len(distinct)) {
			t.Fatalf("partition %d is in %d of %d zones", i, len(in), len(distinct))
		}
	}
	if len(distinct) == 1 {
		uneven(t, "held", held, now)
	}
}

func uneven(t *testing.T, what string, by map[string]int, now [][]string) {
	t.Helper()
	least, most := 1<<30, 0
	for _, n := range by {
		least, most = min(least, n), max(most, n)
	}
	if most-least > 1 {
		t.Fatalf("%s from %d to %d: %v, %v", what, least, most, by, now)
	}
}

// A new placement must need no further steps.
func TestNewPlacementIsStable(t *testing.T) {
	for _, c := range []struct {
		nodes string
		n     int
	}{{"a", 3}, {"a b", 3}, {"a b c", 4}, {"a b c d e", 10}, {"a/1 b/1 c/2 d/3", 5}, {"a b c !d -e", 6}, {"!a b", 2}} {
		at := PlaceNew(nodes(c.nodes), 3, c.n)
		if _, steps := settled(t, nodes(c.nodes), at, nil); steps > 0 || len(at) != c.n || spell(BalanceLeaders(nodes(c.nodes), at)) != spell(at) {
			t.Errorf("%d partitions on %s: %s", c.n, c.nodes, spell(at))
		}
	}
	if at := PlaceNew(nodes("!a -b"), 3, 2); at != nil {
		t.Errorf("on nodes that are not fit: %s", spell(at))
	}
}

// Leaders must be balanced as well as the replicas allow: to within one if there is a single zone.
func TestLeadersAreBalancedByNumber(t *testing.T) {
	longtest.Skip(t)
	seed := testseed.New(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	for range 100 {
		n, parts := 3+rng.IntN(7), 1+rng.IntN(24)
		var all []Node
		for i := range n {
			all = append(all, Node{ID: fmt.Sprint("n", i), Healthy: true})
		}
		now := make([][]string, parts)
		for i := range now {
			now[i] = []string{"n0"}
		}
		now, _ = settled(t, all, now, nil)
		leads := map[string]int{}
		for _, node := range all {
			leads[node.ID] = 0
		}
		for _, replicas := range BalanceLeaders(all, now) {
			leads[replicas[0]]++
		}
		uneven(t, "led", leads, now)
	}
}

// Loaded partitions are balanced by load, idle ones by number.
func TestLeadersAreBalancedByLoad(t *testing.T) {
	for _, c := range []struct {
		what, from string
		load       []uint64
		to         string
	}{
		{"a hot one leaves its node no time for another", "abc abc bca cab", []uint64{90_000, 9_000, 9_000, 9_000}, "abc bac bca cab"},
		{"nor for one that may wake up", "abc abc bca cab", []uint64{90_000, 0, 0, 0}, "abc bac bca cab"},
		{"two hot ones part", "abc abc bca cab", []uint64{90_000, 80_000, 9_000, 9_000}, "abc bac cba cab"},
		{"of one less it makes no difference", "abc abc bca cab", []uint64{9_000, 10_000, 11_000, 9_500}, "abc abc bca cab"},
		{"one that has a little more is no reason", "abc abc bca bca cab cab", []uint64{11_000, 10_000, 9_000, 9_000, 10_000, 9_500}, "abc abc bca bca cab cab"},
		{"next to no load is none", "abc abc bca cab", []uint64{100, 0, 0, 0}, "abc abc bca cab"},
		{"by number where loads are alike", "abc abc abc abc abc abc", []uint64{10_000, 11_000, 9_000, 10_000, 10_500, 9_500}, "bac abc cba cab abc bac"},
		{"one that is heavier than all others", "abc abc abc bca", []uint64{1_000, 1_000, 1_000, 90_000}, "cab abc abc bca"},
	} {
		got := BalanceLeadersByLoad(nodes("a b c"), places(c.from), c.load)
		if spell(got) != c.to {
			t.Errorf("%s: %s, not %s", c.what, spell(got), c.to)
		}
	}
}

// For random loads, the highest load of a node must not rise, and a second call must change nothing. If loads change
// slightly, no leadership may move back.
func TestLoadBalancingIsStable(t *testing.T) {
	seed := testseed.New(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	for range 300 {
		all := nodes("a b c d e f g"[:2*(2+rng.IntN(6))-1])
		now, load := make([][]string, 1+rng.IntN(24)), []uint64{}
		for i := range now {
			for _, n := range rng.Perm(len(all))[:min(relay.DefaultReplicas, len(all))] {
				now[i] = append(now[i], all[n].ID)
			}
			load = append(load, uint64(math.Exp(12*rng.Float64())))
		}
		next := BalanceLeadersByLoad(all, now, load)
		if before, after := mostLoaded(now, load), mostLoaded(next, load); after > max(before, negligibleLoad) {
			t.Fatalf("from %s to %s with %v: the most loaded node has %d, and had %d", spell(now), spell(next), load, after, before)
		}
		if again := BalanceLeadersByLoad(all, next, load); spell(again) != spell(next) {
			t.Fatalf("with %v it goes on from %s to %s", load, spell(next), spell(again))
		}
		was := map[string]bool{} // and is not any more
		for range 30 {
			wavers := slices.Clone(load)
			for i := range wavers {
				wavers[i] = uint64(float64(load[i]) * (0.97 + 0.06*rng.Float64()))
			}
			if then := BalanceLeadersByLoad(all, next, wavers); spell(then) != spell(next) {
				was[spell(next)], next = true, then
			}
			if was[spell(next)] {
				t.Fatalf("with about %v it goes back to %s", load, spell(next))
			}
		}
	}
}

func mostLoaded(at [][]string, load []uint64) (most uint64) {
	by := map[string]uint64{}
	for i, replicas := range at {
		by[replicas[0]] += load[i]
		most = max(most, by[replicas[0]])
	}
	return most
}

// No zone may have three of five replicas, because its loss would stop the partition.
func TestFiveReplicasAreSpreadOverThreeZones(t *testing.T) {
	all := nodes("a/1 b/1 c/1 d/2 e/2 f/3 g/3")
	for _, now := range [][][]string{places("abcdf abcde"), places("a b c d")} {
		for again := true; again; {
			now, again = NextStep(all, 5, now, make([]uint64, len(now)))
		}
		for _, replicas := range now {
			if inFirst := slices.DeleteFunc(slices.Clone(replicas), func(n string) bool { return n > "c" }); len(replicas) != 5 || len(inFirst) > 2 {
				t.Errorf("the placement is %s", spell(now))
			}
		}
	}
}

func TestPartitionWithOneReplicaGrowsFirst(t *testing.T) {
	next, _ := NextStep(nodes("a b c d e"), 3, places("abc abc abc a"), []uint64{1, 1, 1, 9})
	if len(next[3]) != 2 {
		t.Errorf("the next step is %s", spell(next))
	}
}

func TestEachNodeLeadsOneOfAsManyNewPartitions(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.New(t), 0))
	for range 500 {
		zones := 1 + rng.IntN(6)
		all := make([]Node, 1+rng.IntN(12))
		for i := range all {
			all[i] = Node{ID: string(rune('a' + i)), Zone: fmt.Sprint(rng.IntN(zones)), Healthy: true, SetAside: i == 4}
		}

		replicas := 3 + 2*rng.IntN(2)
		at := PlaceNew(all, replicas, len(all))
		leaders := map[string]bool{}
		for _, nodes := range at {
			leaders[nodes[0]] = true
		}
		if _, moves := NextStep(all, replicas, at, make([]uint64, len(at))); moves || len(leaders) != len(all) {
			t.Fatalf("%s on %+v; moves: %v", spell(at), all, moves)
		}
	}
}

func TestOnlySafetyAndSpaceNeedACopy(t *testing.T) {
	for _, c := range []struct {
		nodes, nearLimit string
		want             bool
	}{
		{"a b c d", "", false},
		{"a b c d", "a", true},
		{"a b c d", "ad", false},
		{"a b -c d", "", true},
		{"a/1 b/1 c/2 d/3", "", true},
	} {
		all := nodes(c.nodes)
		for i := range all {
			all[i].NearLimit = strings.Contains(c.nearLimit, all[i].ID)
		}
		if next, ok := NextNeededStep(all, 3, places("abc bca cab"), make([]uint64, 3)); ok != c.want {
			t.Errorf("%+v: %s", c, spell(next))
		}
	}
}
