package routetest_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

const askFirst = "Edgerelay-Ask-First: true"

func TestOldEventsForAnOrderedWebhookAreAnnounced(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var refusals atomic.Int32
		rc := servertest.Receive(t, func(r *http.Request) int {
			if r.Header.Get("webhook-id") == "new" {
				return 200
			}
			refusals.Add(1)
			return 422
		})
		path := "/api/webhooks/" + n.Subscribe(t, rc.URL, `,"max_retries":1`).ID
		publishWithKey(t, n, "old")
		publishWithKey(t, n, "new")
		waitForStatus(t, n, "new", "succeeded")
		n.Subscribe(t, rc.URL, `,"ordered":true`) // without failures, it causes no warning

		var failures []client.Failure
		n.Must(t, 200, "GET", path+"/replay", "").Into(t, &failures)
		requests := 1

		for _, ordered := range []bool{false, true} {
			n.Must(t, 200, "PATCH", path, fmt.Sprintf(`{"ordered":%t}`, ordered))
			for _, c := range []struct{ path, body string }{
				{path + "/replay", `{"all":true}`},
				{path + "/replay", `{"failure_ids":["` + failures[0].ID + `"]}`},
				{"/api/failures/replay", `{"all":true}`},
				{path + "/resend", `{"event_id":"old"}`},
				{path + "/resend", `{"since":1,"missing":true}`},
			} {
				if ordered {
					n.Must(t, 428, "POST", c.path, c.body, askFirst)
				}
				if r := n.Must(t, 200, "POST", c.path, c.body); strings.Contains(r.Raw, "out_of_order") != ordered {
					t.Errorf("ordered is %t, %v: %s", ordered, c, r.Raw)
				}
				requests++
				<-time.After(3 * time.Second)
			}

			r := n.Must(t, 200, "POST", path+"/replay", `{"all":true,"dry_run":true}`, askFirst)
			if strings.Contains(r.Raw, "out_of_order") != ordered {
				t.Errorf("ordered is %t, dry run: %s", ordered, r.Raw)
			}
		}

		r := n.Must(t, 200, "POST", path+"/replay", `{"failure_id":"`+failures[0].ID+`"}`, askFirst)
		if len(r.Body.Warnings) > 0 {
			t.Errorf("the replay of the guide: %s", r.Raw)
		}
		requests++
		<-time.After(3 * time.Second)
		if got := int(refusals.Load()); got != requests {
			t.Errorf("%d requests with the old event, want %d", got, requests)
		}
	})
}

func TestOldEventsWithoutOrderingKeysAreSentWithoutAQuestion(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, servertest.Respond(t, 422, ""), `,"max_retries":1`).ID
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","id":"old","data":{}}`)
		waitForStatus(t, n, "old", "dead")

		for _, c := range []struct{ path, body string }{
			{path + "/replay", `{"all":true}`},
			{path + "/replay", `{"failure_ids":["` + n.Must(t, 200, "GET", path+"/replay", "").IDs(t)[0] + `"]}`},
			{"/api/failures/replay", `{"all":true}`},
			{path + "/resend", `{"since":1,"missing":true}`},
		} {
			if r := n.Must(t, 200, "POST", c.path, c.body, askFirst); len(r.Body.Warnings) > 0 {
				t.Errorf("%v: %s", c, r.Raw)
			}
			<-time.After(3 * time.Second)
		}
	})
}
