package nodetest_test

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestClusterGrowsAndShrinksTwice(t *testing.T) {
	servertest.Run(t, func(t *testing.T) { growAndShrinkTwice(t, servertest.StartCluster(t, 3)) })
}

// growAndShrinkTwice takes three nodes under load to six and back, twice. The added nodes have the same names each
// time, at new addresses. One webhook is paused meanwhile, so its keys have deliveries in every partition set. If a
// node ends by itself, the test fails when it stops that node.
func growAndShrinkTwice(t *testing.T, c *servertest.Cluster) *servertest.Traffic {
	const eventsPerSize = 20

	traffic := servertest.NewTraffic(t, c.Node(0).API)
	release := traffic.Backlog()
	traffic.Start(time.Second)
	traffic.Wait(eventsPerSize)

	for round := 1; round <= 2; round++ {
		began := time.Now()
		c.AddNodes(6)
		traffic.Through(c.APIs()...)
		grown := c.Node(0).AllLead(t, 6)
		if took := time.Since(began); took > time.Minute {
			t.Errorf("growth %d: the nodes had their shares after %v, want a minute at most", round, took)
		}
		traffic.Wait(eventsPerSize)

		c.Shrink(3)
		traffic.Through(c.APIs()...)
		servertest.Eventually(t, "fewer open partitions", func() bool { return c.Node(0).AllLead(t, 3) < grown })
		traffic.Wait(eventsPerSize)
	}

	release()
	traffic.Finish()
	return traffic
}
