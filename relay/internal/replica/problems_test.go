package replica_test

import (
	"fmt"
	"maps"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
)

// Every node knows the failed deliveries of all partitions, also without a local replica, and only those of the tenant.
// A failing receiver is known to the node that owns the webhook's quota, and through it to all others.
func TestEveryNodeKnowsAllProblems(t *testing.T) {
	replicatest.DeadEvery.Store(1)
	defer replicatest.DeadEvery.Store(0)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		w := r.Put(r.Nodes["n1"], "w")
		r.AddNode("n4")
		r.Placed()
		const events = 40
		for i := range events {
			r.Publish(r.Nodes["n1"], fmt.Sprint("evt_", i))
		}
		want := map[uint32]relay.DeliveryCounts{w.Ordinal: {Failed: events}}
		sick := relay.DeliveryHealth{Status: "breaker_open", Since: 1, NextAt: 2}
		r.Nodes["n2"].SetUnhealthy(map[uint32]relay.DeliveryHealth{w.Ordinal: sick})
		for name, n := range r.Nodes {
			r.WaitFor("all failed deliveries are known to "+name, func() bool { return maps.Equal(n.Service.Events.DeliveryCounts(1), want) })
			r.WaitFor("the failing receiver is known to "+name, func() bool { return n.Service.Health.Unhealthy()[w.Ordinal] == sick })
			if got := n.Service.Events.DeliveryCounts(2); len(got) != 0 {
				r.Errorf("another tenant's failed deliveries: %v", got)
			}
		}
	})
}
