package commandtest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// A partition is led by the node that an operator chooses, until the next rebalance.
func TestClusterTransfer(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		c.Node(0).Balanced(t)

		to := (c.Node(0).Leader(t, 1) + 1) % 3
		c.Node(0).Must(t, 200, "POST", "/api/cluster/partitions/1/transfer", fmt.Sprintf(`{"to":"node-%d"}`, to+1))
		servertest.Eventually(t, "the chosen node to lead", func() bool { return c.Node(2).Leader(t, 1) == to })
		servertest.Eventually(t, "the leader to report the lag of its followers", func() bool {
			return strings.Count(c.Node(to).Metrics(t), "\nedgerelay_follower_lag_entries{group=\"1\"") == 2
		})

		for partition, status := range map[string]int{"9": 404, "x": 404, "1": 400} {
			c.Node(1).Must(t, status, "POST", "/api/cluster/partitions/"+partition+"/transfer", `{"to":"nobody"}`)
		}

		c.Node(1).Must(t, 200, "POST", "/api/cluster/rebalance", "")
		servertest.Eventually(t, "every node to lead", func() bool { return countLeaders(c.Node(2).Cluster(t)) == 3 })
	})
}

func TestTransferAndRebalanceSayWhatHasMoved(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.StartCluster(t, 3).Node(0)
		run := func(line string) clitest.Result {
			n.Balanced(t)
			return clitest.Run(t, n.URL, strings.Fields("cluster "+line)...)
		}

		run("status").Want(t, 0, "node-1", "node-2", "node-3", "ready", "PARTITION")
		for _, partition := range []string{"1", "2", "3"} {
			run("transfer "+partition+" node-2").Want(t, 0, "PARTITION")
		}
		run("transfer 1 node-9").Want(t, 1, "must be a node that holds")

		for _, step := range []struct{ line, want string }{
			{"transfer 1 node-2", "node-2 already leads partition 1: nothing to do"},
			{"transfer 1 node-3", "of partition 1 from node-2 to node-3, after"},
			{"transfer 1 node-2", "of partition 1 from node-3 to node-2, after"},
			{"rebalance", " from node-2 to node-3"},
			{"rebalance", "the leaders are already spread evenly: nothing to do"},
		} {
			var after client.Cluster
			run(step.line+" -o json").Want(t, 0, step.want).JSON(t, &after)
			if step.line == "rebalance" && countLeaders(after) != 3 {
				t.Errorf("after a rebalance, the partitions are %+v", after.Partitions)
			}
		}
	})
}

// countLeaders returns how many nodes lead a partition.
func countLeaders(c client.Cluster) int {
	leaders := map[string]bool{}
	for _, p := range c.Partitions {
		if p.Leader != "" {
			leaders[p.Leader] = true
		}
	}
	return len(leaders)
}
