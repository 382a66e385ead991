package reconcile_test

import (
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
)

// The placement spreads the preferred leaders, so every node leads partitions.
func TestEveryNodeLeadsPartitions(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.WaitFor("each partition is led by its preferred leader", func() bool {
			for _, name := range replicatest.NodeNames {
				led := 0
				for i, p := range r.Nodes[name].Service.Partitions.Started() {
					if p.Leads() {
						led++
						if r.Nodes[name].Service.Metadata.Members.Placement().Partitions[i].Replicas[0] != name {
							return false
						}
					}
				}
				if led == 0 {
					return false
				}
			}
			return true
		})
		n := r.Nodes["n1"].Service
		for i := range 1000 {
			if id := fmt.Sprint("evt_", i); n.Publisher.PrefersID(1, id) && !n.Partitions.Started()[relay.Partition(1, "", id, 4)].Leads() {
				r.Fatalf("PrefersID is true for %s, but another node leads its partition", id)
			}
		}
	})
}

// A node that leads a busy partition gives away its other one. When the load is gone, repeated rebalancing changes
// nothing.
func TestBusyNodeLeadsFewerPartitions(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		leads := func() (by map[string][]int) {
			by = map[string][]int{}
			for i, p := range r.Nodes["n1"].Service.Metadata.Members.Placement().Partitions {
				by[p.Replicas[0]] = append(by[p.Replicas[0]], i)
			}
			return by
		}
		busiest, hot := "", 0
		for name, parts := range leads() {
			if len(parts) == 2 {
				busiest, hot = name, parts[0]
			}
		}
		for i, sent := 0, 0; sent < 2000; i++ {
			if id := fmt.Sprint("evt_", i); relay.Partition(1, "", id, 4) == hot {
				r.Publish(r.Nodes[busiest], id)
				sent++
			}
		}
		balance := func() map[string][]int {
			if err := r.Nodes["n2"].Service.Cluster.Rebalance(r.Context()); err != nil {
				r.Fatal(err)
			}
			return leads()
		}
		for range 3 {
			if got := balance(); !slices.Equal(got[busiest], []int{hot}) || len(got) != 3 {
				r.Errorf("%s should lead only partition %d: %v", busiest, hot, got)
			}
		}
		r.WaitFor("the busy node leads only one partition", func() bool {
			for i, p := range r.Nodes[busiest].Service.Partitions.Started() {
				if p.Leads() != (i == hot) {
					return false
				}
			}
			return true
		})
		before := leads()
		time.Sleep(20 * time.Minute)
		if _, n := r.Nodes[busiest].Service.Partitions.Started()[hot].Load(); n != 0 {
			r.Errorf("after 20 idle minutes the load is %d", n)
		}
		if got := balance(); !reflect.DeepEqual(got, before) {
			r.Errorf("rebalancing without load changed %v to %v", before, got)
		}
	})
}
