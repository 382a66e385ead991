package quota

import (
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
)

func TestSplitSlots(t *testing.T) {
	now := time.Unix(1_700_000_000, 0)
	ago := func(d time.Duration) time.Time { return now.Add(-d) }
	waits := func(d time.Duration) turn.Rank { return turn.Rank{Since: ago(d)} }
	for name, c := range map[string]struct {
		size   int
		claims []slotDemand
		want   []int
	}{
		"nobody wants any":        {64, []slotDemand{{}, {}, {}}, []int{21, 21, 21}},
		"one wants all":           {64, []slotDemand{{}, {wants: 500}, {}}, []int{0, 56, 0}},
		"small demands are met":   {64, []slotDemand{{wants: 3}, {wants: 500}, {wants: 500}}, []int{3, 31, 30}},
		"spare slots are divided": {64, []slotDemand{{wants: 4}, {wants: 1}, {wants: 2}}, []int{23, 20, 21}},
		"one slot, nobody has it": {
			1,
			[]slotDemand{{wants: 9, rank: waits(time.Second)}, {wants: 9, rank: waits(2 * time.Second)}},
			[]int{0, 1},
		},
		"one slot, the turn continues": {
			1,
			[]slotDemand{{wants: 9, rank: waits(time.Second)}, {wants: 9, has: 1, since: ago(slotTurn / 2)}},
			[]int{0, 1},
		},
		"one slot, its turn is over": {
			1,
			[]slotDemand{{wants: 9, rank: waits(time.Second)}, {wants: 9, has: 1, since: ago(slotTurn), rank: waits(0)}},
			[]int{1, 0},
		},
		"one slot, nobody else wants": {1, []slotDemand{{}, {wants: 9, has: 1, since: ago(time.Hour)}}, []int{0, 1}},
	} {
		got := splitSlots(c.size, c.size-c.size/8, c.claims, turn.OrderAt(now, 0), now)
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

// A permit can be used early because of the burst, and late until it expires. The next permit is not affected.
func TestPermitsAreValidForLimitedTime(t *testing.T) {
	now := time.Unix(1_700_000_000, 0)
	at := func(ms int) time.Time { return now.Add(time.Duration(ms) * time.Millisecond) }
	var k permits
	k.runs = []permitRun{
		{
			first:   at(100),
			left:    3,
			spacing: 20 * time.Millisecond,
			early:   40 * time.Millisecond,
			late:    10 * time.Millisecond,
		},
		{first: at(500), left: 1, spacing: 20 * time.Millisecond, late: 10 * time.Millisecond},
	}
	for _, step := range []struct {
		now, from int
		take      bool
		left      int
	}{
		{0, 60, false, 4}, {60, 60, true, 3}, {60, 80, false, 3}, {129, 80, true, 2}, {140, 100, false, 2},
		{150, 500, false, 1}, {500, 500, true, 0},
	} {
		from, ok := k.next(at(step.now))
		if !ok || !from.Equal(at(step.from)) {
			t.Errorf(
				"at %d ms the next permit is valid from %v (%v), want %d ms",
				step.now,
				from.Sub(now),
				ok,
				step.from,
			)
		}
		if step.take {
			k.take()
		}
		if k.left() != step.left {
			t.Errorf("at %d ms %d permits are left, want %d", step.now, k.left(), step.left)
		}
	}
	if _, ok := k.next(at(500)); ok {
		t.Error("a permit is left after the last one")
	}
}

// Otherwise the node that must give up its slot would change with each request, before any has ended.
func TestLongestHolderGivesUpItsSlotWhileGroupsTakeTurns(t *testing.T) {
	now := time.Now()
	node := func(has int, heldFor, servedAgo time.Duration) slotDemand {
		rank := turn.Rank{Since: now.Add(-time.Hour), GroupServed: now.Add(-servedAgo)}
		return slotDemand{wants: 5, has: has, since: now.Add(-heldFor), rank: rank}
	}

	claims := []slotDemand{node(1, time.Minute, time.Second), node(1, 2*time.Second, 0), node(0, 0, time.Minute)}
	if got := splitSlots(2, 2, claims, turn.OrderAt(now, turn.SeveralGroups), now); !slices.Equal(got, []int{0, 1, 1}) {
		t.Errorf("the nodes get %v slots", got)
	}
}
