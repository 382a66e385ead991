package deliver

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// TestSimulationOfBrokenLinks breaks one random link at a time under load, in one direction or both, and leaves it
// down. Every node must accept events again within linkRecovery, and these must arrive. Between the links, leaders
// move and nodes join. The final checks are those of TestSimulation.
func TestSimulationOfBrokenLinks(t *testing.T) {
	t.Parallel()
	clustertest.Simulate(t, 4, simulateLinks)
}

const linkRecovery = 15 * time.Second

func simulateLinks(t *testing.T, seed uint64, faults int) (sum clustertest.SimStats) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, seed)
		defer s.Close()
		s.subscribe(quietReceivers...)
		s.rng = rand.New(rand.NewPCG(seed, 7)) // the setup has drawn a varying number of times
		s.wg.Go(func() { s.publish(rand.New(rand.NewPCG(seed, 10))) })
		s.wg.Go(s.watch)

		for round := range faults {
			s.changeLayout()
			link := s.breakLink()
			time.Sleep(linkRecovery)
			s.wantEventsToFlow(round, link)
			s.Net.Heal()
		}

		close(s.stop)
		s.wg.Wait()
		s.check(len(quietReceivers))
		s.history.check(t)
		sum = clustertest.SimStats{
			Faults:     int64(faults),
			Operations: int64(s.ids),
			Notes:      fmt.Sprintf("up to %d nodes", len(s.present())),
		}
	})
	return sum
}

// changeLayout lets a node join or moves the leader of the metadata group, and waits until all nodes are ready. The
// ends of the previous link may still be on probation.
func (s *sim) changeLayout() {
	if len(s.Processes()) < simMost && s.rng.IntN(2) == 0 {
		s.join(context.Background())
	} else {
		_, metadata := s.Leader(0)
		_ = metadata.TransferLeadership(context.Background(), s.some(s.rng).Name) // it may lead already
	}

	s.eventually("all nodes are ready", func() bool {
		nodes, _ := s.some(s.rng).Service.Cluster.ClusterStatus(context.Background())
		lacks := func(n relay.NodeStatus) bool { return !n.Ready || len(n.Behind)+len(n.UnreachablePeers) > 0 }
		return len(nodes) == len(s.Processes()) && !slices.ContainsFunc(nodes, lacks)
	})
	time.Sleep(time.Duration(s.rng.Int64N(int64(5 * time.Second))))
}

// breakLink cuts the link between two nodes, and describes it.
func (s *sim) breakLink() string {
	nodes := s.present()
	order := s.rng.Perm(len(nodes))
	from, to := nodes[order[0]].Name, nodes[order[1]].Name

	s.Net.Cut(from, to)
	if s.rng.IntN(2) == 0 {
		return "the link from " + from + " to " + to
	}
	s.Net.Cut(to, from)
	return "the link between " + from + " and " + to
}

// wantEventsToFlow checks that each node accepts events for all partitions at the first try, and that they arrive.
func (s *sim) wantEventsToFlow(round int, link string) {
	var ids []string
	for _, n := range s.present() {
		for i := range 12 {
			id := fmt.Sprintf("probe_%d_%s_%d", round, n.Name, i)
			_, err := n.Service.Publisher.Accept(context.Background(), []partitionstate.NewEvent{simEvent(id, 0)})
			if err != nil {
				s.t.Errorf("without %s, %s refuses an event: %v", link, n.Name, err)
				break
			}
			ids = append(ids, id)
		}
	}

	time.Sleep(5 * time.Second)
	if waiting := slices.DeleteFunc(ids, s.hasArrived); len(waiting) > 0 {
		s.t.Errorf("without %s, these events wait: %v", link, waiting)
	}
}
