package nodetest_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Two nodes with --join can join a node that started alone. They replicate its data, and then the first node may fail.
func TestClusterOfOneGrows(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		address := servertest.FreeAddress()
		first := servertest.Start(t, "--cluster-addr", address)
		hook := first.Subscribe(t, servertest.Receive(t, servertest.OK).URL, "")
		first.Must(t, 202, "POST", "/api/events", `{"event":"order.created","id":"before","data":{}}`)

		second := servertest.Start(t, "--node-id", "node-2", "--join", address, "--bootstrap-expect", "2")
		third := servertest.Start(t, "--node-id", "node-3", "--join", address, "--bootstrap-expect", "3")
		second.Settled(t, 3)
		servertest.Eventually(t, "every node to vote", func() bool {
			c := second.Cluster(t)
			return !slices.ContainsFunc(c.Nodes, func(n client.Node) bool { return n.Voters != len(c.Partitions)+1 })
		})

		first.Kill()
		second.Must(t, 202, "POST", "/api/events", `{"event":"order.created","id":"after","data":{}}`)
		for _, id := range []string{"before", "after"} {
			servertest.Eventually(t, "the delivery of "+id, func() bool {
				a := third.Ask(t, "GET", "/api/events/"+id, "")
				return a.Status == 200 && strings.Contains(a.Raw, hook.ID) && strings.Contains(a.Raw, `"succeeded"`)
			})
		}

		first = first.Restart("--cluster-addr", address)
		servertest.Eventually(t, "three ready nodes", func() bool {
			nodes := first.Cluster(t).Nodes
			return len(nodes) == 3 && !slices.ContainsFunc(nodes, func(n client.Node) bool { return n.Status != "ready" })
		})
	})
}
