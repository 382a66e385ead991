package routetest_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

const hourlyRetry = `,"retry":{"initial_delay_ms":3600000,"max_delay_ms":3600000}`

func publishWithKey(t *testing.T, n *servertest.Node, ids ...string) {
	t.Helper()
	for _, id := range ids {
		n.Must(t, 202, "POST", "/api/events", fmt.Sprintf(`{"event":"order.created","id":%q,"ordering_key":"A","data":{}}`, id))
	}
}

func refusePoison(r *http.Request) int {
	if r.Header.Get("webhook-id") == "poison" {
		return 500
	}
	return 200
}

func waitForStatus(t *testing.T, n *servertest.Node, id, status string) {
	t.Helper()
	servertest.Eventually(t, id+" to be "+status, func() bool {
		var e client.Event
		n.Must(t, 200, "GET", "/api/events/"+id, "").Into(t, &e)
		return e.Deliveries[0].Status == status
	})
}

func TestResendAttemptsAWaitingRetryNow(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, rc := servertest.Start(t), servertest.ReceiveOnceRepaired(t)
		path := "/api/webhooks/" + n.Subscribe(t, rc.URL, hourlyRetry+`,"ordered":true`).ID + "/resend"
		publishWithKey(t, n, "first", "next")
		waitForStatus(t, n, "first", "retrying")
		r := n.Must(t, 200, "POST", path, `{"event_id":"next"}`)
		if w := r.Body.Warnings; r.Object(t)["replayed"] != 0.0 || len(w) != 1 || w[0].Code != "delivery_waits" {
			t.Errorf("a delivery behind another: %s", r.Raw)
		}
		rc.Repaired.Store(true)
		if r := n.Must(t, 200, "POST", path, `{"event_id":"first"}`); r.Object(t)["replayed"] != 1.0 || len(r.Body.Warnings) > 0 {
			t.Errorf("a delivery that waits for its retry: %s", r.Raw)
		}
		waitForStatus(t, n, "next", "succeeded")

		servertest.OnOneNode(t, servertest.WaitsForHours)
		<-time.After(2 * time.Hour)
		if events, requests := rc.Counts(); events != 2 || requests != 2 {
			t.Errorf("%d events arrived in %d requests", events, requests)
		}
	})
}

func TestBlockedKeyIsAProblemUntilItsEventIsGivenUp(t *testing.T) {
	for name, want := range map[string]struct {
		settings string
		givenUp  int // an event that has failed before keeps its error
	}{
		"long schedule":    {hourlyRetry, 2},
		"automatic replay": {"", 1},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				c, rc := servertest.StartCluster(t, 3), servertest.Receive(t, refusePoison)
				n := c.Node(0)
				path := "/api/webhooks/" + n.Subscribe(t, rc.URL, want.settings).ID
				problems := func(n *servertest.Node) (all []client.Problem) {
					n.Must(t, 200, "GET", "/api/problems", "").Into(t, &all)
					return all
				}
				publishWithKey(t, n, "poison")
				<-time.After(40 * time.Second)
				if all := problems(n); len(all) > 0 && all[0].Problem == "key_blocked" {
					t.Errorf("nothing waits behind the event, but the problems are %+v", all)
				}
				publishWithKey(t, n, "unwanted", "next")
				n.PublishOrder(t) // shows that the receiver works
				<-time.After(2 * time.Second)
				for i := range 3 {
					if all := problems(c.Node(i)); len(all) != 1 || all[0].Problem != "key_blocked" || all[0].EventID != "poison" || all[0].OrderingKey != "A" {
						t.Fatalf("node %d has the problems %+v", i, all)
					}
				}
				for _, id := range []string{"unwanted", "poison", "poison"} { // the first waits in memory only
					if d := n.Must(t, 200, "POST", path+"/give-up", `{"event_id":"`+id+`"}`).Object(t); d["status"] != "dead" {
						t.Errorf("%s: %v", id, d)
					}
				}
				waitForStatus(t, n, "next", "succeeded")
				n.Must(t, 409, "POST", path+"/give-up", `{"event_id":"next"}`)
				var failures []client.Failure
				n.Must(t, 200, "GET", path+"/replay", "").Into(t, &failures)
				if len(failures) != 2 || failures[0].WillResend || failures[1].WillResend {
					t.Errorf("the failures are %+v", failures)
				}
				if n.Must(t, 200, "GET", path+"/replay?error=given_up", "").Into(t, &failures); len(failures) != want.givenUp {
					t.Errorf("these failures have the error given_up: %+v", failures)
				}
				if all := problems(n); len(all) != 1 || all[0].Problem != "failed_deliveries" || all[0].Pending != 0 {
					t.Errorf("the problems are %+v", all)
				}
				n.Must(t, 200, "POST", path+"/resend", `{"event_id":"unwanted"}`)
				waitForStatus(t, n, "unwanted", "succeeded")
			})
		})
	}
}

func TestDeliveryOfAPausedWebhookCanBeGivenUp(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, rc := servertest.Start(t), servertest.Receive(t, servertest.OK)
		path := "/api/webhooks/" + n.Subscribe(t, rc.URL, `,"paused":true`).ID
		publishWithKey(t, n, "unwanted", "next")
		other := "/api/webhooks/" + n.Subscribe(t, rc.URL, "").ID
		n.Must(t, 404, "POST", other+"/give-up", `{"event_id":"unwanted"}`)
		n.Must(t, 400, "POST", path+"/give-up", `{}`)
		n.Must(t, 200, "POST", path+"/give-up", `{"event_id":"unwanted"}`)
		n.Must(t, 200, "PATCH", path, `{"paused":false}`)
		waitForStatus(t, n, "next", "succeeded")
		if got := rc.Wait(t, 1); len(got) != 1 {
			t.Errorf("%d requests arrived", len(got))
		}
	})
}
