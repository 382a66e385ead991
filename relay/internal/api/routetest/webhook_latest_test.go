package routetest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

const latestOrders = `,"ordered":true,"latest_only":{"events":["order.*"]}`

func warningCodes(r *servertest.Response) string {
	var codes []string
	for _, w := range r.Body.Warnings {
		codes = append(codes, w.Code)
	}
	return strings.Join(codes, " ")
}

// publishBurst publishes the events a, b and c with one key while the webhooks are paused, and waits until c has
// replaced the others.
func publishBurst(t *testing.T, n *servertest.Node, admin string, webhooks ...string) {
	t.Helper()
	for _, id := range webhooks {
		n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"paused":true}`, admin)
	}
	for _, id := range []string{"a", "b", "c"} {
		const event = `{"event":"order.created","id":%q,"ordering_key":"k","customer":"green","data":{}}`
		n.Must(t, 202, "POST", "/api/events", fmt.Sprintf(event, id), admin)
	}
	for _, id := range webhooks {
		n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"paused":false}`, admin)
	}

	servertest.Eventually(t, "the end of all deliveries", func() bool {
		return len(n.Must(t, 200, "GET", "/api/events?summary=waiting", "", admin).IDs(t)) == 0
	})
}

func TestLatestOnlyIsReplacedExceptForBy(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, "https://a.example/", "").ID
		const full = `{"events":["order.created"],"wait_ms":30000,"by":"arrival"}`

		for _, c := range []struct{ change, want string }{
			{`"name":"all"`, `null`},
			{`"latest_only":` + full + `,"ordered":true`, full},
			{`"name":"kept"`, full},
			{`"latest_only":{"events":["order.*","order.*"]}`, `{"events":["order.*"],"wait_ms":0,"by":"arrival"}`},
			{`"ordered":false,"latest_only":null`, `null`},
		} {
			n.Must(t, 200, "PATCH", path, "{"+c.change+"}")
			if got := n.Must(t, 200, "GET", path, "").Raw; !strings.Contains(got, `"latest_only":`+c.want) {
				t.Errorf("after %s: got %s, want %s", c.change, got, c.want)
			}
		}

		if log := n.Must(t, 200, "GET", "/api/audit", "").Raw; !strings.Contains(log, `"latest_only.wait_ms"`) {
			t.Error("the audit log lacks the change:", log)
		}
	})
}

func TestInvalidLatestOnlyIsRefused(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, "https://a.example/", latestOrders).ID
		tooMany := strings.Repeat(`"order.*",`, 100) + `"*"`

		for _, c := range []struct{ setting, field, want string }{
			{`true`, "latest_only", "object"},
			{`{}`, "latest_only.events", "is required"},
			{`{"events":[]}`, "latest_only.events", "1 to 100 event types"},
			{`{"events":[` + tooMany + `]}`, "latest_only.events", "100"},
			{`{"events":["order.craeted"]}`, "latest_only.events", "order.created"},
			{`{"events":["ord*"]}`, "latest_only.events", "a pattern such as order.*"},
			{`{"events":["*"],"wait_ms":-1}`, "latest_only.wait_ms", "from 0 to 30000"},
			{`{"events":["*"],"wait_ms":30001}`, "latest_only.wait_ms", "from 0 to 30000"},
			{`{"events":["*"],"by":"time"}`, "latest_only.by", "arrival, created_at"},
			{`{"events":["*"],"wait":1}`, "latest_only.wait", "latest_only.wait_ms"},
			{`{"events":["*"]},"ordered":false`, "latest_only", "set ordered to true"},
		} {
			e := n.Must(t, 400, "PATCH", path, `{"latest_only":`+c.setting+`}`).Body.Error
			if e.Field != c.field || !strings.Contains(e.Message, c.want) {
				t.Errorf("%+v: got %+v", c, e)
			}
		}

		e := n.Must(t, 400, "PATCH", path, `{"ordered":false}`).Body.Error
		if !strings.Contains(e.Message, "latest_only: null") {
			t.Errorf("switching ordered off: got %+v", e)
		}
	})
}

func TestLikelyMistakesInLatestOnlyGetAWarning(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushScript(t, n, "same", "export default e => e")
		path := "/api/webhooks/" + n.Subscribe(t, "https://a.example/", latestOrders).ID

		for _, c := range []struct{ change, want string }{
			{`"events":["order.*"],"latest_only":{"events":["order.created"]}`, ""},
			{`"events":["order.created"],"latest_only":{"events":["order.*","*"]}`, ""},
			{`"latest_only":{"events":["product.updated"]}`, "latest_only_not_subscribed"},
			{`"name":"unrelated"`, ""},
			{`"events":["order.*"]`, "latest_only_not_subscribed"},
			{`"events":["*"]`, ""},
			{`"plugins":[{"name":"same@1"}]`, "latest_only_with_plugins"},
			{`"name":"unrelated again"`, ""},
			{`"latest_only":{"events":["order.*"]}`, "latest_only_with_plugins"},
			{`"latest_only":null`, ""},
		} {
			if got := warningCodes(n.Must(t, 200, "PATCH", path, "{"+c.change+"}")); got != c.want {
				t.Errorf("%s: got %q, want %q", c.change, got, c.want)
			}
		}
	})
}

func TestPreviewWarnsThatItShowsNoSkips(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, "https://a.example/", latestOrders).ID + "/preview"

		for change, want := range map[string]string{
			`{"latest_only":null}`: "latest_only_not_previewed",
			`{"latest_only":{"events":["order.*"],"by":"created_at"}}`: "",
		} {
			if got := warningCodes(n.Must(t, 200, "POST", path, change)); got != want {
				t.Errorf("%s: got %q, want %q", change, got, want)
			}
		}
	})
}

