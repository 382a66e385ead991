package turn

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

var start = time.Unix(1_700_000_000, 0)

type item struct {
	source Source
	since  int // seconds after start
	group  string
}

func (i item) rank() Rank {
	return Rank{Category: i.source.Category(), Since: start.Add(time.Duration(i.since) * time.Second)}
}

// node is the model of a node with two partitions.
type node struct {
	order  Order
	lanes  [2]Queue[item]
	places map[string]*[2]Place[item] // by group
}

func (n *node) placesOf(group string) *[2]Place[item] {
	if n.places == nil {
		n.places = map[string]*[2]Place[item]{}
	}
	if n.places[group] == nil {
		g := NewGroup(group)
		n.places[group] = &[2]Place[item]{{Group: g}, {Group: g}}
	}
	return n.places[group]
}

func (n *node) next(o *Order) (best Rank, lane *Queue[item]) {
	for i := range n.lanes {
		n.lanes[i].Arrange(&n.order, item.rank)
		if rank, _ := n.lanes[i].Next(o, item.rank); o.Compare(rank, best) < 0 {
			best = rank
			lane = &n.lanes[i]
		}
	}
	return best, lane
}

// cluster is the model of a webhook that may start one request at a time.
type cluster [3]node

const places = 2 * len(cluster{})

func (c *cluster) push(place int, i item) {
	n := &c[place/2]
	n.lanes[place%2].Push(i.source, &n.placesOf(i.group)[place%2], i)
}

// send returns the delivery that starts at a time. One must be ready.
func (c *cluster) send(now time.Time) item {
	var groups GroupID
	for i := range c {
		groups = groups.And(c[i].lanes[0].GroupID()).And(c[i].lanes[1].GroupID())
	}

	between := OrderAt(now, groups)
	var best Rank
	var winner *node
	for i := range c {
		if rank, _ := c[i].next(&between); between.Compare(rank, best) < 0 {
			best = rank
			winner = &c[i]
		}
	}

	rank, lane := winner.next(&winner.order)
	sent := lane.Pop()
	lane.Served(sent.source)
	winner.order.Served(rank.Category)
	if sent.source.HasGroups() {
		winner.placesOf(sent.group)[0].Group.Served(sent.source, now)
	}
	return sent
}

// placements calls try with each way to put n things into the first few places.
func placements(n, few int, try func(at []int)) {
	if n == 0 {
		try(nil)
		return
	}
	placements(n-1, few, func(at []int) {
		for place := range few {
			try(append(at, place))
		}
	})
}

func TestOneClassIsSentByAgeWhereverItWaits(t *testing.T) {
	for s := range sources {
		placements(4, places, func(at []int) {
			var c cluster
			for i, place := range at {
				c.push(place, item{source: s, since: i})
			}

			for i := range at {
				if sent := c.send(start.Add(time.Duration(i) * time.Second)); sent.since != i {
					t.Fatalf("source %d in the places %v: delivery %d is sent as number %d", s, at, sent.since, i)
				}
			}
		})
	}
}

// longestWaits keeps each source busy in its place, and returns for how many requests in a row each was passed over.
// Each source is much older than the one before it.
func longestWaits(busy []Source, at []int, interval time.Duration) (longest [sources]int) {
	var c cluster
	refill := func(i int) { c.push(at[i], item{source: busy[i], since: -1000 * i}) }
	for i := range busy {
		refill(i)
	}

	var waits [sources]int
	for request := range 200 {
		sent := c.send(start.Add(time.Duration(request) * interval))
		refill(slices.Index(busy, sent.source))

		waits[sent.source] = -1
		for _, s := range busy {
			waits[s]++
			longest[s] = max(longest[s], waits[s])
		}
	}
	return longest
}

var oneOfEachCategory = []Source{FromLog, FromDoubt, FromRetry, FromResend}

func TestCategoriesTakeTurnsRequestByRequestOnANode(t *testing.T) {
	placements(len(oneOfEachCategory), 2, func(at []int) {
		if waits := longestWaits(oneOfEachCategory, at, time.Millisecond); slices.Max(waits[:]) >= int(categories) {
			t.Errorf("in the places %v, the sources wait for %v requests", at, waits)
		}
	})
}

func TestSourcesOfAClassTakeTurnsInAPartition(t *testing.T) {
	waits := longestWaits([]Source{FromLog, FromBacklog, FromKey}, []int{0, 0, 0}, time.Millisecond)
	if slices.Max(waits[:]) > 2 {
		t.Errorf("the sources wait for %v requests", waits)
	}
}

