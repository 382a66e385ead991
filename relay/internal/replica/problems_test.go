package replica_test

import (
	"fmt"
	"maps"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
)

// Every node knows the failed deliveries of all partitions, also without a local replica, and only those asked for.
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
		own, other := relay.WebhookSet{Ordinals: []uint32{w.Ordinal}}, relay.WebhookSet{Ordinals: []uint32{w.Ordinal + 1}}
		for name, n := range r.Nodes {
			r.WaitFor("all failed deliveries are known to "+name, func() bool { return maps.Equal(n.Service.Events.DeliveryCounts(own), want) })
			r.WaitFor("the failing receiver is known to "+name, func() bool { return n.Service.Health.Unhealthy(own)[w.Ordinal] == sick })
			if got := n.Service.Events.DeliveryCounts(other); len(got) != 0 {
				r.Errorf("another webhook's failed deliveries: %v", got)
			}
		}
	})
}
