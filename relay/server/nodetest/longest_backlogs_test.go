package nodetest_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

func TestEveryNodeSumsTheBacklogsOfTheCluster(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		first := c.Node(0)
		first.Balanced(t)
		w := first.Subscribe(t, servertest.Respond(t, 200, ""), `,"paused":true,"fair_by":"data.shop"`)

		// The ordering keys spread each shop over the partitions.
		want := []client.GroupBacklog{{Name: "large", Waiting: 60}, {Name: "small", Waiting: 20}}
		for _, shop := range want {
			for i := range shop.Waiting {
				const event = `{"event":"order.created","ordering_key":"%s-%d","data":{"shop":%[1]q}}`
				first.Must(t, 202, "POST", "/api/events", fmt.Sprintf(event, shop.Name, i))
			}
		}

		waitForSums := func(n *servertest.Node) {
			servertest.Eventually(t, "the sums", func() bool {
				var stats client.Stats
				n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/stats", "").Into(t, &stats)
				return slices.Equal(stats.Groups, want)
			})
		}
		for i := range 3 {
			waitForSums(c.Node(i))
		}

		// The other nodes take over the partitions of a node that doesn't answer.
		c.Node(2).Freeze()
		defer c.Node(2).Thaw()
		waitForSums(first)
	})
}
