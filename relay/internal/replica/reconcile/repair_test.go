package reconcile_test

import (
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// withFiveNodes runs a test with five nodes. The nodes of the first partition come first in names.
func withFiveNodes(t *testing.T, test func(r *replicatest.Cluster, names []string)) {
	replicatest.WithOptions(t, func(opt *replica.Options) { opt.ReplaceDeadAfter = 0 }, func(r *replicatest.Cluster) {
		r.AddNode("n4")
		r.AddNode("n5")
		names := slices.Clone(r.Placed()[0])
		test(r, append(names, slices.DeleteFunc(r.Up(), func(name string) bool { return slices.Contains(names, name) })...))
	})
}

// Two nodes are cut off and keep running, so one of them still leads the old generation when they return.
func TestLeaderFromBeforeARepairAcceptsNothing(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	withFiveNodes(t, func(r *replicatest.Cluster, names []string) {
		cut, rest := names[:2], names[2:]
		for _, name := range cut {
			r.Net.Isolate(name, rest...)
		}
		time.Sleep(10 * time.Second)
		if lost, err := r.Nodes[rest[0]].Service.Cluster.Repair(r.Context()); err != nil || len(lost) == 0 {
			r.Fatalf("repaired %+v: %v", lost, err)
		}
		l := r.Load(names...)
		time.Sleep(2 * time.Second)
		r.Net.Heal()
		time.Sleep(5 * time.Second)
		l.Stop()
		r.Placed()
		l.End(r, names...)
	})
}

func TestPartitionThatOthersReachIsNotLost(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	withFiveNodes(t, func(r *replicatest.Cluster, names []string) {
		if leader := r.MetaLeader(); slices.Contains(names[:3], leader) { // all nodes must keep their metadata leases
			if err := r.Nodes[leader].Service.Metadata.Raft().TransferLeadership(r.Context(), names[3]); err != nil {
				r.Fatal(err)
			}
		}
		r.Net.Isolate(names[2], names[:2]...)
		time.Sleep(10 * time.Second)
		cut := r.Nodes[names[2]].Service.Cluster
		if lost, err := cut.Repair(r.Context()); err == nil {
			r.Errorf("repaired %+v", lost)
		}
		if err := cut.Ready(); err == nil || r.Nodes[names[3]].Service.Cluster.Ready() != nil {
			r.Errorf("only the node that is cut off must not be ready, which says %v", err)
		}
		r.Net.Heal()
		r.Ready()
	})
}

func TestNodesStayReadyDuringAFailover(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.Placed()
		r.Kill(slices.DeleteFunc(r.Up(), func(name string) bool { return name == r.MetaLeader() })[0])
		for range 100 {
			time.Sleep(100 * time.Millisecond)
			for _, name := range r.Up() {
				if err := r.Nodes[name].Service.Cluster.FullyReplicated(); err != nil {
					r.Fatalf("%s: %v", name, err)
				}
			}
		}
	})
}

func TestReplacementOfASilentNodeIsToldToWait(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		leader := r.MetaLeader()
		name := slices.DeleteFunc(r.Up(), func(name string) bool { return name == leader })[0]
		replacement := r.Member(name)
		replacement.RaftServerID = name + "/another-disk"
		add := func() error { return r.Nodes[leader].Service.Cluster.AddNode(r.Context(), replacement) }
		if e, ok := relay.AsError(add()); !ok || e.RetryAfter > 0 {
			r.Errorf("a second node with the name of a running one gets %v", e)
		}
		r.Net.Isolate(name, replicatest.NodeNames...)
		if e, ok := relay.AsError(add()); !ok || e.RetryAfter == 0 {
			r.Errorf("the replacement of a silent node gets %v", e)
		}
	})
}

// Releases before format 8 refuse any mark, so there is none while a node may go back to one of them.
func TestDirectoryRequiresTheFormatInUseOnceAllNodesAreUpgraded(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodesOf(t, state.Format7, func(r *replicatest.Cluster) {
		opensWithoutFormats := func() bool {
			disk := r.Nodes["n1"].FS.CrashClone(vfs.CrashCloneCfg{})
			node, err := cluster.Open(cluster.Options{Dir: "data", FS: disk, NodeID: "n1", Merge: partitionstate.MergeCounters})
			return err == nil && node.Close() == nil
		}
		r.Format = state.Format
		r.Nodes["n1"].Stop(r)
		r.Restart("n1")
		if !opensWithoutFormats() {
			r.Fatal("there is no way back, although the other nodes are not upgraded")
		}

		r.UpgradeTogether()
		if opensWithoutFormats() {
			r.Error("an older release opens the directory")
		}
	})
}
