package reconcile_test

import (
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/bootstrap"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
)

// A node loses its disk and comes back under its name as another server, although the old server was a voter in all
// groups. Then a dead node is replaced automatically.
func TestLostDiskAndDeadNodeAreReplaced(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.Put(r.Nodes["n1"], "w")
		l := r.Load(replicatest.NodeNames...)
		time.Sleep(time.Second)
		r.Kill("n3")
		old := r.Nodes["n3"].Node.ServerID()
		time.Sleep(4 * time.Second)
		n := r.AddNode("n3")
		r.WaitFor("n3 has all its replicas again", func() bool { return n.Service.Cluster.FullyReplicated() == nil })
		for _, g := range leadersOf(r) {
			members := g.Members()
			if len(members) != 3 || slices.ContainsFunc(members, func(m cluster.Member) bool { return m.Server == old || !m.Voter }) {
				r.Errorf("the node reports that it is complete, but a group has %+v", members)
			}
		}
		r.AddNode("n4")
		r.Placed()
		r.Kill("n2")
		r.WaitFor("the dead node is replaced", func() bool { return r.Nodes["n1"].Service.Metadata.Members.Node("n2") == nil })
		startRemoved(r, "n2") // it was down when it was removed
		for i, nodes := range r.Placed() {
			if len(nodes) != 3 || slices.Contains(nodes, "n2") {
				r.Errorf("partition %d is on %v", i, nodes)
			}
		}
		l.End(r, "n1", "n3", "n4")
	})
}

// leadersOf returns the leader's replica of each group. The others may not know the latest members yet.
func leadersOf(r *replicatest.Cluster) []*cluster.Group {
	r.Helper()
	all := []*cluster.Group{r.Nodes[r.MetaLeader()].Service.Metadata.Raft()}
	for i := range r.Nodes["n1"].Service.Partitions.Started() {
		all = append(all, r.Nodes[r.LeaderOf(i)].Service.Partitions.Started()[i].Raft())
	}
	return all
}

// A partition waits for a dead node. Another node that loses its disk in the meantime becomes ready again when its
// replicas are complete.
func TestLostDiskIsReplacedWhileAnotherNodeIsDown(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		m := r.Nodes["n1"].Service
		if err := m.Cluster.AddNode(r.Context(), bootstrap.Member{Node: relay.Node{ID: "n4", Address: "n4", CommandFormat: r.Format}, RaftServerID: "n4/0"}); err != nil {
			r.Fatal(err)
		}
		updatePlacement(r, func(p *relay.Placement) { // it waits for n4
			p.Partitions[0].Replicas = []string{"n1", "n3", "n4"}
		})
		r.Kill("n3")
		time.Sleep(4 * time.Second)
		n := r.AddNode("n3")
		r.WaitFor("n3 is ready", func() bool { return n.Service.Cluster.FullyReplicated() == nil })
		if n := m.Metadata.Members.Node("n4"); n == nil || n.Leaving {
			r.Error("not before the dead one was removed")
		}
	})
}

// A dead node is replaced as soon as another node can take over, however long that takes.
func TestDeadNodeIsReplacedWhenAnotherJoins(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	const after = 5 * time.Minute
	replicatest.WithOptions(t, func(o *replica.Options) { o.ReplaceDeadAfter = after }, func(r *replicatest.Cluster) {
		dead := replicatest.NodeNames[0]
		if dead == r.MetaLeader() {
			dead = replicatest.NodeNames[1]
		}
		r.Kill(dead)
		time.Sleep(after + 10*time.Second) // only two are left, so the dead one is still needed
		if r.Nodes[r.MetaLeader()].Service.Metadata.Members.Node(dead) == nil {
			r.Fatal("the dead node was removed although no other can take over")
		}
		r.AddNode("n4")
		r.WaitFor("n4 replaces the dead node", func() bool { return r.Nodes[r.MetaLeader()].Service.Metadata.Members.Node(dead) == nil })
	})
}

// waitForDeadNode moves a replica of the first partition to n5, which died right after it joined. It returns the node
// that has to keep its replica until n5 is back.
func waitForDeadNode(r *replicatest.Cluster) (gives string) {
	r.Helper()
	r.AddNode("n4")
	r.Placed()
	r.AddNode("n5")
	r.Kill("n5")
	r.Placed()
	updatePlacement(r, func(p *relay.Placement) {
		all := slices.Clone(p.Partitions[0].Replicas)
		gives, all[2] = all[2], "n5"
		p.Partitions[0].Replicas = all
	})
	return gives
}

// A node gets a new replica even if it has to keep another one that should move away.
func TestReplicaArrivesWhileAnotherCannotLeave(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithOptions(t, func(o *replica.Options) { o.ReplaceDeadAfter = 0 }, func(r *replicatest.Cluster) {
		gives := waitForDeadNode(r)
		m := r.Nodes[r.MetaLeader()].Service
		lacks := slices.IndexFunc(m.Metadata.Members.Placement().Partitions, func(p relay.PartitionPlacement) bool { return p.Group > 1 && !slices.Contains(p.Replicas, gives) })
		updatePlacement(r, func(p *relay.Placement) {
			all := slices.Clone(p.Partitions[lacks].Replicas)
			all[2] = gives
			p.Partitions[lacks].Replicas = all
		})
		r.WaitFor("the new replica arrives", func() bool { return r.Nodes[gives].Service.Partitions.All()[lacks].IsLocal() })
	})
}
