package replica_test

import (
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
)

// A node with few or no replicas can make a backup, also while partitions move.
func TestNodeWithoutReplicasMakesABackup(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		l := r.Load(replicatest.NodeNames...)
		time.Sleep(time.Second)
		n := r.AddNode("n4")
		r.WaitFor("n4 is ready", func() bool { return n.Service.Cluster.Ready() == nil })
		check := func(name string) {
			t.Helper()
			want := l.Acked()
			s := restored(t, backupOf(r, name))
			checkRestored(r, s, want)
			s.Close(t)
		}
		for range 4 {
			check("n4")
			time.Sleep(500 * time.Millisecond)
		}
		holds := 0
		for _, nodes := range r.Placed() {
			if slices.Contains(nodes, "n4") {
				holds++
			}
		}
		if holds == 0 || holds == 4 {
			t.Fatalf("n4 has replicas of %d of 4 partitions: the test needs local and remote ones", holds)
		}
		for _, name := range []string{"n1", "n2", "n3", "n4"} {
			check(name)
		}
		l.Stop()
	})
}