func TestCustomersCanSetAndRemoveLatestOnly(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushScript(t, n, "same", "export default e => e")
		path := "/api/webhooks/" + n.Subscribe(t, "https://a.example/", `,"customer":"green","plugins":[{"name":"same"}]`).ID
		_, customer := signIn(t, n)

		set := n.Must(t, 200, "PATCH", path, "{"+latestOrders[1:]+"}", customer)
		if set.Object(t)["latest_only"] == nil || warningCodes(set) != "" {
			t.Error("the customer doesn't see the setting, or learns of the plugin:", set.Raw)
		}
		n.Must(t, 200, "PATCH", path, `{"ordered":false,"latest_only":null}`, customer)
	})
}

func TestEventSaysThatItWaitsForNewerOnes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		n.Subscribe(t, rc.URL, `,"ordered":true,"latest_only":{"events":["order.created"],"wait_ms":30000}`)

		for _, event := range []string{"order.created", "order.cancelled"} {
			var created servertest.Created
			n.Must(t, 202, "POST", "/api/events", `{"event":"`+event+`","ordering_key":"k","data":{}}`).Into(t, &created)

			var e client.Event
			n.Must(t, 200, "GET", "/api/events/"+created.ID+"?ordering_key=k", "").Into(t, &e)
			w := e.Deliveries[0].Waiting
			gathers := w != nil && w.Reason == "queued" && strings.Contains(w.Message, "that may replace it, until 20")
			if gathers != (event == "order.created") {
				t.Errorf("%s: got %+v", event, w)
			}
		}
	})
}

func TestSupersededDeliveryNamesItsReplacement(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, servertest.AllowLoopback...)
		id := n.Subscribe(t, servertest.Receive(t, servertest.OK).URL, latestOrders).ID
		admin, _ := signIn(t, n)
		publishBurst(t, n, admin, id)

		const skipped = `"status":"superseded","superseded_by":"c"`
		for path, want := range map[string]int{
			"/a": 1, "/c": 0, "": 2, "?status=superseded": 2, "?summary=skipped": 2, "?status=succeeded": 0,
		} {
			got := n.Must(t, 200, "GET", "/api/events"+path, "", admin).Raw
			if strings.Count(got, skipped) != want || strings.Count(got, "superseded_by") != want {
				t.Errorf("%q: want %d superseded deliveries in %s", path, want, got)
			}
		}
	})
}

func TestStatisticsCountSupersededDeliveriesAsFinished(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, servertest.AllowLoopback...)
		id := n.Subscribe(t, servertest.Receive(t, servertest.OK).URL, latestOrders).ID
		admin, _ := signIn(t, n)
		publishBurst(t, n, admin, id)

		for _, path := range []string{"/api/webhooks/" + id + "/stats", "/api/stats"} {
			var s client.Stats
			n.Must(t, 200, "GET", path, "", admin).Into(t, &s)

			var inSeries, pending int64
			for _, p := range s.Series {
				inSeries += p.Superseded
				pending += p.Pending
			}
			if s.Superseded != 2 || inSeries != 2 || s.Succeeded != 1 || s.Pending+pending+s.Backlog.Pending != 0 {
				t.Errorf("%s: got %+v", path, s)
			}
			if path != "/api/stats" && s.ByEvent["order.created"].Superseded != 2 {
				t.Errorf("by event: got %+v", s.ByEvent)
			}
		}
	})
}

func TestResendOfASupersededEventAsksFirst(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, servertest.AllowLoopback...)
		rc := servertest.Receive(t, servertest.OK)
		id := n.Subscribe(t, rc.URL, latestOrders).ID
		admin, _ := signIn(t, n)
		publishBurst(t, n, admin, id)
		path := "/api/webhooks/" + id + "/resend"

		n.Must(t, 428, "POST", path, `{"event_id":"a"}`, admin, askFirst)
		if got := warningCodes(n.Must(t, 200, "POST", path, `{"event_id":"a"}`, admin)); got != "out_of_order" {
			t.Errorf("got the warnings %q", got)
		}

		servertest.Eventually(t, "the delivery of a", func() bool {
			got := n.Must(t, 200, "GET", "/api/events/a", "", admin).Raw
			return strings.Contains(got, `"status":"succeeded"`) && !strings.Contains(got, "superseded")
		})
	})
}

func TestCustomerSeesSupersededDeliveriesOnlyWithoutPlugins(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, servertest.AllowLoopback...)
		pushScript(t, n, "same", "export default e => e")
		url := servertest.Receive(t, servertest.OK).URL
		plain := n.Subscribe(t, url, latestOrders+`,"customer":"green"`).ID
		chained := n.Subscribe(t, url, latestOrders+`,"customer":"green","plugins":[{"name":"same"}]`).ID
		admin, customer := signIn(t, n)
		publishBurst(t, n, admin, plain, chained)

		check := func(webhook string, deliveries, resendStatus int) {
			t.Helper()
			if got := n.Must(t, 200, "GET", "/api/events", "", customer).Raw; strings.Count(got, webhook) != deliveries {
				t.Errorf("want %d deliveries to %s in %s", deliveries, webhook, got)
			}
			n.Must(t, resendStatus, "POST", "/api/webhooks/"+webhook+"/resend", `{"event_id":"a"}`, customer)
		}

		check(chained, 1, 404)
		n.Must(t, 200, "PATCH", "/api/webhooks/"+chained, `{"plugins":[]}`, admin, servertest.Confirmed)
		check(chained, 1, 404)

		n.Must(t, 200, "PATCH", "/api/webhooks/"+plain, `{"filter":"has(data.public)"}`, admin)
		check(plain, 3, 409)
		n.Must(t, 200, "PATCH", "/api/webhooks/"+plain, `{"filter":null}`, admin)
		check(plain, 3, 200)
	})
}
