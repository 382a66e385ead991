package reconcile_test

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
)

// A fourth node joins under load. It answers requests before it has any partition, then gets its replicas, and nothing
// is lost.
func TestFourthNodeJoinsUnderLoad(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.Put(r.Nodes["n1"], "w")
		l := r.Load(replicatest.NodeNames...)
		time.Sleep(2 * time.Second)
		n := r.AddNode("n4")
		r.WaitFor("n4 is ready", func() bool { return n.Service.Cluster.Ready() == nil })
		if a := r.Publish(n, "evt_at_once"); a.Matched != 1 {
			r.Errorf("through the new node: %+v", a)
		}
		if got := r.Found(n, "evt_at_once"); got != 1 {
			r.Errorf("the new node finds its own event %d times", got)
		}
		r.WaitFor("n4 has replicas", func() bool {
			return slices.ContainsFunc(r.Nodes["n1"].Service.Metadata.Members.Placement().Partitions, func(p relay.PartitionPlacement) bool { return slices.Contains(p.Replicas, "n4") })
		})
		for i, nodes := range r.Placed() {
			if len(nodes) != 3 {
				r.Errorf("partition %d is on %v", i, nodes)
			}
		}
		r.WaitFor("each node has three replicas and leads one partition", func() bool {
			for _, n := range r.Nodes {
				replicas, led := 0, 0
				for _, p := range n.Service.Partitions.Started() {
					if p.Raft() != nil {
						replicas++
					}
					if p.Leads() {
						led++
					}
				}
				if replicas != 3 || led != 1 {
					return false
				}
			}
			return true
		})
		l.End(r, "n1", "n2", "n3", "n4")
	})
}

// An additional node is ready immediately. Its partitions stay where they are until their copies are complete.
func TestNewNodeIsReadyBeforeItsReplicasArrive(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		n := r.AddNode("n4")
		r.WaitFor("a partition is moving", func() bool {
			return slices.ContainsFunc(n.Service.Partitions.Started(), func(p *partition.Partition) bool {
				return slices.Contains(p.Placement().Replicas, "n4") && !p.IsLocal()
			})
		})
		if err := n.Service.Cluster.FullyReplicated(); err != nil {
			r.Error(err)
		}
	})
}

// A node should give up a replica that is needed until another has caught up. In the meantime it still knows the
// leader.
func TestNeededReplicaIsNotReleased(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		leads := r.LeaderOf(0)
		rest := slices.DeleteFunc(slices.Clone(replicatest.NodeNames), func(n string) bool { return n == leads })
		updatePlacement(r, func(p *relay.Placement) {
			p.Partitions[0].Replicas = []string{leads, rest[0], "n4"} // n4 does not exist yet
		})
		n := r.Nodes[rest[1]].Service
		gives := n.Partitions.All()[0]
		r.WaitFor("the node knows the new placement", func() bool { return !gives.IsLocal() })
		for range 5 {
			time.Sleep(200 * time.Millisecond) // the node tries to release it each time
			if to, _ := gives.Leader(); to != leads {
				r.Errorf("%s is the leader, not %s", leads, to)
			}
		}
		if n.Partitions.All()[0].Raft() == nil {
			r.Error("the replica was released although it is needed")
		}
		// Another server may be removed, but not this one.
		p := r.Nodes[leads].Service.Partitions.Started()[0]
		for _, server := range []string{"n4/is not up", "n5/is not wanted any more"} {
			if err := p.Raft().AddNonvoter(r.Context(), server); err != nil {
				r.Fatal(err)
			}
		}
		request := append([]byte{0}, gives.Raft().ServerID()...) // partition 0
		if _, err := n.Metadata.Peers.Call(r.Context(), leads, peer.MethodReleaseReplica, request); err == nil || !strings.Contains(err.Error(), "is needed until another one has caught up") {
			r.Errorf("release of a voter that is needed: %v", err)
		}
	})
}