// The intervals are those of low rate limits and of probes.
func TestNoClassStarvesBetweenNodes(t *testing.T) {
	for _, seconds := range []time.Duration{1, 2, 3, 4, 10, 30} {
		t.Run(fmt.Sprint(seconds*time.Second), func(t *testing.T) {
			placements(len(oneOfEachCategory), 3, func(nodes []int) {
				var at []int
				for _, n := range nodes {
					at = append(at, 2*n)
				}

				waits := longestWaits(oneOfEachCategory, at, seconds*time.Second)
				if waits[FromLog] > 16 || slices.Max(waits[:]) > 40 {
					t.Fatalf("on the nodes %v, the sources wait for %v requests", nodes, waits)
				}
			})
		})
	}
}

func TestNewEventsWaitAtMostTwoSecondsForTheOtherNodes(t *testing.T) {
	if waits := longestWaits(oneOfEachCategory, []int{0, 2, 3, 4}, time.Second); waits[FromLog] > 2 {
		t.Errorf("they wait for %d seconds", waits[FromLog])
	}
}

func TestHeldSourceHasNoTurnAndJoinsNoBatch(t *testing.T) {
	var q Queue[item]
	q.Push(FromRetry, nil, item{source: FromRetry, since: 0})
	q.Hold(FromRetry, true)
	if rank, _ := q.Next(&Order{}, item.rank); rank != (Rank{}) {
		t.Errorf("a held delivery has the rank %v", rank)
	}

	q.Push(FromLog, &Place[item]{Group: NewGroup("")}, item{source: FromLog, since: 1})
	q.Push(FromResend, nil, item{source: FromResend, since: 2})
	if q.Len() != 3 || q.Ready() != 2 || q.At(1).since != 2 || q.Pop().since != 1 || q.Pop().since != 2 {
		t.Fatal("the other deliveries don't follow each other")
	}

	q.Hold(FromRetry, false)
	if q.Ready() != 1 || q.Pop().since != 0 {
		t.Error("the delivery is not ready after the hold")
	}
}

func TestGroupWaitsForOneRequestOfEachNodeAndSourceOfAnImport(t *testing.T) {
	placements(4, places, func(at []int) {
		var c cluster
		for i := range 300 {
			c.push(at[i%3], item{source: Source(i % 2), since: i - 1000, group: "import"})
		}

		second := 0
		for range 5 {
			c.push(at[3], item{source: FromLog, since: second, group: "orders"})
			for waited := 0; ; waited++ {
				second++
				if c.send(start.Add(time.Duration(second)*time.Second)).group == "orders" {
					break
				}
				if waited > 2*len(c) {
					t.Fatalf("with the import in the places %v, an order in %d keeps waiting", at[:3], at[3])
				}
			}
		}
	})
}

func TestNoSourceOfAGroupStarves(t *testing.T) {
	busy := []item{
		{source: FromLog, group: "a"}, {source: FromLog, group: "b"},
		{source: FromBacklog, group: "a"}, {source: FromBacklog, group: "b"},
	}
	placements(len(busy), 2, func(at []int) {
		var c cluster
		for i := range 100 * len(busy) {
			c.push(at[i%len(busy)], busy[i%len(busy)])
		}

		sent := map[item]int{}
		for second := range 100 {
			sent[c.send(start.Add(time.Duration(1+second)*time.Second))]++
		}
		if slices.ContainsFunc(busy, func(i item) bool { return sent[i] < 20 }) {
			t.Errorf("from the places %v, these were sent: %v", at, sent)
		}
	})
}

func TestEachGroupIsSentByAgeWhicheverOrderThePartitionsBeginWith(t *testing.T) {
	var c cluster
	for since := range 100 {
		for i := range 3 {
			group := []string{"abc", "cba"}[since%2][i : i+1]
			c.push(since%2, item{source: FromLog, since: since - 1000, group: group})
		}
	}

	oldest := map[string]int{"a": -1000, "b": -1000, "c": -1000}
	for second := range 300 {
		sent := c.send(start.Add(time.Duration(second) * time.Second))
		if passed := sent.since - oldest[sent.group]; passed > 4 {
			t.Fatalf("a delivery of %s has passed %d older ones", sent.group, passed)
		}
		oldest[sent.group]++
	}
}
