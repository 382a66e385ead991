package routetest_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// deliverAndDelete creates a webhook, waits until it has got an event with the id order-1, and deletes it.
func deliverAndDelete(t *testing.T, n *servertest.Node, url, more string, headers ...string) (id string) {
	var w servertest.Created
	settings := `{"name":"Partner","events":["order.*"],"url":"` + url + `"` + more + `}`
	n.Must(t, 201, "POST", "/api/webhooks", settings, headers...).Into(t, &w)

	event := `{"id":"order-1","event":"order.created","customer":"green","data":{"total":4711}}`
	n.Must(t, 202, "POST", "/api/events", event, headers...)
	servertest.Eventually(t, "the attempt", func() bool {
		return len(n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/logs", "", headers...).IDs(t)) == 1
	})

	n.Must(t, 200, "DELETE", "/api/webhooks/"+w.ID, "", headers...)
	return w.ID
}

func TestDeletedWebhookKeepsItsNameAndLogUntilItsEventsExpire(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--retention", "1h")
		rc := servertest.Receive(t, servertest.OK)
		id := deliverAndDelete(t, n, rc.URL+"/in?token=hunter2", `,"headers":{"X-Api-Key":"hunter2"}`)
		n = n.Restart("--retention", "1h")
		time.Sleep(55 * time.Minute)

		address := rc.URL + "/in?***"
		for path, texts := range map[string][]string{
			"/api/events/order-1":              {address, `"name":"Partner"`},
			"/api/events?webhook_id=" + id:     {address, `"name":"Partner"`},
			"/api/deleted-webhooks?text=partn": {address, id},
			"/api/deleted-webhooks?text=" + id: {address},
			"/api/webhooks/" + id + "/logs":    {address, "X-Api-Key", "4711"},
		} {
			got := n.Must(t, 200, "GET", path, "").Raw
			lacks := func(text string) bool { return !strings.Contains(got, text) }
			if slices.ContainsFunc(texts, lacks) || !lacks("hunter2") {
				t.Errorf("%s: %s", path, got)
			}
		}

		for _, route := range []string{"GET ", "PUT ", "DELETE ", "GET /stats", "POST /test", "GET /replay"} {
			method, path, _ := strings.Cut(route, " ")
			n.Must(t, 404, method, "/api/webhooks/"+id+path, map[string]string{"PUT": "{}"}[method])
		}
		n.Must(t, 404, "GET", "/api/events/stream?webhook_id="+id, "")

		time.Sleep(70 * time.Minute)
		n.Must(t, 404, "GET", "/api/events/order-1", "")
		n.Must(t, 404, "GET", "/api/webhooks/"+id+"/logs", "")
		if left := n.Must(t, 200, "GET", "/api/deleted-webhooks", "").IDs(t); len(left) > 0 {
			t.Errorf("after the retention: %v", left)
		}
	})
}

func TestDeletedWebhookIsOnlyShownToItsOwners(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, mine, theirs := servertest.StartWithTenants(t)
		portalKey := func(customer, tenantKey string) string {
			var link madeLink
			n.Must(t, 201, "POST", "/api/portal-links", `{"customer":"`+customer+`"}`, tenantKey).Into(t, &link)
			_, key, _ := strings.Cut(link.URL, "#")
			return "Authorization: Bearer " + key
		}
		id := deliverAndDelete(t, n, servertest.Receive(t, servertest.OK).URL, `,"customer":"green"`, mine)

		for key, status := range map[string]int{
			mine: 200, portalKey("green", mine): 200,
			theirs: 404, portalKey("green", theirs): 404, portalKey("gree", mine): 404,
		} {
			n.Must(t, status, "GET", "/api/webhooks/"+id+"/logs", "", key)
			listed := n.Must(t, 200, "GET", "/api/deleted-webhooks", "", key).Raw
			refusal := n.Must(t, 404, "GET", "/api/webhooks/"+id, "", key).Raw
			if isOwner := status == 200; strings.Contains(listed, id) != isOwner || strings.Contains(refusal, id) != isOwner {
				t.Errorf("with status %d: %s %s", status, listed, refusal)
			}
		}

		n.Must(t, 200, "DELETE", "/api/events/order-1/data", "", mine)
		if log := n.Must(t, 200, "GET", "/api/webhooks/"+id+"/logs", "", mine).Raw; strings.Contains(log, `total`) {
			t.Errorf("after the erasure: %s", log)
		}
	})
}

func TestDeletedWebhooksAreListedInPages(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var want []string
		for range 5 {
			w := n.Subscribe(t, "http://127.0.0.1:1/", "")
			n.Must(t, 200, "DELETE", "/api/webhooks/"+w.ID, "")
			want = slices.Insert(want, 0, w.ID)
		}

		if got := walk(t, &n, "/api/deleted-webhooks?limit=2", func() {}); !slices.Equal(got, want) {
			t.Errorf("listed %v, want %v", got, want)
		}
	})
}

func TestDeletedWebhookShowsWhatItsPluginsDidNotMake(t *testing.T) {
	for name, flags := range map[string][]string{"with details": nil, "without details": {"--evidence-bytes", "1"}} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				n := servertest.Start(t, flags...)
				pushScript(t, n, "path", "export default (e, ctx) => { ctx.setPath('/7'); return e }")
				url := servertest.Respond(t, 200, "ok")
				path := "/api/webhooks/" + n.Subscribe(t, url, "").ID

				changes := []string{`{}`, `{"plugins":[{"name":"path"}]}`, `{"format":"slack"}`, `{"plugins":[]}`}
				for i, change := range changes {
					n.Must(t, 200, "PATCH", path, change, servertest.Confirmed)
					n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{},"ordering_key":"one"}`)
					pastRequests(t, n, path, i+1)
				}
				n.Must(t, 200, "DELETE", path, "")

				for i, r := range pastRequests(t, n, path, len(changes)) {
					hadPlugin := i == 1 || i == 2
					if r.URL != url || r.URLIncomplete != hadPlugin || (r.Body == "") != hadPlugin {
						t.Errorf("after %s: %+v", changes[i], r)
					}
				}
			})
		})
	}
}