// A node is removed under load. Its leaderships and replicas move first, then the node ends. Nothing is lost.
func TestNodeIsRemovedUnderLoad(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.Put(r.Nodes["n1"], "w")
		r.AddNode("n4")
		r.Placed()
		l := r.Load("n1", "n2", "n3")
		removed := r.MetaLeader() // the hardest case
		through := replicatest.NodeNames[(slices.Index(replicatest.NodeNames, removed)+1)%3]
		for range 2 {
			if err := r.Nodes[through].Service.Cluster.RemoveNode(r.Context(), removed, false); err != nil {
				r.Fatal(err)
			}
		}
		r.WaitFor("the removed node is told", func() bool { return r.Nodes[removed].Removed.Load() })
		r.Kill(removed)
		r.WaitFor("the node is no longer listed", func() bool { return r.Nodes[through].Service.Metadata.Members.Node(removed) == nil })
		for i, nodes := range r.Placed() {
			if len(nodes) != 3 || slices.Contains(nodes, removed) {
				r.Errorf("partition %d is on %v", i, nodes)
			}
		}
		rest := slices.DeleteFunc([]string{"n1", "n2", "n3", "n4"}, func(n string) bool { return n == removed })
		for _, name := range rest {
			if g := r.Nodes[name].Service.Metadata.Raft(); len(g.Members()) != 3 || !metadata.Votes(g) {
				r.Errorf("%s: the metadata group has %+v", name, g.Members())
			}
		}
		l.End(r, rest...)
		err := r.Nodes[through].Service.Cluster.RemoveNode(r.Context(), removed, false)
		if peer.CodeOf(err) != relay.CodeNotFound {
			r.Errorf("removed again: %v", err)
		}
		if err := r.Nodes[through].Service.Cluster.RemoveNode(r.Context(), "n4", false); peer.CodeOf(err) != relay.CodeConflict {
			r.Errorf("one of three nodes can be removed: %v", err)
		}
		for range 2 { // as with a process supervisor
			startRemoved(r, removed)
		}
		for _, name := range rest {
			r.Kill(name)
		}
		for _, name := range rest {
			r.Restart(name)
		}
		r.Ready()
		for _, name := range rest {
			if r.Nodes[name].Removed.Load() {
				r.Errorf("%s counts as removed after all nodes were restarted", name)
			}
		}
	})
}

// startRemoved starts a node that was removed, and checks that the node learns of its removal.
func startRemoved(r *replicatest.Cluster, name string) {
	r.Helper()
	r.Nodes[name].Removed.Store(false)
	r.Restart(name)
	r.WaitFor(name+" is told that it was removed", func() bool { return r.Nodes[name].Removed.Load() })
	if _, err := r.Nodes[name].Node.RemoteExport(r.Context(), r.MetaLeader(), partition.FirstGroup); err == nil || !strings.Contains(err.Error(), "not a member") {
		r.Errorf("%s reads a partition: %v", name, err)
	}
	r.Kill(name)
}

// All nodes come back with new addresses at once. They find each other through --join, and record the new addresses.
func TestNodesFindEachOtherAtNewAddresses(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.Put(r.Nodes["n1"], "w")
		r.Publish(r.Nodes["n1"], "evt_before")
		for _, name := range replicatest.NodeNames {
			r.Kill(name)
		}
		r.AddressSuffix = "-elsewhere"
		for _, name := range replicatest.NodeNames {
			r.Restart(name)
		}
		r.Ready()
		if n := r.Found(r.Nodes["n3"], "evt_before"); n != 1 {
			r.Errorf("an earlier event is found %d times", n)
		}
		r.WaitFor("every node knows the new addresses", func() bool {
			for _, at := range replicatest.NodeNames {
				for _, n := range r.Nodes[at].Service.Metadata.Members.All() {
					if n.Address != n.ID+r.AddressSuffix {
						return false
					}
				}
			}
			return true
		})
	})
}

