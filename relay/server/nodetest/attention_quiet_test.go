package nodetest_test

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestResentEventsAreNotLateAtOnce(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		settings := `,"filter":"data.sum > 1","rate_limit":{"per_second":0.01,"burst":1}`
		path := "/api/webhooks/" + n.Subscribe(t, servertest.Respond(t, 200, ""), settings).ID
		for range 10 {
			n.PublishOrder(t)
		}
		<-time.After(relay.LateAfter)

		n.Must(t, 200, "PATCH", path, `{"filter":"true"}`)
		n.Must(t, 200, "POST", path+"/unsent/resend", "")
		<-time.After(2 * time.Minute)
		wantAttention(t, n, relay.Attention{})

		<-time.After(relay.LateAfter - time.Minute)
		wantAttention(t, n, relay.Attention{Webhooks: 1, Late: 1})
	})
}

func TestPartialRepairIsNotAnnounced(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var alerts atomic.Int32
		rc := servertest.Receive(t, func(*http.Request) int {
			alerts.Add(1)
			return 200
		})
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"Alerts","url":"`+rc.URL+`","events":["delivery.*"]}`)

		w := n.Subscribe(t, servertest.Respond(t, 200, ""), `,"filter":"data.sum > 1","paused":true`)
		n.PublishOrder(t)
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"sum":2}}`)
		rc.Wait(t, 1)

		n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"paused":false}`)
		<-time.After(6 * time.Minute)
		wantAttention(t, n, relay.Attention{Webhooks: 1, Unsent: 1})
		if got := alerts.Load(); got != 1 {
			t.Errorf("%d system events have arrived", got)
		}
	})
}

func TestRollingRestartNeedsNoAttention(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		c.Node(0).Subscribe(t, servertest.Respond(t, 200, ""), "")

		for i := range 3 {
			c.Node(i).Stop()
			c.Node((i + 1) % 3).PublishOrder(t)
			c.Restart(i)
			c.Node(i).PublishOrder(t)
			wantAttention(t, c.Node(i), relay.Attention{})
		}
	})
}

// The events fill more than one of the chunks in which they are counted.
func TestManyUnsentEventsAreCountedAndDismissedByWebhook(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		url := servertest.Respond(t, 200, "")
		own := n.Subscribe(t, url, `,"filter":"data.sum > 1"`)
		n.Subscribe(t, url, `,"filter":"data.sum > 1","customer":"c0"`)

		for range 50 {
			batch := servertest.Batch(100, func(i int) string { return fmt.Sprintf(`,"customer":"c%d"`, i%2) })
			n.Must(t, 202, "POST", "/api/events/batch", batch)
		}
		wantAttention(t, n, relay.Attention{Webhooks: 2, Unsent: 7500})

		n.Must(t, 200, "DELETE", "/api/webhooks/"+own.ID+"/unsent", "")
		wantAttention(t, n, relay.Attention{Webhooks: 1, Unsent: 2500})
	})
}
