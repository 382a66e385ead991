package routetest_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// startWithReceipts starts a node that keeps no details of successful attempts. Its webhook gets the request's id and
// secrets as the response.
func startWithReceipts(t *testing.T, settings string) (n *servertest.Node, path string) {
	n = servertest.Start(t, append([]string{"--evidence-bytes", "1"}, servertest.AllowLoopback...)...)
	receiver := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, "got ", r.Header.Get("webhook-id"), " ", r.Header.Get("X-Key"), " ")
		fmt.Fprint(w, r.Header.Get("X-Webhook-Signature"), " ", strings.Repeat(".", 400))
	}))
	return n, "/api/webhooks/" + n.Subscribe(t, receiver.URL, `,"headers":{"X-Key":"open-sesame"}`+settings).ID
}

func publishWithIDs(t *testing.T, n *servertest.Node, count int) {
	for i := range count {
		n.Must(t, 202, "POST", "/api/events", fmt.Sprintf(`{"id":"e%d","event":"order.created","data":{}}`, i))
	}
}

// loggedAttempts waits until a webhook has count attempts, and returns them, newest first.
func loggedAttempts(t *testing.T, n *servertest.Node, path string, count int) (log []client.Attempt) {
	servertest.Eventually(t, "the attempts", func() bool {
		log = nil
		n.Must(t, 200, "GET", path+"/logs?limit=200&plugin_bodies=true", "").Into(t, &log)
		return len(log) == count
	})
	return log
}

func TestBurstKeepsTheStartOfEveryResponseUntilItsErasure(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, path := startWithReceipts(t, `,"paused":true`)
		publishWithIDs(t, n, 150)
		n.Must(t, 200, "PATCH", path, `{"paused":false}`)
		loggedAttempts(t, n, path, 150)
		n.Must(t, 200, "DELETE", "/api/events/e7/data", "")

		for _, a := range loggedAttempts(t, n, path, 150) {
			switch r := a.Response; {
			case a.EventID == "e7":
				if r != nil {
					t.Errorf("the erased event has the response %+v", r)
				}
			case r == nil || !r.Truncated || !strings.HasPrefix(r.Body, "got "+a.EventID+" *** *** ..."):
				t.Errorf("%s has the response %+v", a.EventID, r)
			}
		}
		if event := n.Must(t, 200, "GET", "/api/events/e8", ""); !strings.Contains(event.Raw, "got e8 ***") {
			t.Errorf("the event has no excerpt: %s", event.Raw)
		}
	})
}

func TestEventsOfABatchShareItsResponseUntilOneIsErased(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, path := startWithReceipts(t, `,"paused":true,"batch":{}`)
		publishWithIDs(t, n, 40)
		n.Must(t, 200, "PATCH", path, `{"paused":false}`)

		var erased client.Attempt
		for _, a := range loggedAttempts(t, n, path, 40) {
			if a.Response == nil || !strings.HasPrefix(a.Response.Body, "got "+a.Batch.ID+" *** *** ...") {
				t.Fatalf("%s has the response %+v", a.EventID, a.Response)
			}
			if a.Batch.Size > 1 {
				erased = a
			}
		}

		n.Must(t, 200, "DELETE", "/api/events/"+erased.EventID+"/data", "")
		for _, a := range loggedAttempts(t, n, path, 40) {
			if (a.Response == nil) != (a.Batch.ID == erased.Batch.ID) {
				t.Errorf("%s of %s has the response %+v", a.EventID, a.Batch.ID, a.Response)
			}
		}
	})
}

func TestLogHasNoBodyWhilePluginsWouldMakeAnotherOne(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, path := startWithReceipts(t, "")
		pushScript(t, n, "name", "export default (e, ctx) => ({channel: ctx.webhook.name})")
		n.Must(t, 200, "PATCH", path, `{"name":"north","plugins":[{"name":"name"}]}`, servertest.Confirmed)
		publishWithIDs(t, n, 1)
		loggedAttempts(t, n, path, 1)

		n.Must(t, 200, "PATCH", path, `{"name":"south"}`)
		a := loggedAttempts(t, n, path, 1)[0]
		if a.Request.Body != "" || !strings.Contains(a.Request.BodyMissing, "differently") || len(a.Plugins) > 0 {
			t.Errorf("after the change: %+v, %+v", a.Request, a.Plugins)
		}

		n.Must(t, 200, "PATCH", path, `{"name":"north"}`)
		if r := loggedAttempts(t, n, path, 1)[0].Request; r.Body != `{"channel":"north"}` || r.BodyMissing != "" {
			t.Errorf("with the old name: %+v", r)
		}
	})
}

func TestLogLeavesOutHeadersWhoseSettingsHaveChanged(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, path := startWithReceipts(t, "")
		n.PublishOrder(t)
		loggedAttempts(t, n, path, 1)
		time.Sleep(time.Second) // in virtual time
		n.Must(t, 200, "PATCH", "/api/settings", `{"user_agent":"Shop/2","header_prefix":"X-Shop-"}`)
		n.PublishOrder(t)

		log := loggedAttempts(t, n, path, 2)
		if r := log[0].Request; r.Headers["User-Agent"] != "Shop/2" || r.Headers["X-Shop-Event"] == "" {
			t.Errorf("after the change: %+v", r)
		}
		if r := log[1].Request; strings.Contains(fmt.Sprint(r.Headers), "Shop") || r.HeadersMissing == "" || r.Body == "" {
			t.Errorf("before the change: %+v", r)
		}
	})
}

func TestLogOfADeletedWebhookHasItsResponsesAndOnlyVerifiedBodies(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, path := startWithReceipts(t, `,"format":"slack"`)
		n.PublishOrder(t)
		formatted := loggedAttempts(t, n, path, 1)[0].Request.Body

		pushScript(t, n, "hide", "export default e => ({event: e.event})")
		n.Must(t, 200, "PATCH", path, `{"plugins":[{"name":"hide"}]}`, servertest.Confirmed)
		n.PublishOrder(t)
		loggedAttempts(t, n, path, 2)
		n.Must(t, 200, "DELETE", path, "", servertest.Confirmed)

		log := loggedAttempts(t, n, path, 2)
		if a := log[0]; a.Response == nil || a.Request.Body != "" || !strings.Contains(a.Request.BodyMissing, "deleted") {
			t.Errorf("with a plugin: %+v, %+v", a.Request, a.Response)
		}
		if r := log[1].Request; r.Body != formatted || r.Body == "" {
			t.Errorf("with a format: %+v", r)
		}
	})
}
