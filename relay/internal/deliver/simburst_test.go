package deliver

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// TestSimulationOfBursts keeps two webhooks behind by much more than the window holds, while leaders change and nodes
// crash. The orders of two quiet webhooks must arrive at once. The final checks are those of TestSimulation.
func TestSimulationOfBursts(t *testing.T) {
	t.Parallel()
	clustertest.Simulate(t, 4, simulateBursts)
}

const (
	burstEvents   = 300
	maxOrderDelay = 300 * time.Millisecond // from its acknowledgement to its request
	// takeover is how long a new leader may wait for the limits of webhooks, with or without a burst.
	takeover = 1500 * time.Millisecond
)

var (
	quietReceivers = []string{"quiet", "quiet-ordered"}
	bulkReceivers  = []string{"bulk", "bulk-ordered"}
)

func simulateBursts(t *testing.T, seed uint64, faults int) (sum clustertest.SimStats) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimWithBounds(t, seed, bounds{events: 32, deliveries: 64, bytes: 1 << 20, laneParked: 16, idleLanes: 64})
		defer s.Close()
		s.subscribe(slices.Concat(quietReceivers, bulkReceivers)...)
		time.Sleep(5 * time.Second)
		s.rng = rand.New(rand.NewPCG(seed, 7)) // the setup has drawn a varying number of times

		var longest time.Duration
		for range faults {
			s.publishNew("product.updated", burstEvents)
			longest = max(longest, s.timeOrders("during a burst"))
			fault := s.changeLeader()
			longest = max(longest, s.timeOrders("after "+fault))
			s.wantBulkBehind()
		}

		s.mu.Lock()
		s.well = true
		s.mu.Unlock()
		s.check(len(quietReceivers))
		sum = clustertest.SimStats{
			Faults:     int64(faults),
			Operations: int64(s.ids),
			Notes:      fmt.Sprintf("the slowest order took %v", longest),
		}
	})
	return sum
}

// publishNew publishes new events until they are acknowledged, and returns the id of the last one.
func (s *sim) publishNew(eventType string, n int) string {
	first := s.ids + 1
	s.ids += n
	s.eventually("events are accepted", func() bool {
		events := make([]partitionstate.NewEvent, n)
		for i := range events {
			events[i] = simEvent(fmt.Sprint("evt_", first+i), 0)
			events[i].Event.Type = eventType
		}

		node := s.some(s.rng)
		if !node.Alive() {
			return false
		}
		accepted, err := node.Service.Publisher.Accept(context.Background(), events)
		if err != nil {
			return false
		}
		for i, a := range accepted {
			s.acknowledged(events[i].Event.ID, a)
		}
		return true
	})
	return fmt.Sprint("evt_", s.ids)
}

// timeOrders publishes some orders one after the other, and returns the longest delay.
func (s *sim) timeOrders(when string) (longest time.Duration) {
	for range 30 + s.rng.IntN(30) {
		id := s.publishNew("order.created", 1)
		began := time.Now()
		for !s.hasArrived(id) && time.Since(began) < time.Minute {
			time.Sleep(time.Millisecond)
		}

		delay := min(time.Since(began), s.sinceLeaderChange()-takeover)
		if delay > maxOrderDelay {
			s.t.Errorf("%s, the order %s took %v", when, id, delay)
		}
		longest = max(longest, delay)
		time.Sleep(50 * time.Millisecond)
	}
	return longest
}

func (s *sim) sinceLeaderChange() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Since(s.ledAt)
}

func (s *sim) hasArrived(order string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !slices.ContainsFunc(quietReceivers, func(webhook string) bool { return !s.taken[webhook+order] })
}

// changeLeader ends the term of a partition's leader, and says how.
func (s *sim) changeLeader() string {
	partition := 1 + s.rng.Uint32N(simPartitions)
	name, _ := s.Leader(cluster.GroupID(partition))
	if next := s.some(s.rng); next.Name != name && s.rng.IntN(3) > 0 {
		_ = next.Service.Cluster.Transfer(context.Background(), partition, next.Name) // it may be moving already
		return "a transfer"
	}

	s.Crash(name, 0)
	s.Restart(name)
	return "a restart"
}

// wantBulkBehind checks that the orders have really passed a burst.
func (s *sim) wantBulkBehind() {
	s.mu.Lock()
	defer s.mu.Unlock()

	published := len(s.matched) - len(s.started["quiet"])
	for _, webhook := range bulkReceivers {
		if left := published - len(s.started[webhook]); left < simPartitions*s.bounds.events {
			s.t.Errorf("%s has only %d events left", webhook, left)
		}
	}
}
