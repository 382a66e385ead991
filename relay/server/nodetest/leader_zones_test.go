package nodetest_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// waitLedBy waits until exactly these nodes lead partitions, and checks that this lasts.
func waitLedBy(t *testing.T, n *servertest.Node, want ...string) {
	t.Helper()
	leaders := func() (ids []string) {
		for _, p := range n.Cluster(t).Partitions {
			ids = append(ids, p.Leader)
		}
		slices.Sort(ids)
		return slices.Compact(ids)
	}

	servertest.Eventually(t, "the leaders to move", func() bool { return slices.Equal(leaders(), want) })
	time.Sleep(10 * time.Second)
	if got := leaders(); !slices.Equal(got, want) {
		t.Fatalf("the leaders have moved on to %v", got)
	}
	if leader := n.Cluster(t).MetaLeader; !slices.Contains(want, leader) {
		t.Errorf("%s leads the metadata group", leader)
	}
}

func TestLeadersStayInTheirZones(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartInZones(t, "us", "eu", "eu")
		far := c.Node(0)
		far.Must(t, 200, "POST", "/api/cluster/leader-zones", `{"zones":["eu"]}`)
		waitLedBy(t, far, "node-2", "node-3")

		far.Must(t, 409, "POST", "/api/cluster/partitions/1/transfer", `{"to":"node-1"}`)
		far.Must(t, 200, "POST", "/api/cluster/rebalance", "")
		far.Must(t, 200, "POST", "/api/cluster/partitions", `{"partitions":4}`)
		waitLedBy(t, far, "node-2", "node-3")

		c.Node(1).Stop()
		for _, p := range far.Cluster(t).Partitions {
			if p.Leader == "node-1" {
				t.Errorf("a planned stop has sent partition %d abroad", p.ID)
			}
		}
		c.Restart(1)
		c.Node(2).Kill()
		waitLedBy(t, far, "node-2")
		c.Restart(2)
		waitLedBy(t, far, "node-2", "node-3")

		far.Must(t, 200, "POST", "/api/cluster/leader-zones", `{"zones":[]}`)
		waitLedBy(t, far, "node-1", "node-2", "node-3")
	})
}

func TestOthersLeadWhileTheLeaderZoneIsDown(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartInZones(t, "eu", "us", "asia")
		c.Node(1).Must(t, 200, "POST", "/api/cluster/leader-zones", `{"zones":["eu"]}`)
		waitLedBy(t, c.Node(1), "node-1")

		c.Node(0).Kill()
		time.Sleep(10 * time.Second)
		c.Node(1).Must(t, 202, "POST", "/api/events", `{"event":"order.created","id":"o1","data":{}}`)

		c.Restart(0)
		waitLedBy(t, c.Node(1), "node-1")
	})
}

func TestHomeContinuesWithoutTheNodesAbroad(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartInZones(t, "us", "us", "eu1", "eu2", "asia")
		home := c.Node(2)
		home.Must(t, 200, "POST", "/api/cluster/leader-zones", `{"zones":["eu1","eu2"]}`)
		time.Sleep(time.Minute)
		home.Settled(t, 3)

		for _, i := range []int{0, 1, 4} {
			c.Node(i).Kill()
		}
		time.Sleep(15 * time.Second)
		for i := range 20 {
			home.Must(t, 202, "POST", "/api/events", fmt.Sprintf(`{"event":"order.created","id":"o%d","data":{}}`, i))
		}
	})
}
