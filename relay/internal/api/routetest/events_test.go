package routetest_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// walk reads all pages of a list. It calls between after each page.
func walk(t *testing.T, n **servertest.Node, path string, between func()) (all []string) {
	t.Helper()
	for cursor := ""; ; {
		a := (*n).Must(t, 200, "GET", path+"&cursor="+cursor, "")
		all = append(all, a.IDs(t)...)
		if a.Body.Next == nil {
			return all
		}
		cursor = *a.Body.Next
		between()
	}
}

// Events are listed newest first, with every filter. The pages stay consistent while events arrive and when the node
// restarts.
func TestEventList(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, func(r *http.Request) int {
			if r.Header.Get("X-Webhook-Event") == "order.cancelled" {
				return 500
			}
			return 200
		})
		w := n.Subscribe(t, rc.URL, `,"max_retries":1`)
		held := n.Subscribe(t, rc.URL, `,"paused":true,"channels":["eu"]`)
		var newest []string
		for i, event := range []string{"order.created", "order.cancelled", "customer.created", "order.created", "order.updated", "customer.created", "order.cancelled"} {
			id := fmt.Sprint("e", i)
			n.Must(t, 202, "POST", "/api/events", `{"event":"`+event+`","data":{"n":1},"id":"`+id+`","channels":["`+[]string{"eu", "us"}[i%2]+`"]}`)
			newest = append([]string{id}, newest...)
		}
		rc.Wait(t, 5)
		for query, want := range map[string][]string{
			"": newest, "&event=order.created": {"e3", "e0"}, "&webhook_id=" + w.ID: {"e6", "e4", "e3", "e1", "e0"}, "&webhook_id=" + held.ID: {"e6", "e4", "e0"},
			"&status=dead": {"e6", "e1"}, "&status=pending": {"e6", "e4", "e0"}, "&status=succeeded&event=order.created": {"e3", "e0"}, "&status=dead&webhook_id=" + held.ID: {},
			"&status=cancelled": {}, "&since=2999-01-01T00:00:00Z": {}, "&since=1000000000&until=32503680000": newest, "&until=1000000000": {}, "&event=webhook.failing": {},
		} {
			servertest.Eventually(t, "the events of "+query, func() bool {
				return slices.Equal(walk(t, &n, "/api/events?limit=2"+query, func() {}), want)
			})
		}
		var rows []eventRow
		n.Must(t, 200, "GET", "/api/events?webhook_id="+held.ID+"&limit=1", "").Into(t, &rows)
		if e := rows[0]; len(rows) != 1 || e.Matched != 2 || len(e.Deliveries) != 2 || string(e.Data) != `{"n":1}` || e.Deliveries[0].Webhook != w.ID || e.Deliveries[1].Status != "pending" {
			t.Errorf("listed %+v", rows)
		}
		i := 0
		got := walk(t, &n, "/api/events?limit=2", func() {
			n.Must(t, 202, "POST", "/api/events", servertest.Order)
			if i++; i == 2 {
				n = n.Restart()
			}
		})
		if !slices.Equal(got, newest) {
			t.Errorf("walked over %v, want %v", got, newest)
		}
		n.Must(t, 200, "DELETE", "/api/webhooks/"+held.ID, "")
		if got := n.Must(t, 200, "GET", "/api/events?status=cancelled", "").IDs(t); !slices.Equal(got, []string{"e6", "e4", "e0"}) {
			t.Errorf("cancelled by the deletion of their webhook: %v", got)
		}
		for query, status := range map[string]int{"event=no.such": 400, "status=odd": 400, "since=now": 400, "webhook_id=nobody": 404, "cursor=MQ": 400, "limit=0": 400, "more=1": 400} {
			field, _, _ := strings.Cut(query, "=")
			if a := n.Ask(t, "GET", "/api/events?"+query, ""); a.Status != status || a.Body.Error.Field != field {
				t.Errorf("%s: %d %s", query, a.Status, a.Raw)
			}
		}
	})
}

// eventRow is an event as the API returns it.
type eventRow struct {
	ID         string
	Matched    int
	Data       rawText
	ErasedAt   *string `json:"erased_at"`
	Deliveries []struct {
		Webhook  string `json:"webhook_id"`
		Status   string
		Attempts int
	}
}

type rawText string

// UnmarshalJSON keeps the text unchanged.
func (r *rawText) UnmarshalJSON(b []byte) error { *r = rawText(b); return nil }

func getEvent(t *testing.T, n *servertest.Node, id string) (e eventRow) {
	t.Helper()
	n.Must(t, 200, "GET", "/api/events/"+id, "").Into(t, &e)
	return e
}

// statuses returns the status of an event's deliveries by webhook.
func statuses(t *testing.T, n *servertest.Node, id string) map[string]string {
	t.Helper()
	out := map[string]string{}
	for _, d := range getEvent(t, n, id).Deliveries {
		out[d.Webhook] = d.Status
	}
	return out
}

func resent(t *testing.T, n *servertest.Node, w servertest.Created, body string) int {
	t.Helper()
	return sendAgain(t, n, w, "resend", body).whole(t, n)
}

