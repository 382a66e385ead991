package placement

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testseed"
)

// Whatever the zones, the metadata group and old and new partitions end with their leaders at home, and with a
// majority there if the spread over zones allows it.
func TestLeaderZonesHoldThroughGrowth(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.New(t), 0))
	for range 200 {
		zones := 2 + rng.IntN(4)
		homeZones := 1 + rng.IntN(zones-1)
		all := []Node{{ID: "n0", Zone: "0", Healthy: true}}
		old := [][]string{{"n0"}, {"n0"}, {"n0"}}
		voters := []string{"n0"}

		for range 8 {
			zone := rng.IntN(zones)
			id := fmt.Sprint("n", len(all))
			all = append(all, Node{ID: id, Zone: fmt.Sprint(zone), Healthy: true, Abroad: zone >= homeZones})

			voters = settledVoters(t, all, voters)
			if slices.ContainsFunc(all, func(n Node) bool { return n.Abroad }) {
				checkAtHome(t, all, BalanceLeaders(all, [][]string{voters}))
			}

			old, _ = settled(t, all, old, nil)
			checkAtHome(t, all, old)

			opened := PlaceNew(all, 3, len(all))
			checkAtHome(t, all, opened)
			for _, n := range all {
				if !slices.Contains(slices.Concat(opened...), n.ID) { // that would start one new set after the other
					t.Fatalf("%s holds nothing of %v on %+v", n.ID, opened, all)
				}
			}
		}
	}
}

// settledVoters adds or removes one voter at a time, as the metadata leader does, until the choice stays the same.
func settledVoters(t *testing.T, all []Node, voters []string) []string {
	t.Helper()
	for range 10 {
		want := ChooseVoters(all, 3, voters)
		if sameNodes(want, voters) {
			return voters
		}

		if i := slices.IndexFunc(want, func(id string) bool { return !slices.Contains(voters, id) }); i >= 0 {
			voters = append(voters, want[i])
		} else {
			voters = firstChange(voters, want)
		}
	}
	t.Fatalf("the voters keep changing: %v on %+v", voters, all)
	return nil
}

func checkAtHome(t *testing.T, all []Node, at [][]string) {
	t.Helper()
	checkSettled(t, all, at)

	isHome := map[string]bool{}
	homeNodes := 0
	homeZones, zonesAbroad := map[string]bool{}, map[string]bool{}
	for _, n := range all {
		isHome[n.ID] = !n.Abroad
		if n.Abroad {
			zonesAbroad[n.Zone] = true
		} else {
			homeZones[n.Zone] = true
			homeNodes++
		}
	}

	want := min(homeNodes, 2)
	if len(homeZones) == 1 && len(zonesAbroad) > 1 {
		want = 1
	}
	for _, replicas := range at {
		atHome := slices.DeleteFunc(slices.Clone(replicas), func(id string) bool { return !isHome[id] })
		if !isHome[replicas[0]] || len(atHome) < want {
			t.Fatalf("%v on %+v", replicas, all)
		}
	}
}
