package commandtest_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestDrainLastsUntilUndrain(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		n := c.Node(0)
		n.Settled(t, 3)

		clitest.Run(t, n.URL, "cluster", "drain", "node-9").Want(t, 1, "no such node")
		clitest.Run(t, n.URL, "cluster", "drain", "node-3").Want(t, 0, "leads nothing", "drained, ready")
		if leaders := n.Cluster(t).Nodes[2].Leaders; leaders > 0 {
			t.Errorf("the drained node leads %d groups", leaders)
		}
		if !strings.Contains(c.Node(2).Metrics(t), `edgerelay_node_problem{kind="drained"} 1`) {
			t.Error("the metrics lack the problem")
		}
		clitest.Run(t, n.URL, "cluster", "drain", "node-3").Want(t, 0)
		clitest.Run(t, n.URL, "cluster", "drain", "node-2").Want(t, 1, "undrain node-3 first")

		c.Node(2).Stop()
		c.Node(2).LoseDisk()
		c.Restart(2)
		clitest.Run(t, n.URL, "cluster", "status").Want(t, 0, "drained, ", "edgerelay cluster undrain node-3")

		clitest.Run(t, n.URL, "cluster", "undrain", "node-3").Want(t, 0, "not drained")
		servertest.Eventually(t, "a leader on node-3", func() bool { return n.Cluster(t).Nodes[2].Leaders > 0 })
		clitest.Run(t, n.URL, "audit").Want(t, 0, "cluster.drain", "cluster.undrain")
	})
}

func TestConcurrentDrainsLeaveAMajority(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		c.Node(0).Settled(t, 3)

		var drained atomic.Int32
		var wg sync.WaitGroup
		for i := range 3 {
			wg.Go(func() {
				if clitest.Run(t, c.Node(i).URL, "cluster", "drain", fmt.Sprint("node-", i+1)).Code == 0 {
					drained.Add(1)
				}
			})
		}
		wg.Wait()

		if drained.Load() != 1 {
			t.Errorf("%d of 3 nodes were drained", drained.Load())
		}
	})
}

func TestDrainFailsIfNoNodeTakesOver(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		url := serveCluster(t, `{"meta_leader":"n2","nodes":[{"id":"n1","drained":true}],
			"partitions":[{"id":1,"leader":"n1"},{"id":2,"leader":null,"replicas":["n1"]},{"id":3,"leader":"n2"}]}`)
		clitest.Run(t, url, "cluster", "drain", "n1").Want(t, 1, "has taken over partition 1, partition 2 yet")
	})
}

// serveCluster returns the URL of an API that has the given state of a cluster, and otherwise only empty lists.
func serveCluster(t *testing.T, cluster string) string {
	return servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		data := "[]"
		if strings.HasPrefix(r.URL.Path, "/api/cluster") {
			data = cluster
		}
		fmt.Fprintf(w, `{"success":true,"data":%s}`, data)
	})).URL
}
