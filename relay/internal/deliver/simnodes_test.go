package deliver

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/bootstrap"
	"github.com/omnisales/edgerelay/relay/internal/replica/clock"
	"github.com/omnisales/edgerelay/relay/internal/replica/reconcile"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// The nodes of the simulation: three found the cluster, others join it and leave. They run on a clustertest.Cluster
// instead of a replicatest.Cluster, because that causes the faults.

const simMost = 5

// newSim starts three nodes.
func newSim(t *testing.T, seed uint64) *sim {
	if seed%2 == 0 { // so small that lanes fall behind
		return newSimWithBounds(t, seed, bounds{events: 16, deliveries: 64, bytes: 1 << 20, laneParked: 64, idleLanes: 64})
	}
	return newSimWithBounds(t, seed, windowBounds)
}

func newSimWithBounds(t *testing.T, seed uint64, b bounds) *sim {
	c := clustertest.New(t, seed, func(o *cluster.Options) {
		o.FlushBytes, o.Merge, o.Format = 128<<10, partitionstate.MergeCounters, state.Format
	})
	s := &sim{
		Cluster:     c,
		t:           t,
		rng:         rand.New(rand.NewPCG(seed, 8)),
		bounds:      b,
		peers:       map[string]string{},
		stop:        make(chan struct{}),
		nodes:       map[string]*simNode{},
		members:     map[string]bool{},
		removed:     map[string]string{},
		ahead:       map[string]time.Duration{},
		dispatchers: map[string]string{},
		started:     map[string][]string{},
		requestLog:  map[string][]string{},
		taken:       map[string]bool{},
		matched:     map[string]int{},
	}
	for _, name := range clustertest.Names(3) {
		server := s.Add(name).ServerID()
		s.voters, s.peers[name], s.members[server] = append(s.voters, server), name, true
	}
	s.rest = 80 * time.Millisecond << s.rng.IntN(4)
	s.OnStart(s.attach)
	s.eventually("three nodes have started", func() bool { return len(s.present()) == 3 })
	return s
}

func (s *sim) now(node string) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Now().Add(s.ahead[node])
}

// attach starts the replica and the engine of a process once its server is a member.
func (s *sim) attach(l *clustertest.Process) (end func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var n *simNode
	var wg sync.WaitGroup
	wg.Go(func() {
		if s.admit(ctx, l) {
			n = s.begin(l)
		}
	})
	return func() {
		cancel()
		if wg.Wait(); n != nil {
			n.CloseService()
		}
	}
}

// admit adds a server to the cluster if it is new or has lost its disk.
func (s *sim) admit(ctx context.Context, l *clustertest.Process) bool {
	member := bootstrap.Member{
		Node:         relay.Node{ID: l.Name, Address: l.Name, CommandFormat: state.Format},
		RaftServerID: l.ServerID(),
	}
	for {
		s.mu.Lock()
		is := s.members[member.RaftServerID]
		s.mu.Unlock()
		if is || ctx.Err() != nil {
			return is
		}
		for _, n := range s.present() {
			if n.addNode(ctx, member) {
				s.mu.Lock()
				s.members[member.RaftServerID] = true
				s.mu.Unlock()
				break
			}
		}
		select {
		case <-time.After(100 * time.Millisecond):
		case <-ctx.Done():
		}
	}
}

// addNode reports whether the node has added a member and is still running.
func (n *simNode) addNode(ctx context.Context, member bootstrap.Member) bool {
	defer n.recoverIfDead()
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	return n.Service.Cluster.AddNode(ctx, member) == nil && n.Alive()
}

// recoverIfDead is deferred by calls that read a node's stores. The simulation closes those of a dead node without
// waiting for such calls.
func (n *simNode) recoverIfDead() {
	if err := recover(); err != nil && n.Alive() {
		panic(err)
	}
}

