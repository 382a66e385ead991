package routetest_test

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// waitForState waits until a webhook has a state, and checks that the lists agree.
func waitForState(t *testing.T, n *servertest.Node, id, name, reason string) client.WebhookState {
	t.Helper()
	var w client.Webhook
	servertest.Eventually(t, "the state "+name+" with "+reason, func() bool {
		w = client.Webhook{}
		n.Must(t, 200, "GET", "/api/webhooks/"+id, "").Into(t, &w)
		return w.State.Name == name && strings.Contains(w.State.Reason, reason)
	})
	isProblem := w.State.Severity == "problem" || w.FailedDeliveries > 0
	for path, listed := range map[string]bool{
		"/api/webhooks?state=" + name: true, "/api/webhooks?status=problem": isProblem, "/api/problems": isProblem,
	} {
		if got := n.Must(t, 200, "GET", path, "").Raw; strings.Contains(got, id) != listed {
			t.Errorf("%s with the state %+v: %s", path, w.State, got)
		}
	}
	return w.State
}

func TestEveryNodeKnowsThatAReceiverAskedToWait(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		c.Node(0).Balanced(t) // a node that takes over a webhook's limits learns of a pause only with the next reports
		var asked atomic.Bool
		rc := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if !asked.Swap(true) {
				w.Header().Set("Retry-After", "20")
				w.WriteHeader(429)
			}
		}))
		id := c.Node(0).Subscribe(t, rc.URL, "").ID
		c.Node(0).PublishOrder(t)
		until := waitForState(t, c.Node(0), id, "retry_after", "as the receiver asked").Until
		event := c.Node(0).PublishOrder(t)
		for i := range 3 {
			s := waitForState(t, c.Node(i), id, "retry_after", "Deliveries wait until "+until.Format(time.RFC3339))
			var e client.Event
			c.Node(i).Must(t, 200, "GET", "/api/events/"+event, "").Into(t, &e)
			if w := e.Deliveries[0].Waiting; s.Severity != "notice" || w.Reason != "retry_after" || !strings.HasPrefix(w.Message, s.Reason) {
				t.Errorf("node %d: %+v, and the delivery waits with %+v", i, s, w)
			}
		}
		<-time.After(time.Until(until))
		for i := range 3 {
			waitForState(t, c.Node(i), id, "active", "")
		}
	})
}

func TestWebhookFailsUntilADeliverySucceedsInAnyPartition(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		n := c.Node(0)
		restart := func() {
			for i := range 3 {
				c.Node(i).Kill()
			}
			c.Restart(0, 1, 2)
		}
		var status atomic.Int32
		status.Store(422)
		id := n.Subscribe(t, servertest.Receive(t, func(*http.Request) int { return int(status.Load()) }).URL, `,"max_retries":1`).ID
		waitForState(t, n, id, "active", "")
		for range 8 {
			n.PublishOrder(t)
		}
		<-time.After(time.Second)
		waitForState(t, n, id, "failing", "with HTTP 422")
		restart()
		n = c.Node(1)
		waitForState(t, n, id, "failing", "with HTTP 422")
		status.Store(200)
		n.PublishOrder(t)
		waitForState(t, n, id, "active", "")
		restart()
		waitForState(t, c.Node(2), id, "active", "")
	})
}

func TestPluginThatFailsEveryCallIsAProblemUntilItIsRemoved(t *testing.T) {
	servertest.OnOneNode(t, servertest.DelayedState)
	servertest.Run(t, func(t *testing.T) {
		n, url := servertest.Start(t), servertest.Respond(t, 200, "")
		n.Pushed(t, "probe", "probe")
		for onError, effect := range map[string]string{
			"retry": "were not sent", "drop": "those events have failed", "deliver_original": "without its changes",
		} {
			id := n.Subscribe(t, url, `,"plugins":[{"name":"probe","config":{"do":"return","code":3,"reason":"no luck"},"on_error":"`+onError+`"}]`).ID
			wantFailing := func(want bool) {
				if got := n.Must(t, 200, "GET", "/api/plugins/probe", "").Object(t)["failing"]; got != want {
					t.Errorf("%s: the plugin has failing %v", onError, got)
				}
			}
			wantFailing(false)
			n.PublishOrder(t)
			waitForState(t, n, id, "plugin_failing", effect)
			wantFailing(true)
			n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"plugins":[]}`, servertest.Confirmed)
			n.PublishOrder(t)
			waitForState(t, n, id, "active", "")
		}
	})
}

func TestFilterThatFailsIsAProblemUntilAnEventPasses(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		id := n.Subscribe(t, servertest.Respond(t, 200, ""), `,"filter":"data.coupon == 'x'"`).ID
		event := n.PublishOrder(t)
		if s := waitForState(t, n, id, "filter_failing", "has let none pass"); s.EventID != event {
			t.Errorf("%+v doesn't name the event %s", s, event)
		}
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"coupon":"x"}}`)
		waitForState(t, n, id, "active", "")
	})
}

func TestStateSaysWhatSlowsAWebhookDown(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, url := servertest.Start(t), servertest.Respond(t, 200, "")
		hangs := servertest.Receive(t, func(*http.Request) int { <-t.Context().Done(); return 200 }).URL
		limited := n.Subscribe(t, url, `,"rate_limit":{"per_second":1,"burst":1}`).ID
		batched := n.Subscribe(t, url, `,"batch":{"max_wait_ms":30000}`).ID
		slow := n.Subscribe(t, hangs, `,"max_in_flight":1`).ID
		n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(30, func(int) string { return "" }))
		<-time.After(12500 * time.Millisecond)
		waitForState(t, n, limited, "limited", "rate_limit of 1 per second")
		waitForState(t, n, batched, "active", "wait for their batch to fill")
		waitForState(t, n, slow, "slow_receiver", "slow or overloaded")
		n.Must(t, 200, "POST", "/api/cluster/pause", "")
		waitForState(t, n, limited, "all_paused", "")
	})
}
