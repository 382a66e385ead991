package retention_test

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// A plugin is deleted only if all partitions could be asked for events that use it.
func TestGarbageCollectionNeedsAllPartitions(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		leader := r.Nodes[r.MetaLeader()]
		past := []registry.GCCandidate{{Plugin: &relay.Plugin{Tenant: 1, Name: "a", Version: 1}}}
		k := keeperOf(t, leader.Instance)
		unreferenced, err := k.FindUnreferenced(r.Context(), past)
		if err != nil || len(unreferenced) != 1 {
			r.Errorf("with all partitions available: %d of 1, %v", len(unreferenced), err)
		}
		for _, name := range replicatest.NodeNames {
			if r.Nodes[name] != leader {
				r.Kill(name)
			}
		}
		time.Sleep(3 * time.Second) // it leads no partition any more
		if unreferenced, err := k.FindUnreferenced(r.Context(), past); err == nil {
			r.Errorf("without a majority it would delete %d", len(unreferenced))
		}
	})
}
