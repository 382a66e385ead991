package reconcile_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/bootstrap"
	"github.com/omnisales/edgerelay/relay/internal/replica/clock"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// The number of partitions changes under load, up and down. No publish is rejected, and an id is accepted once over all
// partition sets.
func TestRepartitionUnderLoad(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.Put(r.Nodes["n1"], "w")
		var mu sync.Mutex
		slowest, accepted, stop := time.Duration(0), 0, make(chan struct{})
		var publishing sync.WaitGroup
		for i, name := range replicatest.NodeNames {
			publishing.Go(func() {
				for n := 0; ; n++ {
					select {
					case <-stop:
						return
					case <-time.After(time.Duration(20+i) * time.Millisecond):
					}
					batch := []partitionstate.NewEvent{replicatest.Event(fmt.Sprintf("evt_%s_%d", name, n)), replicatest.Event(fmt.Sprintf("evt_of_all_%d", n/3)), replicatest.Event(fmt.Sprintf("evt_%s_%d", name, n/2))}
					if n%2 == 0 {
						batch = batch[:1]
					}
					began := time.Now()
					got, err := r.Nodes[name].Service.Publisher.Accept(context.Background(), batch)
					if err != nil || slices.ContainsFunc(got, func(a partitionstate.Accepted) bool { return a.Sequence == 0 || a.Conflict }) {
						r.Errorf("through %s: %+v, %v", name, got, err)
					}
					mu.Lock()
					slowest, accepted = max(slowest, time.Since(began)), accepted+len(got)
					mu.Unlock()
				}
			})
		}
		for i, partitions := range []int{6, 6, 2, 5} {
			time.Sleep(time.Second)
			if err := r.Nodes[replicatest.NodeNames[i%3]].Service.Cluster.Repartition(r.Context(), partitions); err != nil {
				r.Fatal(err)
			}
			for _, n := range r.Nodes {
				r.WaitActive(n, partitions)
			}
		}
		time.Sleep(time.Second)
		close(stop)
		publishing.Wait()
		for _, id := range []string{"evt_n1_0", "evt_n2_50", "evt_n3_100", "evt_of_all_0", "evt_of_all_20", "evt_of_all_60"} {
			other := replicatest.Event(id)
			other.Digest[0]++
			for _, n := range r.Nodes {
				got, err := n.Service.Publisher.Accept(r.Context(), []partitionstate.NewEvent{replicatest.Event(id), other})
				if err != nil || !got[0].Duplicate || !got[1].Conflict || r.Found(n, id) != 1 {
					r.Errorf("%s again: %+v, %v, found %d times", id, got, err, r.Found(n, id))
				}
			}
		}
		if slowest > 500*time.Millisecond {
			r.Errorf("the slowest publish took %s", slowest)
		}
		r.Logf("%d events accepted, the slowest in %s", accepted, slowest)
	})
}

// The metadata leader dies between any two steps of a repartitioning. The next leader continues, and no event is lost
// or accepted twice.
func TestRepartitionContinuesAfterLeaderDeaths(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.Put(r.Nodes["n1"], "w")
		l := r.Load(replicatest.NodeNames...)
		for i, dies := range []string{"placed", "one is closed", "all are closed", "begun"} {
			time.Sleep(time.Second)
			name := r.MetaLeader()
			leader := r.Nodes[name].Service
			var placed *relay.Placement
			r.WaitFor("the next partitions are placed", func() bool {
				var nodes []relay.NodeStatus
				nodes, placed = leader.Cluster.ClusterStatus(r.Context())
				return leader.Cluster.PlaceNextSet(r.Context(), nodes, placed, 3+i) == nil
			})
			for j, p := range leader.Partitions.InSet(placed.PartitionSet) {
				if dies == "all are closed" || dies == "one is closed" && j == 1 {
					r.WaitFor("the partition is closed", func() bool {
						_, err := p.ProposeAtLeader(r.Context(), (&partitionstate.ClosePartition{Stamp: time.Now().UnixMilli()}).Encode())
						return err == nil
					})
				}
			}
			if dies == "begun" {
				r.WaitFor("the new partitions are active", func() bool { return leader.Metadata.Members.Placement().PartitionSet > placed.PartitionSet })
			}
			r.Kill(name)
			other := r.Nodes[replicatest.NodeNames[(slices.Index(replicatest.NodeNames, name)+1)%3]]
			r.WaitActive(other, 3+i)
			r.Restart(name)
			r.Ready()
		}
		l.End(r, replicatest.NodeNames...)
		acked := l.Acked()
		for _, id := range acked[:min(200, len(acked))] {
			if a := r.Publish(r.Nodes["n2"], id); !a.Duplicate {
				r.Errorf("%s was accepted again", id)
			}
		}
	})
}

func followingNodes(o *replica.Options) {
	o.Partitions = 3
	o.AutoRepartitionAfter = 10 * time.Second
	o.ReplaceDeadAfter = 0
}

