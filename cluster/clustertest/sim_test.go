package clustertest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster"
)

// TestSimulation injects faults of every kind into a cluster under load and checks its guarantees: see Checker.
func TestSimulation(t *testing.T) {
	t.Parallel()
	Simulate(t, 30, func(t *testing.T, seed uint64, faults int) SimStats { return simulate(t, seed, faults, false) })
}

func TestSimulationWithAForgetfulNode(t *testing.T) {
	t.Parallel()
	Simulate(t, 15, func(t *testing.T, seed uint64, faults int) SimStats { return simulate(t, seed, faults, true) })
}

const (
	simNodes    = 5 // initial nodes
	simMaxNodes = 7
	simGroups   = 3
)

// sim is the run of one seed.
type sim struct {
	*Cluster
	rng       *rand.Rand    // only for the goroutine that injects faults
	pauseTime time.Duration // pause of writers and readers between two operations; it makes some clusters quiet
	stop      chan struct{}
	wg        sync.WaitGroup
	number    atomic.Uint64
	acked     [simGroups]atomic.Uint64 // the last acknowledged number

	// older is an early copy of the disk of n1, in runs in which n1 forgets. No other disk is lost in these runs.
	older *vfs.MemFS

	mu         sync.Mutex
	placements [simGroups][]string // the nodes that should have the replicas

	operations, reads atomic.Int64
}

func simulate(t *testing.T, seed uint64, faults int, forgets bool) (sum SimStats) {
	synctest.Test(t, func(t *testing.T) {
		c := New(t, seed, func(o *cluster.Options) {
			o.FlushBytes = 16 << 10
		})

		s := &sim{Cluster: c, rng: rand.New(rand.NewPCG(seed, 6)), stop: make(chan struct{})}
		s.pauseTime = 50 * time.Millisecond << s.rng.IntN(4)
		defer s.Close()
		for _, name := range Names(simNodes) {
			s.Add(name)
		}
		s.Bootstrap(simGroups, Names(3)...)
		for id := range cluster.GroupID(simGroups) {
			s.placements[id] = Names(3)
			for range 2 {
				s.wg.Go(func() { s.write(id) })
			}
			s.wg.Go(func() { s.read(id, rand.New(rand.NewPCG(seed, 7+uint64(id)))) })
			s.wg.Go(func() { s.reconcileLoop(id) })
		}
		s.wg.Go(s.watch)
		if forgets {
			s.older = s.CopyDisk("n1")
			time.Sleep(5 * time.Second) // the others see that n1 has moved on
		}
		for range faults {
			s.fault()
			s.wantNoFalseAlarm()
			time.Sleep(time.Duration(s.rng.Int64N(int64(1500 * time.Millisecond))))
		}
		s.Heal()
		time.Sleep(5 * time.Second)
		close(s.stop)
		s.wg.Wait()
		for id := range cluster.GroupID(simGroups) {
			s.reconcile(id, s.placements[id])
		}
		s.WaitConverged()
		sum = SimStats{int64(faults), int64(s.Net.Lost()), s.operations.Load() + s.reads.Load(), fmt.Sprintf("%d proposals acknowledged, %d reads", s.Checker.Acked, s.reads.Load())}
	})
	return sum
}

// wantNoFalseAlarm checks that no fault is mistaken for a wrong disk.
func (s *sim) wantNoFalseAlarm() {
	for _, l := range s.Processes() {
		for _, incident := range l.Incidents() {
			if s.older == nil || incident.Node != "n1" || incident.Kind != cluster.IncidentLostWrites {
				s.T.Errorf("%s reports: %s", l.Name, incident.Message)
			}
		}
	}
}

// pause waits, and returns false as soon as the load must stop.
func (s *sim) pause(d time.Duration) bool {
	select {
	case <-s.stop:
		return false
	case <-time.After(d):
		return true
	}
}

// write proposes numbers, four at a time.
func (s *sim) write(id cluster.GroupID) {
	for s.pause(s.pauseTime) {
		l := s.leaseHolder(id)
		if l == nil {
			continue
		}
		var numbers []uint64
		var proposals []*cluster.Proposal
		for range 4 {
			n := s.number.Add(1)
			size := 60
			if n%32 == 0 { // this entry is compressed
				n += firstOwned
				size = 2 << 10
			}

			numbers = append(numbers, n)
			proposals = append(proposals, l.Group(id).Propose(Number(n, size)))
		}
		for i, p := range proposals {
			s.operations.Add(1)
			if _, err := p.Wait(); err == nil && l.Alive() {
				s.Checker.Ack(id, numbers[i])
				s.acked[id].Store(numbers[i])
			}
		}
	}
}