func (s *sim) begin(l *clustertest.Process) *simNode {
	n := &simNode{Process: l, Instance: &replicatest.Instance{Node: l.Node, Registry: registry.New()}}
	n.Attach = func(opt *replica.Options, service *replica.Service, using *replica.Consumers) (detach func()) {
		n.engine = newEngine(opt, using, func(o *Options) {
			o.Client, o.Peers, o.Plugins = simClient{s, n}, service.Quotas, script{"sieve": sieve}
			o.MaxInFlight, o.MaxPerHost = 64, 64
			o.EgressPeers = replica.EgressPeers{Metadata: service.Metadata}
		})
		n.engine.bounds = s.bounds
		service.Cluster.Egress = n.engine.Egress.Problem
		using.Deliveries = starter(func(partition partitionstate.Leader, term uint64) partitionstate.Dispatcher {
			s.dispatcherStarted(n, partition, term)
			return n.engine.StartDispatcher(partition, term)
		})
		return n.engine.Close
	}
	n.Open(s.t, func(opt *replica.Options, _ *replica.Consumers) {
		opt.Self = relay.Node{ID: l.Name, Address: l.Name, CommandFormat: state.Format}
		opt.Founders, opt.Partitions = s.peers, simPartitions
		opt.Retention = func() time.Duration { return 24 * time.Hour }
		opt.Logger, opt.Clock = s.Logger(l.Name), clock.New(func() time.Time { return s.now(l.Name) })
		opt.Fatal = func(err error) {
			if !errors.Is(err, reconcile.ErrNodeRemoved) {
				s.t.Errorf("%s: fatal: %v", l.Name, err)
			}
			s.mu.Lock()
			defer s.mu.Unlock()
			s.removed[l.Name] = l.ServerID()
			s.left++
		}
		if slices.Contains(s.voters, l.ServerID()) {
			opt.Voters = s.voters
		}
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.nodes[l.Name] = n
	return n
}

// present returns the nodes that have not been told of their removal, alive or not.
func (s *sim) present() (all []*simNode) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(s.nodes)) {
		if n := s.nodes[name]; s.removed[name] != n.ServerID() {
			all = append(all, n)
		}
	}
	return all
}

// some returns a random present node.
func (s *sim) some(rng *rand.Rand) *simNode {
	all := s.present()
	return all[rng.IntN(len(all))]
}

// join adds a node to the cluster: one that was removed, a new one, or one that loses its disk first if all replicas
// are complete.
func (s *sim) join(ctx context.Context) {
	var name string
	s.mu.Lock()
	for _, n := range slices.Sorted(maps.Keys(s.nodes)) {
		if s.removed[n] == s.nodes[n].ServerID() {
			name = n
		}
	}
	s.mu.Unlock()
	switch lives := s.Processes(); {
	case name != "":
	case len(lives) < simMost:
		s.Add(fmt.Sprint("n", len(lives)+1))
		return
	case s.whole(ctx):
		name = lives[s.rng.IntN(simMost)].Name
	default:
		return
	}
	if s.Process(name).Alive() {
		s.Crash(name, 100)
	}
	s.Add(name)
}

// whole reports whether every node is ready and each partition is where it should be.
func (s *sim) whole(ctx context.Context) bool {
	n := s.some(s.rng)
	if !n.Alive() {
		return false
	}
	nodes, placed := n.Service.Cluster.ClusterStatus(ctx)
	if placed == nil || len(nodes) != simMost {
		return false
	}
	settled := map[uint32]bool{}
	for _, n := range nodes {
		if !n.Ready || n.Node.Leaving || !n.Groups[0].Voter {
			return false
		}
		for _, g := range n.Groups {
			settled[g.Group] = settled[g.Group] || g.PlacementVersion == placed.Version
		}
	}
	return !slices.ContainsFunc(
		placed.Partitions,
		func(p relay.PartitionPlacement) bool { return !settled[p.Group] || len(p.Replicas) < 3 },
	)
}
