package routetest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// A filter is evaluated when an event is accepted. An event on which the filter fails doesn't match, and is counted and
// shown.
func TestFilter(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		var w struct {
			ID     string
			Filter *string
		}
		created := n.Must(t, 201, "POST", "/api/webhooks", `{"name":"large","url":"`+rc.URL+`","events":["order.*"],"filter":"data.total > 100 && data.currency == 'USD'"}`)
		created.Into(t, &w)
		path := "/api/webhooks/" + w.ID
		if w.Filter == nil || !strings.HasPrefix(*w.Filter, "data.total > 100") {
			t.Errorf("made %s", created.Raw)
		}
		publish := func(data string) (id string, matched int) {
			var r struct {
				ID      string
				Matched int
			}
			n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":`+data+`}`).Into(t, &r)
			return r.ID, r.Matched
		}
		small, matchedSmall := publish(`{"total":99.99,"currency":"USD"}`)
		_, matchedLarge := publish(`{"total":100.5,"currency":"USD"}`)
		odd, matchedOdd := publish(`{"amount":1}`)
		if matchedSmall != 0 || matchedLarge != 1 || matchedOdd != 0 {
			t.Errorf("matched %d, %d, %d", matchedSmall, matchedLarge, matchedOdd)
		}
		if d := rc.Wait(t, 1); !strings.Contains(string(d[0].Body), `"total":100.5`) {
			t.Errorf("delivered %s", d[0].Body)
		}
		servertest.Eventually(t, "its outcome to be kept", func() bool { return len(attempts(t, n, w.ID)) == 2 }) // otherwise it would be delivered again
		n.Kill()
		n = n.Restart()
		shown := n.Must(t, 200, "GET", "/api/events/"+odd, "").Body.Data
		if want := `"filter_errors":[{"webhook_id":"` + w.ID + `","error":"the event has no data.total; test for it with has(data.total)"}]`; !strings.Contains(string(shown), want) {
			t.Errorf("the event shows %s", shown)
		}
		if stats := n.Must(t, 200, "GET", path+"/stats", "").Body.Data; !strings.Contains(string(stats), `"filter_errors":1`) {
			t.Errorf("the numbers are %s", stats)
		}
		// Resending missed events uses the current filter, which fails on the odd one again.
		n.Must(t, 200, "PATCH", path, `{"filter":"data.total > 50"}`)
		if got := resent(t, n, servertest.Created{ID: w.ID}, `{"missing":true,"since":"2020-01-01T00:00:00Z"}`); got != 2 {
			t.Errorf("sent again: %d", got)
		}
		if d := rc.Wait(t, 2)[1]; d.Header.Get("webhook-id") != small {
			t.Errorf("sent again %s", d.Body)
		}
		// Without a filter every event passes.
		n.Must(t, 200, "PATCH", path, `{"filter":null}`)
		if _, matched := publish(`{}`); matched != 1 {
			t.Errorf("without a filter %d match", matched)
		}
		if back := n.Must(t, 200, "PUT", path, string(n.Must(t, 200, "GET", path, "").Body.Data)); !strings.Contains(string(back.Body.Data), `"filter":null`) {
			t.Errorf("PUT of a GET gives %s", back.Raw)
		}
	})
}

func TestFilterTrials(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		w := n.Subscribe(t, "http://127.0.0.1:1/", `,"filter":"data.total > 100"`)
		path := "/api/webhooks/" + w.ID
		var e struct{ ID string }
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"total":120,"note":"<b>"}}`).Into(t, &e)
		for _, c := range []struct {
			body   string
			status int
			says   string
		}{
			{``, 200, `{"filter":"data.total > 100","matches":false,"error":null,"event":"order.created","data":{"order_id":`},
			{`{"event_id":"` + e.ID + `"}`, 200, `"matches":true,"error":null,"event":"order.created","data":{"total":120,"note":"<b>"}`},
			{`{"filter":"data.amount == 1","event":"order.paid","data":{"amount":1.0}}`, 400, "unknown"},
			{`{"filter":"data.amount == 1","event":"payment.received","data":{"amount":1.0}}`, 200, `"matches":true`},
			{`{"filter":"data.x.y","event":"order.created"}`, 200, `"matches":false,"error":"the event has no data.x; test for it with has(data.x)"`},
			{`{"filter":"","event":"order.created"}`, 200, `"matches":true`},
			{`{"filter":"data.total >"}`, 400, `"field":"filter"`},
			{`{"filter":"data.total"}`, 200, `value of type double`},
			{`{"filter":1}`, 400, `"field":"filter"`},
			{`{"data":{}}`, 400, `"field":"event"`},
			{`{"event_id":"nope"}`, 404, `"field":"event_id"`},
			{`{"more":1}`, 400, `"field":"more"`},
		} {
			if a := n.Ask(t, "POST", path+"/filter/test", c.body); a.Status != c.status || !strings.Contains(a.Raw, c.says) {
				t.Errorf("%s: %d %s", c.body, a.Status, a.Raw)
			}
		}
		for filter, says := range map[string]string{
			`"data.total > "`:                         "the expression is incomplete",
			`"size(data)"`:                            "value of type int",
			`"` + strings.Repeat("x", 4097) + `"`:     "4096",
			`["data.total > 1"]`:                      "string",
			`"[data.a, data.b].exists(x, x == 1)"`:    "constants",
			`"data.items.map(x, x.id).size() == 1.0"`: "map",
		} {
			if a := n.Must(t, 400, "PATCH", path, `{"filter":`+filter+`}`); a.Body.Error.Field != "filter" || !strings.Contains(a.Body.Error.Message, says) {
				t.Errorf("%.60s: %s", filter, a.Raw)
			}
		}
		a := n.Must(t, 200, "PATCH", path, `{"filter":"data.nothing == 1"}`)
		if len(a.Body.Warnings) != 2 || a.Body.Warnings[0].Code != "filter_fails" || !strings.Contains(a.Body.Warnings[0].Message, "has(data.nothing)") {
			t.Errorf("warnings: %s", a.Raw)
		}
	})
}