// read gets a read index from the leader and then reads from any replica.
func (s *sim) read(id cluster.GroupID, rng *rand.Rand) {
	for s.pause(s.pauseTime) {
		want := s.acked[id].Load()
		lead := s.leaseHolder(id)
		processes := s.Processes()
		reader := processes[rng.IntN(len(processes))]
		g := reader.Group(id)
		if lead == nil || g == nil || want == 0 {
			continue
		}
		ctx, cancel := timeout(2 * time.Second)
		index, err := lead.Group(id).ReadIndex(ctx)
		if err == nil {
			err = g.WaitApplied(ctx, index)
		}
		cancel()
		if err != nil || !reader.Alive() || !lead.Alive() {
			continue
		}
		times, err := Count(g, want)
		if err == nil && times == 0 && reader.Alive() && reader.Group(id) == g {
			s.T.Errorf("group %d: %d was acknowledged and not read at %s", id, want, reader.Name)
		}
		s.reads.Add(1)
	}
}

// reconcileLoop keeps moving the replicas to the nodes that should have them.
func (s *sim) reconcileLoop(id cluster.GroupID) {
	for s.pause(200 * time.Millisecond) {
		s.mu.Lock()
		places := slices.Clone(s.placements[id])
		s.mu.Unlock()
		ctx, cancel := timeout(3 * time.Second)
		_, _ = s.Reconcile(ctx, id, places) // errors are ignored, because the next step tries again
		cancel()
	}
}

// watch checks that each group has only one leader at a time.
func (s *sim) watch() {
	for s.pause(5 * time.Millisecond) {
		for id := range cluster.GroupID(simGroups) {
			s.CheckSingleLeader(id)
		}
	}
}

// fault injects one random fault or change.
func (s *sim) fault() {
	id := cluster.GroupID(s.rng.IntN(simGroups))
	if s.older != nil && s.rng.IntN(4) == 0 {
		s.forget()
		return
	}
	switch s.rng.IntN(16) {
	case 0:
		if l := s.leaseHolder(id); l != nil {
			ctx, cancel := timeout(time.Second)
			_ = l.Group(id).TransferLeadership(ctx, "")
			cancel()
		}
	case 1:
		names := Names(len(s.Processes()))
		s.rng.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
		s.mu.Lock()
		s.placements[id] = names[:3]
		s.mu.Unlock()
	case 2:
		s.addOrEraseNode()
	case 3, 4: // a leader without a log sends a snapshot to every replica that may lack an entry
		if l := s.leaseHolder(id); l != nil {
			ctx, cancel := timeout(time.Second)
			_ = l.Group(id).SecureDelete(ctx, nil)
			cancel()
		}
	default:
		s.Fault(s.rng)
	}
}

// forget restarts n1 with an older copy of its disk, or without the end of its write-ahead log.
func (s *sim) forget() {
	s.crashIfAlive("n1", 100)
	harm := []Harm{nil, Cut, Lose}[s.rng.IntN(3)]
	if harm == nil {
		s.SetDisk("n1", s.older)
		s.Restart("n1")
		return
	}

	s.HarmLog("n1", harm)
	s.Restart("n1")
	s.removeLeftovers("n1")
}

// removeLeftovers removes the replicas again that a node doesn't run. If it has lost the writes of a removal, it has
// their log without their state, and rightly refuses that as damaged.
func (s *sim) removeLeftovers(name string) {
	defer s.lockStarting()()

	l := s.Process(name)
	for id := range cluster.GroupID(simGroups) {
		if !l.Alive() || l.Group(id) != nil {
			continue
		}
		if err := l.RemoveGroup(id); err != nil {
			s.T.Errorf("remove group %d from %s: %v", id, name, err)
		}
	}
}

// addOrEraseNode adds a node, or replaces one by a node with an empty disk. Only one node at a time may have lost its
// disk, so it does nothing until all groups have their replicas.
func (s *sim) addOrEraseNode() {
	if n := len(s.Processes()); n < simMaxNodes {
		s.Add(fmt.Sprintf("n%d", n+1))
		return
	}
	if s.older != nil {
		return
	}
	for id := range cluster.GroupID(simGroups) {
		ctx, cancel := timeout(time.Second)
		done, err := s.Reconcile(ctx, id, s.placements[id])
		cancel()
		if !done || err != nil {
			return
		}
	}
	name := s.Processes()[s.rng.IntN(simMaxNodes)].Name
	s.crashIfAlive(name, 100)
	s.Add(name)
}
