package partition_test

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
)

func TestEraseFailsUntilEveryReplicaIsReachable(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.Put(r.Nodes["n1"], "w")
		sequence, partition := r.Publish(r.Nodes["n1"], "evt").Sequence, relay.Partition(1, "", "evt", 4)
		erase := func() error { return r.Nodes["n1"].Service.Events.Erase(r.Context(), partition, sequence) }
		r.Kill("n3")
		time.Sleep(10 * time.Second) // the others have lost their connections and elected leaders
		if erase() == nil {
			r.Fatal("erased while a replica is down")
		}
		if r.Nodes[r.LeaderOf(partition)].Log.Times(`peer=n3 error="the node is not reachable`) == 0 {
			r.Error("the log does not name the node")
		}
		r.Restart("n3")
		r.Ready()
		r.WaitFor("the event is erased", func() bool { return erase() == nil })
	})
}
