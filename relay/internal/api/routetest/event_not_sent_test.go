package routetest_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// publishAlone publishes an order, with a second before and after it in which nothing else happens.
func publishAlone(t *testing.T, n *servertest.Node, id string, total int, more string, headers ...string) {
	t.Helper()
	time.Sleep(time.Second)
	n.Must(t, 202, "POST", "/api/events", fmt.Sprintf(`{"id":%q,"event":"order.created","data":{"total":%d}%s}`, id, total, more), headers...)
	time.Sleep(time.Second)
}

func TestEventSaysWhyItWasNotSent(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		url := servertest.Receive(t, servertest.OK).URL
		want := map[string]string{}
		for fields, says := range map[string]string{
			`,"is_active":false`:           "switched_off: The webhook was switched off",
			`,"filter":"data.total > 100"`: "filter: The event did not pass the filter that the webhook had then: data.total > 100",
			`,"filter":"data.sum > 100"`:   "filter_failed: ",
			`,"channels":["eu"]`:           "channel: ",
			`,"customer":"green"`:          "customer: The webhook belongs to the customer green. The event names no customer.",
		} {
			want[n.Subscribe(t, url, fields).ID] = says
		}
		n.Subscribe(t, url, `,"paused":true`)
		unrelated := n.Subscribe(t, url, "")
		n.Must(t, 200, "PATCH", "/api/webhooks/"+unrelated.ID, `{"events":["payment.*"]}`)
		time.Sleep(time.Minute)
		publishAlone(t, n, "order", 5, "")
		time.Sleep(time.Minute)
		for id := range want {
			n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"is_active":true,"filter":null,"channels":[]}`)
		}
		want[n.Subscribe(t, url, "").ID] = "created_later: "
		n.Must(t, 200, "DELETE", "/api/events/order/data", "")
		n.Kill()
		n = n.Restart()

		var e client.Event
		n.Must(t, 200, "GET", "/api/events/order", "").Into(t, &e)
		if len(e.NotSent) != len(want) || len(e.NotSentMore) != 0 {
			t.Errorf("not sent: %+v and %v", e.NotSent, e.NotSentMore)
		}
		for _, s := range e.NotSent {
			if says := s.Reason + ": " + s.Message; want[s.WebhookID] == "" || !strings.HasPrefix(says, want[s.WebhookID]) {
				t.Errorf("got %q, want %q", says, want[s.WebhookID])
			}
		}
		n.Must(t, 200, "GET", "/api/events/order?webhook_id="+unrelated.ID, "").Into(t, &e)
		if len(e.NotSent) != 1 || e.NotSent[0].Reason != "event_type" {
			t.Errorf("asked about one webhook: %+v", e.NotSent)
		}
		n.Must(t, 400, "GET", "/api/events/order?webhook_id=none", "")
	})
}

func TestManyWebhooksWithoutADeliveryAreCounted(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for i := range 190 {
			n.Subscribe(t, "http://127.0.0.1:1/", fmt.Sprintf(`,"customer":"c%d","is_active":false`, i))
		}
		for range 25 {
			n.Subscribe(t, "http://127.0.0.1:1/", `,"filter":"data.total > 100"`)
		}
		publishAlone(t, n, "order", 5, `,"customer":"c0"`)
		var e client.Event
		n.Must(t, 200, "GET", "/api/events/order", "").Into(t, &e)
		if len(e.NotSent) != 21 || e.NotSent[0].Reason != "switched_off" ||
			!maps.Equal(e.NotSentMore, map[string]int{"customer": 189, "filter": 5}) {
			t.Errorf("not sent: %+v and %v", e.NotSent, e.NotSentMore)
		}
	})
}

func TestHiddenTypeIsNotBlamedOnTheFilter(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Subscribe(t, "http://127.0.0.1:1/", `,"customer":"green","filter":"data.total > 100"`)
		n.Ask(t, "PUT", "/api/event-types/order.created", `{"hidden":true}`)
		time.Sleep(time.Minute)
		publishAlone(t, n, "order", 500, `,"customer":"green"`)
		for _, want := range []string{"hidden_type", "unknown"} {
			var e client.Event
			n.Must(t, 200, "GET", "/api/events/order", "").Into(t, &e)
			if len(e.NotSent) != 1 || e.NotSent[0].Reason != want {
				t.Errorf("not sent: %+v, want %s", e.NotSent, want)
			}
			n.Must(t, 200, "PUT", "/api/event-types/order.created", `{"hidden":false}`)
		}
	})
}

func countResend(t *testing.T, n *servertest.Node, id, fields string, headers ...string) int {
	t.Helper()
	var r client.Replayed
	n.Must(t, 200, "POST", "/api/webhooks/"+id+"/resend", `{"missing":true,"dry_run":true,`+fields+`}`, headers...).Into(t, &r)
	return r.Count
}

func TestResendOfTheTimeSwitchedOff(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		publishAlone(t, n, "older", 500, "")
		w := n.Subscribe(t, rc.URL, `,"filter":"data.total > 100"`)
		change := func(body string) { n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, body) }
		const whileOff = `"while_switched_off":true`
		if got := countResend(t, n, w.ID, whileOff); got != 0 {
			t.Errorf("a webhook that was never off missed %d", got)
		}
		for _, round := range []string{"1", "2"} {
			change(`{"is_active":false}`)
			publishAlone(t, n, "missed-"+round, 500, "")
			publishAlone(t, n, "erased-"+round, 500, "")
			n.Must(t, 200, "DELETE", "/api/events/erased-"+round+"/data", "")
			change(`{"is_active":true}`)
			publishAlone(t, n, "refused-"+round, 5, "")
		}
		change(`{"filter":null}`)
		if got := countResend(t, n, w.ID, whileOff); got != 2 {
			t.Errorf("counted %d", got)
		}
		if got := countResend(t, n, w.ID, `"since":1`); got != 5 {
			t.Errorf("counted %d of all times that have their data", got)
		}
		resent(t, n, w, `{"missing":true,`+whileOff+`}`)
		for _, d := range rc.Wait(t, 2) {
			if id := d.Header.Get("webhook-id"); !strings.HasPrefix(id, "missed-") {
				t.Errorf("sent %s", id)
			}
		}
		if got := countResend(t, n, w.ID, whileOff); got != 0 {
			t.Errorf("%d are left", got)
		}
	})
}

func TestCustomerResendsOnlyWhatItWouldHaveReceived(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, servertest.AllowLoopback...)
		rc := servertest.Receive(t, servertest.OK)
		publishAlone(t, n, "older", 500, `,"customer":"green"`)
		w := n.Subscribe(t, rc.URL, `,"customer":"green","is_active":false,"filter":"data.total > 100"`)
		others := []servertest.Created{n.Subscribe(t, rc.URL, `,"customer":"blue","is_active":false`), n.Subscribe(t, rc.URL, `,"is_active":false`)}
		publishAlone(t, n, "own", 500, `,"customer":"green"`)
		publishAlone(t, n, "refused", 5, `,"customer":"green"`)
		publishAlone(t, n, "blue", 500, `,"customer":"blue"`)
		publishAlone(t, n, "platform", 500, "")
		var root servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
		green, path := portalKey(t, n, root, "green"), "/api/webhooks/"+w.ID
		n.Must(t, 200, "PATCH", path, `{"is_active":true,"events":["*"]}`, green)

		for _, fields := range []string{`"since":1`, `"while_switched_off":true`} {
			if got := countResend(t, n, w.ID, fields, green); got != 1 {
				t.Errorf("%s: counted %d", fields, got)
			}
		}
		for _, id := range []string{"own", "older", "refused", "blue", "platform", "none"} {
			n.Must(t, 404, "POST", path+"/resend", `{"event_id":"`+id+`"}`, green)
		}
		for _, other := range others {
			n.Must(t, 404, "POST", "/api/webhooks/"+other.ID+"/resend", `{"missing":true,"since":1,"dry_run":true}`, green)
		}
		n.Must(t, 200, "POST", path+"/resend", `{"missing":true,"since":1}`, green)
		time.Sleep(time.Minute)
		if got := rc.Wait(t, 1); len(got) != 1 || got[0].Header.Get("webhook-id") != "own" {
			t.Errorf("sent %v", got)
		}
	})
}
