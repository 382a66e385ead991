package nodetest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestFirstNodeWithAnEmptyDiskTakesItsOldPlace(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.GrowCluster(t, 3)
		c.Node(0).Subscribe(t, servertest.Receive(t, servertest.OK).URL, "")
		if nodes := c.Node(0).Settled(t, 3).Nodes; !nodes[0].WithoutJoin || nodes[1].WithoutJoin {
			t.Errorf("the nodes are %+v", nodes)
		}
		c.Node(0).LoseDisk()
		<-time.After(10 * time.Second)
		c.Restart(0)
		if receipt := c.Node(0).Must(t, 202, "POST", "/api/events", servertest.Order).Object(t); receipt["matched"] != 1.0 {
			t.Errorf("the receipt is %v", receipt)
		}
	})
}

func TestSecondClusterEndsWhenTheFirstReturns(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.GrowCluster(t, 3)
		c.Node(0).Settled(t, 3)
		c.Node(0).LoseDisk()
		c.Node(1).Kill()
		c.Node(2).Kill()
		c.Restart(0)
		c.Restart(1, 2)
		failure := c.Node(0).Failure()
		c.Node(1).Stop()
		c.Node(2).Stop()
		for _, err := range []error{failure, c.RestartToEnd(0)} {
			if err == nil || !strings.Contains(err.Error(), "second cluster") {
				t.Errorf("the node ends with %v", err)
			}
		}
	})
}

func TestForgottenNodeCannotStopAClusterInUse(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.GrowCluster(t, 4)
		c.Node(3).Settled(t, 3)
		c.Node(3).Kill()
		for i := range 3 {
			c.Node(i).LoseDisk()
		}
		c.Restart(0, 1, 2)
		c.Node(0).Subscribe(t, servertest.Receive(t, servertest.OK).URL, "")
		c.Node(3).RestartAlone()
		<-time.After(10 * time.Second)
		c.Node(0).PublishOrder(t)
	})
}

func TestNodesThatJoinLeadPartitionsWithinAMinute(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.GrowCluster(t, 3).Node(0)
		<-time.After(45 * time.Second)
		leaders := map[string]bool{}
		for _, p := range n.Cluster(t).Partitions {
			if p.State == "open" && p.Leader != "" {
				leaders[p.Leader] = true
			}
		}
		if len(leaders) != 3 {
			t.Errorf("only %v accept events", leaders)
		}
	})
}