// A lagging member does not know a node that has just joined. It must not tell that node that it was removed.
func TestLaggingMemberDoesNotReportANewNodeAsRemoved(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		lags := replicatest.NodeNames[(slices.Index(replicatest.NodeNames, r.MetaLeader())+1)%3]
		r.Net.Isolate(lags, replicatest.NodeNames...)
		n := r.AddNode("n4")
		ask := func() (bool, error) {
			_, response, err := n.Node.CallAt(r.Context(), lags, peer.MethodIsMember, []byte(n.Node.ServerID()))
			return string(response) == "true", err
		}
		if belongs, err := ask(); err == nil {
			r.Errorf("%s is isolated, but answers %v", lags, belongs)
		}
		r.Net.Heal()
		r.WaitFor("the lagging node knows n4", func() bool {
			belongs, err := ask()
			if err == nil && !belongs {
				r.Fatalf("%s answers that n4 is not a member", lags)
			}
			return err == nil
		})
	})
}

// Two of three nodes are removed, and one of them is dead. The dead one goes first, because there would be no majority
// without the other.
func TestDeadNodeIsRemovedBeforeALiveOne(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.Publish(r.Nodes["n1"], "evt_1")
		r.Kill("n3")
		time.Sleep(5 * time.Second)
		for _, name := range []string{"n3", "n2"} {
			r.WaitFor(name+" is being removed", func() bool { return r.Nodes["n1"].Service.Cluster.RemoveNode(r.Context(), name, true) == nil })
		}
		r.WaitFor("n1 is the only node", func() bool { return len(r.Nodes["n1"].Service.Metadata.Members.All()) == 1 })
		if n := r.Found(r.Nodes["n1"], "evt_1"); n != 1 {
			r.Errorf("an earlier event is found %d times", n)
		}
	})
}

// A node rejoins with an empty disk just when its old row is about to be deleted. The new row is kept.
func TestNodeRejoinsWhileItsOldRowIsDeleted(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.AddNode("n4")
		r.Placed()
		m := r.Nodes[r.MetaLeader()].Service.Cluster
		if err := m.RemoveNode(r.Context(), "n4", false); err != nil {
			r.Fatal(err)
		}
		r.WaitFor("n4 is told that it was removed", func() bool { return r.Nodes["n4"].Removed.Load() })
		m = r.Nodes[r.MetaLeader()].Service.Cluster
		r.WaitFor("n4 has left the metadata group", func() bool { return !slices.Contains(metadata.NodesOf(m.Metadata.Raft()), "n4") })
		nodes, _ := m.ClusterStatus(r.Context())
		r.Kill("n4")
		n := &replicatest.Node{FS: vfs.NewCrashableMem(), Joins: true}
		r.Nodes["n4"] = n
		r.Open("n4")
		var admitting sync.WaitGroup
		admitting.Go(func() { // returns when no old lease is valid any more
			// It is refused until the cluster has noticed that the old server is gone. Bootstrap does not repeat a refused
			// request: it returns the error.
			r.WaitFor("n4 is admitted", func() bool { return m.AddNode(r.Context(), r.Member("n4")) == nil })
		})
		r.WaitFor("the new row of n4 exists", func() bool {
			row := m.Metadata.Members.Node("n4") // nil if the old one was deleted first
			return row != nil && row.RaftServerID == n.Node.ServerID()
		})
		if err := m.DeleteDeparted(r.Context(), nodes, "n4", time.Now().Add(-2*metadata.LeaseDuration)); err != nil {
			r.Fatal(err)
		}
		admitting.Wait()
		r.Join("n4")
		r.WaitFor("n4 is ready", func() bool { return n.Service.Cluster.Ready() == nil })
	})
}

// A node can leave even if the disks of all others are full: they take over its leaderships and replicas.
func TestNodeLeavesWhileOtherDisksAreFull(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.AddNode("n4")
		r.Placed()
		leaves := r.LeaderOf(0)
		for name, n := range r.Nodes {
			n.DiskFull.Store(name != leaves)
		}
		time.Sleep(2 * diskEvery)
		if err := r.Nodes[r.MetaLeader()].Service.Cluster.RemoveNode(r.Context(), leaves, false); err != nil {
			r.Fatal(err)
		}
		r.WaitFor("the removed node is told", func() bool { return r.Nodes[leaves].Removed.Load() })
	})
}
