package nodetest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// waitMissing waits until the nodes together report that many missing replicas of open or closed partitions.
func waitMissing(t *testing.T, state string, want int, nodes ...*servertest.Node) {
	t.Helper()
	servertest.Eventually(t, fmt.Sprint(want, " missing replicas"), func() bool {
		sum := 0
		for _, n := range nodes {
			var missing int
			_, value, _ := strings.Cut(n.Metrics(t), `edgerelay_replicas_missing{state="`+state+`"}`)
			if _, err := fmt.Sscan(value, &missing); err != nil {
				t.Fatal(err)
			}
			sum += missing
		}
		return sum == want
	})
}

func TestReplicasOfADeadNodeAreMissing(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		c.Node(0).PublishOrder(t)
		c.Node(0).Must(t, 200, "POST", "/api/cluster/partitions", `{"partitions":2}`)

		c.Node(2).LoseDisk()
		waitMissing(t, "open", 2, c.Node(0), c.Node(1))
		waitMissing(t, "closed", 3, c.Node(0), c.Node(1))

		c.Restart(2)
		c.Node(0).Settled(t, 3)
		waitMissing(t, "open", 0, c.Node(0), c.Node(1), c.Node(2))
	})
}

func TestSingleNodeMissesReplicasOnlyWithJoin(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		servertest.OnOneNode(t, servertest.OwnTopology)
		n := servertest.Start(t)
		waitMissing(t, "open", 0, n)
		if found := fmt.Sprint(n.Cluster(t).Findings); strings.Contains(found, "only one node") {
			t.Errorf("without --join: %s", found)
		}

		n = n.Restart("--join", servertest.FreeAddress())
		waitMissing(t, "open", 2, n)
		if found := fmt.Sprint(n.Cluster(t).Findings); !strings.Contains(found, "only one node") {
			t.Errorf("with --join: %s", found)
		}
	})
}
