package metadata_test

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
)

// Events in new partitions can be read through a node that does not know these yet.
func TestReadWaitsForTheNewPlacement(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		n := r.NodeWithoutReplica()
		r.Publish(r.Nodes["n1"], "evt_1")
		members := &n.Service.Metadata.Members
		placed := members.Placement()
		before := *placed
		before.PartitionSet--
		members.SetPlacement(&before)
		time.AfterFunc(peer.LeaderWait/2, func() { members.SetPlacement(placed) })
		if found := r.Found(n, "evt_1"); found != 1 {
			r.Errorf("before the node knows the new partitions, the event is found %d times", found)
		}
	})
}
