package routetest_test

import (
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// Webhooks are listed with the numbers of their pending and failed deliveries, also those that are paused.
func TestWebhooksHaveDeliveryCounts(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		paused := n.Subscribe(t, servertest.Respond(t, 200, ""), `,"paused":true`)
		dead := n.Subscribe(t, servertest.Respond(t, 500, ""), `,"max_retries":1`)
		well := n.Subscribe(t, servertest.Respond(t, 200, ""), "")
		n.PublishOrder(t)
		n.PublishOrder(t)
		type counted struct {
			ID      string
			Pending int
			Failed  int `json:"failed_deliveries"`
		}
		want := []counted{{well.ID, 0, 0}, {dead.ID, 0, 2}, {paused.ID, 2, 0}}
		servertest.Eventually(t, "the numbers in the list", func() bool {
			var rows []counted
			n.Must(t, 200, "GET", "/api/webhooks", "").Into(t, &rows)
			return len(rows) == 3 && rows[0] == want[0] && rows[1] == want[1] && rows[2] == want[2]
		})
		one := n.Must(t, 200, "GET", "/api/webhooks/"+paused.ID, "")
		var got counted
		if one.Into(t, &got); got != want[2] {
			t.Errorf("a single webhook: %+v, want %+v", got, want[2])
		}
		n.Must(t, 200, "PATCH", "/api/webhooks/"+paused.ID, `{"name":"renamed","pending":7,"failed_deliveries":7}`)
		if rows := problems(t, n, "?webhook_id="+dead.ID); len(rows) != 1 || rows[0].Failed != 2 {
			t.Errorf("the problem of one webhook: %+v", rows)
		}
		if rows := problems(t, n, "?webhook_id="+well.ID); len(rows) != 0 {
			t.Errorf("a webhook without a problem: %+v", rows)
		}
	})
}