func addAndWaitForShare(r *replicatest.Cluster, name string) {
	r.Helper()
	n := r.AddNode(name)
	r.WaitFor(name+" leads an open partition", func() bool {
		return slices.ContainsFunc(n.Service.Partitions.Active(), (*partition.Partition).Leads)
	})
}

func removeAndWait(r *replicatest.Cluster, name string) {
	r.Helper()
	n := r.Nodes["n1"].Service
	r.WaitFor(name+" is leaving", func() bool { return n.Cluster.RemoveNode(r.Context(), name, false) == nil })
	r.WaitFor(name+" has left", func() bool { return n.Metadata.Members.Node(name) == nil })
	r.Kill(name)
}

func TestPartitionsFollowTheNodesUpAndDown(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithOptions(t, followingNodes, func(r *replicatest.Cluster) {
		n := r.Nodes["n1"]
		r.Publish(n, "evt_1") // keeps the closed sets

		for _, name := range []string{"n4", "n5"} {
			addAndWaitForShare(r, name)
			r.WaitActive(n, 4)
			all := r.Placed()
			if closed := all[:len(all)-4]; slices.Contains(slices.Concat(closed...), name) {
				r.Errorf("closed partitions were copied to %s: %v", name, closed)
			}

			removeAndWait(r, name)
			r.WaitActive(n, 3)
		}

		r.Kill("n3")
		<-time.After(25 * time.Second)
		r.Restart("n3")
		<-time.After(25 * time.Second)
		if set := n.Service.Metadata.Members.Placement().PartitionSet; set != 4 {
			r.Errorf("four changes and a restart have started %d sets", set)
		}
	})
}

func TestChosenPartitionsStayWhenANodeLeaves(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithOptions(t, followingNodes, func(r *replicatest.Cluster) {
		n := r.Nodes["n1"].Service
		addAndWaitForShare(r, "n4")
		if err := n.Cluster.Repartition(r.Context(), 4); err != nil {
			r.Fatal(err)
		}

		removeAndWait(r, "n4")
		<-time.After(25 * time.Second)
		if open := len(n.Partitions.Active()); open != 4 {
			r.Errorf("%d partitions although an operator has chosen 4", open)
		}
	})
}

func TestClosedPartitionsLeaveANodeThatLacksSpace(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithOptions(t, followingNodes, func(r *replicatest.Cluster) {
		r.Publish(r.Nodes["n1"], "evt_1")
		addAndWaitForShare(r, "n4")

		r.Nodes["n2"].DiskFull.Store(true)
		r.WaitFor("a closed partition has moved from n2 to n4", func() bool {
			return slices.ContainsFunc(r.Nodes["n4"].Service.Partitions.InSet(0), func(p *partition.Partition) bool {
				return p.IsLocal() && !slices.Contains(p.Placement().Replicas, "n2")
			})
		})
	})
}

func TestRepartitionNeedsAValidCount(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		n := r.Nodes["n1"].Service
		for partitions, want := range map[int]string{0: relay.CodeInvalid, 65: relay.CodeInvalid, 4: ""} {
			if err := n.Cluster.Repartition(r.Context(), partitions); peer.CodeOf(err) != want {
				r.Errorf("%d partitions: %v", partitions, err)
			}
		}
	})
}

// With three nodes, new partitions are not created on two of them, because the next failure would make them
// unavailable.
func TestRepartitionWaitsForNodes(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.Kill("n3")
		time.Sleep(10 * time.Second)
		n := r.Nodes["n1"].Service
		if err := n.Cluster.Repartition(r.Context(), 2); peer.CodeOf(err) != relay.CodeConflict || len(n.Partitions.All()) != 4 {
			r.Errorf("with a dead node: %v, and there are %d partitions", err, len(n.Partitions.All()))
		}
		r.Restart("n3")
		r.WaitFor("the repartitioning succeeds", func() bool { return n.Cluster.Repartition(r.Context(), 2) == nil })
	})
}

// One initial voter of a new partition is dead, and another should give up its replica before it has opened it. The
// partition still starts.
func TestPartitionStartsOnItsInitialVoters(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.Kill("n3")
		updatePlacement(r, func(p *relay.Placement) {
			last := p.Partitions[len(p.Partitions)-1]
			p.Partitions = append(p.Partitions, relay.PartitionPlacement{Group: last.Group + 1, Replicas: []string{"n1"}, Epoch: 1, Voters: r.Voters})
		})
		r.WaitFor("the new partition is active", func() bool { return r.Nodes["n1"].Service.Metadata.Members.Placement().PartitionSet == 1 })
	})
}

