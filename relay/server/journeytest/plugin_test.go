package journeytest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

func TestPluginChangesTheEventBeforeItIsSigned(t *testing.T) {
	journey(t, func(t *testing.T, c *servertest.Cluster) {
		c.Node(0).Pushed(t, "set", "set_field")
		rc := newReceiver(t)
		w := c.Node(1).Subscribe(t, rc.URL, `,"plugins":[{"name":"set"}]`)

		const order = `{"event":"order.created","data":{"order_id":"ord_789","status":"new"}}`
		for i := range nodes {
			c.Node(i).Must(t, 202, "POST", "/api/events", order)
		}

		for _, got := range rc.Wait(t, nodes) {
			if data := dataOf(t, got); data["status"] != "reviewed" || data["order_id"] != "ord_789" {
				t.Errorf("received %s", got.Body)
			}
			checkSignatures(t, got, w.Secret)
		}
	})
}

func TestEndlessPluginFailsAtItsFuelLimit(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const fuel = 1_000_000
		c := servertest.StartCluster(t, nodes, "--plugin-fuel", "1000000")
		c.Node(0).Pushed(t, "probe", "probe")
		endless, other := newReceiver(t), newReceiver(t)
		w := c.Node(0).Subscribe(t, endless.URL, `,"max_retries":1,"plugins":[{"name":"probe","config":{"do":"spin"}}]`)
		c.Node(0).Subscribe(t, other.URL, "")

		other.awaitEvents(t, c.Node(1).PublishOrder(t))
		awaitFailure(t, c.Node(2), w.ID)

		var attempts []client.Attempt
		c.Node(2).Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/logs", "").Into(t, &attempts)
		if len(attempts) == 0 || !strings.Contains(attempts[0].Error, "fuel") {
			t.Errorf("the attempts are %+v", attempts)
		}

		run := c.Node(2).Must(t, 200, "POST", "/api/plugins/probe/test", `{"config":{"do":"spin"}}`).Object(t)
		if used := run["fuel"].(float64); used < fuel/2 || used > fuel {
			t.Errorf("the plugin was not stopped at %d units of fuel: %v", fuel, run)
		}
	})
}
