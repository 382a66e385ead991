package replica_test

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
)

// Every node adds the counters of all nodes that answer, for this version only.
func TestPluginStatsIncludeAllNodes(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		for i, name := range replicatest.NodeNames {
			own := relay.PluginStats{Tenant: 1, Name: "a", Version: 2, Calls: []uint64{1, 10, 100}[i], Errors: 1, Memory: int64(i)}
			other := own
			other.Tenant = 2
			r.Plugins[name].Calls = []relay.PluginStats{other, own}
		}
		count := func(name string) relay.PluginStats {
			s := r.Plugins[name].Stats()[1]
			r.Nodes[name].Service.Health.AddPluginStats(&s)
			return s
		}
		for _, name := range replicatest.NodeNames {
			if s := count(name); s.Calls != 111 || s.Errors != 3 || s.Memory != 2 {
				r.Errorf("%s reports %+v", name, s)
			}
		}
		r.Kill("n3")
		time.Sleep(2 * time.Second) // the last answers are used for one second
		if s := count("n1"); s.Calls != 11 {
			r.Errorf("without n3: %+v", s)
		}
	})
}
