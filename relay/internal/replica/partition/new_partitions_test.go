package partition_test

import (
	"io"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// A node that has not opened the new partitions yet lets publishers wait instead of rejecting them.
func TestPublishWaitsForNewPartitions(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		n := r.NodeWithoutReplica()
		n.Service.Partitions.ForgetLast()
		if _, err := n.Service.Publisher.Accept(r.Context(), []partitionstate.NewEvent{replicatest.Event("evt_1")}); err != nil {
			r.Error(err)
		}
	})
}

// Older partitions are asked for the ids that the publisher chose, and that must not change the order of a batch.
func TestBatchWithGivenAndGeneratedIDsKeepsItsOrderInNewPartitions(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		n := r.Nodes["n1"]
		r.Publish(n, "evt_1") // otherwise the old partitions are dropped at once
		if err := n.Service.Cluster.Repartition(r.Context(), 2); err != nil {
			r.Fatal(err)
		}
		r.WaitActive(n, 2)
		batch := []partitionstate.NewEvent{replicatest.Event("given"), replicatest.Event("generated")}
		batch[0].Event.OrderingKey, batch[1].Event.OrderingKey, batch[1].GeneratedID = "k", "k", true
		if got, err := n.Service.Publisher.Accept(r.Context(), batch); err != nil || got[1].Sequence != got[0].Sequence+1 {
			r.Errorf("%+v, %v", got, err)
		}
	})
}

// Events in new partitions can be read through a node that has not opened these yet.
func TestReadWaitsForNewPartitions(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		n := r.NodeWithoutReplica()
		r.Publish(r.Nodes["n1"], "evt_1")
		n.Service.Partitions.ForgetLast()
		if found := r.Found(n, "evt_1"); found != 1 {
			r.Errorf("before they are open, the event is found %d times", found)
		}
	})
}

// A backup waits until all placed partitions are open on this node.
func TestBackupWaitsForPlacedPartitions(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		n := r.NodeWithoutReplica().Service
		placed := n.Metadata.Members.Placement()
		n.Partitions.ForgetLast()
		if early := n.Partitions.Complete(); early != nil {
			r.Errorf("%d partitions count as complete, but there are %d", len(early), len(placed.Partitions))
		}
		h, write, err := n.Backup(r.Context())
		if err != nil {
			r.Fatal(err)
		}
		if err := write(io.Discard); err != nil || len(h.Groups) != 1+len(placed.Partitions) { // and the metadata group
			r.Errorf("%d groups are exported with %d partitions: %v", len(h.Groups), len(placed.Partitions), err)
		}
	})
}

// A delivery that was sent again in an old partition is visible to a dispatcher of a newer one immediately, even if the
// local replica lags. If it cannot be read, there is an error.
func TestPredecessorsAreCurrent(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		w := r.Put(r.Nodes["n1"], "w")
		key := replicatest.Event("evt_1")
		key.Event.OrderingKey = "k"
		r.WaitFor("the event is accepted", func() bool {
			_, err := r.Nodes["n1"].Service.Publisher.Accept(r.Context(), []partitionstate.NewEvent{key})
			return err == nil
		})
		if err := r.Nodes["n1"].Service.Cluster.Repartition(r.Context(), 3); err != nil {
			r.Fatal(err)
		}
		r.Ready()
		old := relay.Partition(1, "k", "evt_1", 4)
		leader := r.LeaderOf(old)
		lags := replicatest.NodeNames[(slices.Index(replicatest.NodeNames, leader)+1)%3]
		var src partitionstate.Leader
		r.WaitFor("the lagging node leads a new partition", func() bool {
			for _, d := range r.Nodes[lags].RunningDispatchers() {
				if d.HasPredecessors {
					src = d.Source
				}
			}
			return src != nil
		})
		known := func() (known bool, err error) {
			pending, err := src.PendingInPredecessors(map[uint32][]uint64{w.Ordinal: {relay.OrderingGroup("k")}})
			return len(pending[w.Ordinal]) > 0, err
		}
		r.WaitFor("nothing is pending in the old partition", func() bool {
			known, err := known()
			return !known && err == nil
		})
		r.Net.Isolate(lags, leader)
		if n, err := r.Nodes[leader].Service.Events.Resend(r.Context(), w, old, 1, partitionstate.ResendOptions{}); n != 1 || err != nil {
			r.Fatalf("%d deliveries are sent again: %v", n, err)
		}
		if known, err := known(); !known && err == nil {
			r.Error("the lagging node sees no pending delivery in the old partition")
		}
		r.Net.Heal()
		r.WaitFor("the pending delivery is visible", func() bool {
			known, err := known()
			return known && err == nil
		})
	})
}