// An event can be resent whatever the result of its delivery was, unless the delivery is still in progress.
func TestResend(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var broken atomic.Bool
		rc := servertest.Receive(t, func(r *http.Request) int {
			if broken.Load() {
				return 500
			}
			return 200
		})
		w := n.Subscribe(t, rc.URL, `,"auto_replay":false,"max_retries":1`)
		settled := func(want string) {
			t.Helper()
			servertest.Eventually(t, "the delivery is "+want, func() bool { return statuses(t, n, "e1")[w.ID] == want })
		}
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"n":1},"id":"e1"}`)
		settled("succeeded")
		first := rc.Wait(t, 1)[0]
		again := `{"event_id":"e1"}`
		if got := resent(t, n, w, again); got != 1 {
			t.Errorf("%d sent again", got)
		}
		second := rc.Wait(t, 2)[1]
		if string(second.Body) != string(first.Body) || second.Header.Get("webhook-id") != "e1" || second.Header.Get("X-Webhook-Attempt") != "1" {
			t.Errorf("sent again: %v %s", second.Header, second.Body)
		}
		settled("succeeded")
		// The delivery fails again, and the failure has the same id.
		broken.Store(true)
		resent(t, n, w, again)
		settled("dead")
		letters := n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/replay", "").IDs(t)
		resent(t, n, w, again)
		rc.Wait(t, 4)
		settled("dead")
		broken.Store(false)
		resent(t, n, w, again)
		settled("succeeded")
		if now := n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/replay", "").IDs(t); len(letters) != 1 || !slices.Equal(now, letters) {
			t.Errorf("dead letters %v, then %v", letters, now)
		}
		// A webhook that never received the event, because it was created later, gets it too. The webhook is paused, so
		// the delivery waits.
		late := n.Subscribe(t, rc.URL, `,"paused":true,"channels":["eu"]`)
		a := n.Must(t, 200, "POST", "/api/webhooks/"+late.ID+"/resend", again)
		if len(a.Body.Warnings) != 1 || a.Body.Warnings[0].Code != "webhook_held" {
			t.Errorf("a webhook that is paused: %s", a.Raw)
		}
		if got := resent(t, n, late, again); got != 0 {
			t.Errorf("%d sent again that are on their way", got)
		}
		if e := getEvent(t, n, "e1"); e.Matched != 2 || len(e.Deliveries) != 2 {
			t.Errorf("the event tells of %+v", e)
		}
		n.Must(t, 200, "PATCH", "/api/webhooks/"+late.ID, `{"paused":false}`)
		servertest.Eventually(t, "the new target got it", func() bool { return statuses(t, n, "e1")[late.ID] == "succeeded" })
		s := n.Must(t, 200, "GET", "/api/webhooks/"+late.ID+"/stats", "").Object(t)
		if s["deliveries"] != 1.0 || s["succeeded"] != 1.0 || s["pending"] != 0.0 {
			t.Errorf("stats %v", s)
		}
		for body, field := range map[string]string{`{}`: "event_id", `{"event_id":"e1","missing":true}`: "event_id", `{"missing":true}`: "since", `{"until":1}`: "since", `{"since":"x","missing":true}`: "since",
			`{"since":1,"missing":true,"ordering_key":"k"}`: "ordering_key", `{"event_id":1}`: "event_id", `{"all":true}`: "all"} {
			if a := n.Ask(t, "POST", "/api/webhooks/"+w.ID+"/resend", body); a.Status != 400 || a.Body.Error.Field != field {
				t.Errorf("%s: %d %s", body, a.Status, a.Raw)
			}
		}
		if a := n.Ask(t, "POST", "/api/webhooks/"+w.ID+"/resend", `{"event_id":"none"}`); a.Status != 404 || a.Body.Error.Field != "event_id" {
			t.Errorf("%d %s", a.Status, a.Raw)
		}
	})
}

// resend --missing sends only the events that a webhook missed.
func TestResendMissed(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		other := n.Subscribe(t, rc.URL, "")
		publish := func(id, event, channel string) {
			n.Must(t, 202, "POST", "/api/events", `{"event":"`+event+`","data":{},"id":"`+id+`","channels":["`+channel+`"]}`)
		}
		publish("m1", "order.created", "eu")
		publish("m2", "customer.created", "eu")
		publish("m3", "order.created", "us")
		publish("m4", "order.updated", "eu")
		late := servertest.Receive(t, servertest.OK)
		w := n.Subscribe(t, late.URL, `,"channels":["eu"]`)
		publish("got", "order.created", "eu")
		late.Wait(t, 1)
		rc.Wait(t, 4)
		if got := resent(t, n, w, `{"since":"2020-01-01T00:00:00Z","until":1600000000,"missing":true}`); got != 0 {
			t.Errorf("%d sent of a time without events", got)
		}
		if got := resent(t, n, w, `{"since":1600000000,"missing":true}`); got != 2 {
			t.Errorf("%d sent, want m1 and m4", got)
		}
		var came []string
		for _, d := range late.Wait(t, 3) {
			came = append(came, d.Header.Get("webhook-id"))
		}
		slices.Sort(came)
		if !slices.Equal(came, []string{"got", "m1", "m4"}) {
			t.Errorf("%v came", came)
		}
		servertest.Eventually(t, "all settled", func() bool {
			return statuses(t, n, "m1")[w.ID] == "succeeded" && statuses(t, n, "m4")[w.ID] == "succeeded"
		})
		if got := resent(t, n, w, `{"since":1600000000,"missing":true}`) + resent(t, n, other, `{"since":1600000000,"missing":true}`); got != 0 {
			t.Errorf("%d sent that nobody missed", got)
		}
		n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/replay", `{"all":true,"as_accepted":true}`)
	})
}
