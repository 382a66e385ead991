package nodetest_test

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestResentEventsAreNotLateAtOnce(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		settings := `,"is_active":false,"rate_limit":{"per_second":0.01,"burst":1}`
		path := "/api/webhooks/" + n.Subscribe(t, servertest.Respond(t, 200, ""), settings).ID
		<-time.After(time.Second)
		for range 10 {
			n.PublishOrder(t)
		}
		<-time.After(concern.LateAfter)

		n.Must(t, 200, "PATCH", path, `{"is_active":true}`)
		n.Must(t, 200, "POST", path+"/unsent/resend", "")
		<-time.After(2 * time.Minute)
		wantAttention(t, n, concern.Attention{})

		<-time.After(concern.LateAfter - time.Minute)
		wantAttention(t, n, concern.Attention{Webhooks: 1, Late: 1})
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
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"Alerts","url":"`+rc.URL+`","events":["delivery.needs_attention"]}`)

		w := n.Subscribe(t, servertest.Respond(t, 200, ""), `,"filter":"data.sum > 1"`)
		n.PublishOrder(t)
		<-time.After(time.Second)
		n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"paused":true}`)
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"sum":2}}`)
		rc.Wait(t, 1)

		n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"paused":false}`)
		<-time.After(6 * time.Minute)
		wantAttention(t, n, concern.Attention{Webhooks: 1, Failed: 1})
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
			wantAttention(t, c.Node(i), concern.Attention{})
		}
	})
}

// The events fill more than one of the chunks in which they are counted.
func TestManyUnsentEventsAreCountedAndDismissedByWebhook(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		url := servertest.Respond(t, 200, "")
		own := n.Subscribe(t, url, withSwitchOff)
		customers := n.Subscribe(t, url, withSwitchOff+`,"customer":"c0"`)
		<-time.After(time.Second)

		for range 50 {
			batch := servertest.Batch(100, func(i int) string { return fmt.Sprintf(`,"customer":"c%d"`, i%2) })
			n.Must(t, 202, "POST", "/api/events/batch", batch)
		}
		for _, id := range []string{own.ID, customers.ID} {
			n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"is_active":true}`)
		}
		wantAttention(t, n, concern.Attention{Webhooks: 1, Unsent: 5000, Customers: 1})

		n.Must(t, 200, "DELETE", "/api/webhooks/"+own.ID+"/unsent", "")
		<-time.After(3 * time.Second)
		for id, want := range map[string]float64{own.ID: 0, customers.ID: 2500} {
			if got := n.Must(t, 200, "GET", "/api/webhooks/"+id+"/unsent", "").Object(t)["count"]; got != want {
				t.Errorf("%v events are unsent, want %v", got, want)
			}
		}
	})
}
