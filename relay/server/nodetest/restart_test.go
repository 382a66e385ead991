package nodetest_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestOpenBreakerSurvivesARestartOfAllNodes(t *testing.T) {
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint(size, " nodes"), func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				c, all := servertest.GrowCluster(t, size), []int{0, 1, 2}[:size]
				<-time.After(time.Minute) // until the new nodes have their partitions
				rc := servertest.ReceiveOnceRepaired(t)
				path := "/api/webhooks/" + c.Node(0).Subscribe(t, rc.URL, "").ID
				status := func() any { return c.Node(0).Must(t, 200, "GET", path, "").Object(t)["status"] }
				servertest.Eventually(t, "the breaker to open", func() bool {
					c.Node(0).Must(t, 202, "POST", "/api/events/batch", servertest.Batch(2, func(int) string { return "" }))
					return status() == "breaker_open"
				})
				c.Node(0).Must(t, 202, "POST", "/api/events/batch", servertest.Batch(100, func(i int) string {
					return fmt.Sprintf(`,"id":"held-%d"`, i)
				}))
				<-time.After(3 * time.Second) // the first probe has failed
				for _, i := range all {
					c.Node(i).Kill()
				}
				c.Restart(all...)
				<-time.After(25 * time.Second)
				if got := status(); got != "breaker_open" {
					t.Errorf("the webhook is %v", got)
				}
				rc.Repaired.Store(true)
				servertest.Eventually(t, "the held deliveries", func() bool { events, _ := rc.Counts(); return events >= 100 })
			})
		})
	}
}

func TestRejectionsDoNotDecideAboutAHoldAfterARestart(t *testing.T) {
	for ordersGet, wantHold := range map[int]bool{500: true, 422: false} {
		t.Run(fmt.Sprint(ordersGet), func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				n := servertest.Start(t)
				rc := servertest.Receive(t, func(r *http.Request) int {
					if r.Header.Get("X-Webhook-Event") == "order.updated" {
						return 422
					}
					return ordersGet
				})
				path := "/api/webhooks/" + n.Subscribe(t, rc.URL, "").ID
				for range 40 {
					n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{}}`)
					<-time.After(time.Second)
				}

				n.Must(t, 202, "POST", "/api/events", `{"event":"order.updated","data":{}}`)
				<-time.After(10 * time.Millisecond)
				n = n.Restart()
				<-time.After(10 * time.Second)

				status := n.Must(t, 200, "GET", path, "").Object(t)["status"]
				if held := status == "breaker_open"; held != wantHold {
					t.Errorf("the webhook is %v", status)
				}
			})
		})
	}
}
