package peer_test

import (
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
)

// Two concurrent readers wait for the same calls. In virtual time, this must not block on a sync.Mutex.
func TestConcurrentReadersShareCalls(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.Net.Cut("n2", "n1")
		cache := peer.NewCache[[]relay.PluginStats](r.Nodes["n1"].Service.Metadata.Peers, peer.MethodPluginStats)
		began := time.Now()
		var asking sync.WaitGroup
		for range 2 {
			asking.Go(func() { cache.Get() })
		}
		asking.Wait()
		if took := time.Since(began); took > 2*peer.CacheTimeout {
			r.Errorf("the calls took %s", took)
		}
	})
}
