package replica_test

import (
	"fmt"
	"testing"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/bootstrap"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Partitions that were created just before all nodes died exist only in the log. A recovery includes them. Otherwise
// they would have no leader, and nothing could be published.
func TestRecoveryIncludesNewPartitions(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		for i := range 20 { // so that the old partitions are kept
			r.Publish(r.Nodes["n1"], fmt.Sprint("evt_before_", i))
		}
		if err := r.Nodes["n1"].Service.Cluster.Repartition(r.Context(), 6); err != nil {
			r.Fatal(err)
		}
		for _, n := range r.Nodes {
			r.WaitActive(n, 6)
		}
		r.Publish(r.Nodes["n1"], "evt_1")
		r.WaitFor("n3 has the event", func() bool {
			return replicatest.Count(r, replicatest.Readers(r.Nodes["n3"].Service.Partitions), "evt_1") == 1
		})
		for _, name := range replicatest.NodeNames {
			r.Kill(name)
		}
		fs := r.Nodes["n3"].FS
		node, err := cluster.Open(cluster.Options{Dir: "data", FS: fs, NodeID: "n3", Merge: partitionstate.MergeCounters, Format: state.Format})
		if err != nil {
			r.Fatal(err)
		}
		remains, err := replica.InspectSurvivor(node, &bootstrap.Record{Partitions: 4})
		if err != nil {
			r.Fatal(err)
		}
		if len(remains.Groups) != 11 || len(remains.Lost) != 0 {
			r.Errorf("%d groups are left, and %v are lost", len(remains.Groups), remains.Lost)
		}
		if _, err := replica.Recover(node, "n3", remains, &bootstrap.Record{Partitions: 4}); err != nil {
			r.Fatal(err)
		}
		if err := node.Close(); err != nil {
			r.Fatal(err)
		}
		s := replicatest.OpenServiceWith(t, fs, func(opt *replica.Options, _ *replica.Consumers) { opt.Self.ID, opt.Voters = "n3", nil })
		defer s.Close(t)
		n := &replicatest.Node{Instance: s}
		r.WaitActive(n, 6)
		if a := r.Publish(n, "evt_1"); !a.Duplicate {
			r.Error("an acknowledged event was accepted again")
		}
	})
}