// Once there are several partition sets, a program that does not know them cannot join, and neither can an upgraded
// node that went back to the old version.
func TestOlderProgramCannotJoinAfterRepartitioning(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)

	// Old programs open a directory of any format, so only the node's record has the old format.
	format := state.Format
	replicatest.WithOptions(t, func(o *replica.Options) { o.Self.CommandFormat = format }, func(r *replicatest.Cluster) {
		n := r.Nodes["n1"].Service
		if err := n.Cluster.Repartition(r.Context(), 2); err != nil {
			r.Fatal(err)
		}
		if err := n.Cluster.AddNode(r.Context(), bootstrap.Member{Node: relay.Node{ID: "n4", Address: "n4", CommandFormat: state.FormatPartitionSets - 1}, RaftServerID: "n4"}); peer.CodeOf(err) != relay.CodeConflict {
			r.Errorf("an older program joins: %v", err)
		}
		r.Kill("n3")
		format = state.FormatPartitionSets - 1
		r.Restart("n3")
		time.Sleep(time.Minute)
		if r.Nodes["n3"].Service.Partitions.All() != nil || !n.Metadata.FormatActive(state.Format) {
			r.Error("a node that went back to an older version opens its partitions")
		}
	})
}

// Old partitions exist while they have data, then are deleted from every disk, also of a node that was down.
func TestDrainedPartitionsAreDeleted(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.Put(r.Nodes["n1"], "w")
		for i := range 20 {
			r.Publish(r.Nodes["n1"], fmt.Sprint("evt_", i))
		}
		if err := r.Nodes["n2"].Service.Cluster.Repartition(r.Context(), 2); err != nil {
			r.Fatal(err)
		}
		time.Sleep(3 * time.Minute)
		if n := len(r.Nodes["n1"].Service.Partitions.All()); n != 6 || r.Found(r.Nodes["n1"], "evt_7") != 1 {
			r.Errorf("%d partitions while the first four have data", n)
		}
		down := replicatest.NodeNames[(slices.Index(replicatest.NodeNames, r.MetaLeader())+1)%3]
		r.Kill(down)
		for range 30 { // retention runs once for each hour
			r.ClockAhead.Add(int64(time.Hour))
			time.Sleep(retainEvery)
		}
		r.WaitFor("the old partitions are dropped", func() bool { return r.Nodes[r.MetaLeader()].Service.Metadata.Members.Placement().DroppedCount == 4 })
		r.Restart(down)
		r.Ready()
		for name, n := range r.Nodes {
			r.WaitFor(name+" has only the last two partitions", func() bool {
				for id := cluster.GroupID(1); id < 7; id++ {
					if holds, err := n.Node.HasGroup(id); err != nil || holds != (id > 4) {
						return false
					}
				}
				return len(n.Service.Partitions.All()) == 2
			})
			if first, count := n.Service.Quotas.OwnerPartitions(); first != 4 || count != 2 {
				r.Errorf("%s: %d partitions own quotas, starting at %d", name, count, first)
			}
			if r.Found(n, "evt_7") != 0 || r.Publish(n, "evt_of_"+name).Duplicate || r.Found(n, "evt_of_"+name) != 1 {
				r.Errorf("%s does not work normally", name)
			}
		}
	})
}

// A single node can change its number of partitions, too, and remembers it after a restart.
func TestSingleNodeRepartitions(t *testing.T) {
	fs := vfs.NewMem()
	s := replicatest.OpenService(t, fs)
	for i, partitions := range []int{1, 4, 2} {
		replicatest.Eventually(t, func() bool { // the node rejects requests for a moment after the machine was stalled
			return s.Service.Cluster.Repartition(t.Context(), partitions) == nil
		})
		if got := len(s.Service.Partitions.Active()); got != partitions {
			t.Errorf("%d partitions, not %d", got, partitions)
		}
		for j := range 10 * (i + 1) {
			var got []partitionstate.Accepted
			var err error
			replicatest.Eventually(t, func() bool {
				got, err = s.Service.Publisher.Accept(t.Context(), []partitionstate.NewEvent{replicatest.Event(fmt.Sprint("evt_", j))})
				code := peer.CodeOf(err)
				return code != relay.CodeMetaUnavailable && code != relay.CodeUnavailable
			})
			if err != nil || got[0].Duplicate != (j < 10*i) {
				t.Errorf("evt_%d: %+v, %v", j, got, err)
			}
		}
		s.Close(t)
		s = openSlowly(t, fs)
		oldest := 0
		for _, d := range s.Dispatchers {
			if !d.HasPredecessors {
				oldest++
			}
		}
		// Otherwise events of an ordering key could overtake older ones.
		if all := len(s.Service.Partitions.All()); oldest != 1 || len(s.Dispatchers) != all {
			t.Errorf("%d of %d dispatchers have no predecessors, but only the first of %d partitions has none", oldest, len(s.Dispatchers), all)
		}
	}
	s.Close(t)
}

// openSlowly opens each partition only when the previous one can lead.
func openSlowly(t *testing.T, fs vfs.FS) *replicatest.Instance {
	t.Helper()
	s := replicatest.OpenServiceWith(t, fs, func(opt *replica.Options, _ *replica.Consumers) {
		node := opt.Node
		opt.Clock = clock.New(func() time.Time {
			for id := partition.FirstGroup; node.Group(id+1) != nil; id++ {
				replicatest.Eventually(t, node.Group(id).LeaseValid)
			}
			return time.Now()
		})
	})
	replicatest.Eventually(t, func() bool { return s.Service.Cluster.Ready() == nil })
	return s
}
