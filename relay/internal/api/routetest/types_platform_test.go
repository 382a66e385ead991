package routetest_test

import (
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// says fails the test unless a response has all the texts.
func says(t *testing.T, r *servertest.Response, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(r.Raw, text) {
			t.Errorf("no %s in %.600s", text, r.Raw)
		}
	}
}

func TestTenantReplacesABuiltInTypeUntilItDeletesItsVersion(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		w := n.Subscribe(t, rc.URL, "")
		const path, order = typesPath + "/order.created", `{"event":"order.created","data":{}}`
		builtIn := string(n.Must(t, 200, "GET", path, "").Body.Data)
		says(t, n.Must(t, 200, "PUT", path, `{"schema":{"required":["number"]}}`),
			"sample_removed", "A customer has placed an order", `"custom":true`, `"built_in":true`)
		n.Must(t, 200, "PUT", path, `{"sample":{"number":"A-7"}}`)
		n = n.Restart()
		n.Must(t, 400, "POST", "/api/events", order)
		n.Try(t, w.ID)
		if got := string(rc.Wait(t, 1)[0].Body); !strings.Contains(got, `"data":{"number":"A-7"}`) {
			t.Error("the test event is", got)
		}
		if list := n.Must(t, 200, "GET", typesPath, "").Raw; strings.Count(list, `"order.created"`) != 1 || !strings.Contains(list, "A-7") {
			t.Error("the list is", list)
		}
		if a := n.Must(t, 200, "DELETE", path, ""); len(a.Body.Warnings) > 0 {
			t.Error(a.Raw)
		}
		says(t, n.Must(t, 200, "GET", path, ""), builtIn)
		n.Must(t, 202, "POST", "/api/events", order)
	})
}

func TestCustomersCannotLearnOfAHiddenType(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 200, "PUT", typesPath+"/internal.fraud_flagged", `{"hidden":true,"sample":{}}`)
		n.Must(t, 200, "PUT", typesPath+"/order.created", `{"hidden":true}`)
		n.Must(t, 202, "POST", "/api/events", `{"event":"internal.fraud_flagged","data":{}}`)
		admin, customer := signIn(t, n)
		var w servertest.Created
		hook := `{"name":"n","url":"` + servertest.Receive(t, servertest.OK).URL + `","events":`
		n.Must(t, 201, "POST", "/api/webhooks", hook+`["*"]}`, customer).Into(t, &w)
		for _, r := range []*servertest.Response{
			n.Must(t, 200, "GET", typesPath, "", customer),
			n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/test", "{}", customer),
			n.Must(t, 400, "POST", "/api/webhooks", hook+`["internal.fraud_flaged"]}`, customer),
		} {
			if strings.Contains(r.Raw, "fraud_flagged") || strings.Contains(r.Raw, "order.created") {
				t.Error("a customer sees", r.Raw)
			}
		}
		for _, c := range [][3]string{
			{"GET", typesPath + "/NAME.fraud_flagged", ""},
			{"GET", "/api/webhooks/" + w.ID + "/logs?event=NAME.fraud_flagged", ""},
			{"POST", "/api/webhooks/" + w.ID + "/test", `{"event":"NAME.fraud_flagged"}`},
			{"POST", "/api/webhooks", hook + `["NAME.fraud_flagged"]}`},
			{"PATCH", "/api/webhooks/" + w.ID, `{"events":["NAME.*"]}`},
		} {
			refusal := func(name string) string {
				r := n.Ask(t, c[0], strings.Replace(c[1], "NAME", name, 1), strings.Replace(c[2], "NAME", name, 1), customer)
				return strings.ReplaceAll(r.Body.Error.Message, name, "NAME")
			}
			if hidden, unknown := refusal("internal"), refusal("absentee"); hidden != unknown || hidden == "" {
				t.Errorf("%v: %q for a hidden type, but %q for an unknown one", c, hidden, unknown)
			}
		}
		says(t, n.Must(t, 400, "POST", "/api/webhooks", hook+`["internal.*"],"customer":"green"}`, admin), "hidden from customers")
		says(t, n.Must(t, 400, "POST", "/api/webhooks/"+w.ID+"/test", `{"event":"order.created"}`, admin), "hidden from customers")
		says(t, n.Must(t, 200, "DELETE", typesPath+"/order.created", "", admin), "type_visible")
	})
}

func TestWebhooksOfCustomersGetNoEventsOfAHiddenType(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		url := servertest.Receive(t, servertest.OK).URL
		const path = typesPath + "/invoice.flagged"
		n.Must(t, 200, "PUT", path, `{}`)
		var own, green servertest.Created
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"n","url":"`+url+`","events":["*"]}`).Into(t, &own)
		n.Must(t, 201, "POST", "/api/webhooks",
			`{"name":"n","url":"`+url+`","events":["*","invoice.*","invoice.flagged"],"customer":"green"}`).Into(t, &green)
		goesTo := func(id string, want ...string) {
			t.Helper()
			n.Must(t, 202, "POST", "/api/events", `{"id":"`+id+`","event":"invoice.flagged","customer":"green","data":{}}`)
			var e eventRow
			n.Must(t, 200, "GET", "/api/events/"+id, "").Into(t, &e)
			var got []string
			for _, d := range e.Deliveries {
				got = append(got, d.Webhook)
			}
			if !slices.Equal(got, want) {
				t.Errorf("event %s goes to %v, want %v", id, got, want)
			}
		}
		says(t, n.Must(t, 200, "PUT", path, `{"hidden":true}`), "from now on: 1")
		n.Must(t, 200, "PUT", path, `{"description":"from a client that doesn't know hidden"}`)
		n.Must(t, 200, "PUT", path, `{"hidden":null}`)
		n = n.Restart()
		goesTo("hidden", own.ID)
		resend := "/api/webhooks/" + green.ID + "/resend"
		n.Must(t, 400, "POST", resend, `{"event_id":"hidden"}`)
		const missed = `{"missing":true,"since":"1999-01-01T00:00:00Z","dry_run":true}`
		whileHidden := string(n.Must(t, 200, "POST", resend, missed).Body.Data)
		n.Must(t, 200, "PUT", path, `{"hidden":false}`)
		if now := string(n.Must(t, 200, "POST", resend, missed).Body.Data); now == whileHidden {
			t.Error("the hidden event counted as missed:", now)
		}
		goesTo("visible", own.ID, green.ID)
	})
}

func TestDeletingAHiddenTypeRevealsNoEvents(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 200, "PUT", typesPath+"/fraud.flagged", `{"hidden":true}`)
		w := n.Subscribe(t, servertest.Receive(t, servertest.OK).URL, `,"customer":"green"`)
		n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"events":["*"]}`)
		n.Must(t, 202, "POST", "/api/events", `{"event":"fraud.flagged","data":{},"customer":"green"}`)
		n.Must(t, 200, "DELETE", typesPath+"/fraud.flagged", "")
		if got := countResend(t, n, w.ID, `"since":1`); got != 0 {
			t.Errorf("%d events can be resent", got)
		}
	})
}

func TestTenantWithoutBuiltInTypes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		const off, billing = `{"built_in_event_types":false}`, "?tenant=billing"
		n.Must(t, 201, "POST", "/api/tenants", `{"name":"billing","built_in_event_types":false}`)
		says(t, n.Must(t, 200, "GET", typesPath+billing, ""), `"data":[]`)
		n.Must(t, 201, "POST", "/api/webhooks"+billing, `{"name":"n","url":"https://a.example/","events":["*","webhook.failing"]}`)
		n.Must(t, 200, "PATCH", "/api/settings"+billing, `{"user_agent":"billing"}`)

		w := n.Subscribe(t, "https://a.example/", "")
		n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"events":["order.created"],"is_active":false}`)
		says(t, n.Must(t, 409, "PATCH", "/api/settings", off), w.ID, "order.created")
		n.Must(t, 200, "PUT", typesPath+"/order.created", `{}`)
		n.Must(t, 200, "PATCH", "/api/settings", off)
		n = n.Restart()
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{}}`)
		n.Must(t, 400, "POST", "/api/events", `{"event":"order.updated","data":{}}`)
		n.Must(t, 400, "POST", "/api/events"+billing, `{"event":"order.created","data":{}}`)
		if list := n.Must(t, 200, "GET", typesPath, "").Raw; strings.Count(list, `"custom"`) != 1 || strings.Contains(list, "built_in") {
			t.Error("the list is", list)
		}
		n.Must(t, 200, "PATCH", "/api/settings", `{"built_in_event_types":true}`)
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.updated","data":{}}`)
	})
}

func TestResponseNamesAPatternThatIsNotChecked(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		r := servertest.Start(t).Must(t, 200, "PUT", typesPath+"/a", `{"schema":{"propertyNames":{"pattern":"a{5000}"}}}`)
		says(t, r, "pattern_not_checked", "the pattern a{5000} is not checked")
	})
}

func TestNameInAPathReachesNoOtherRoute(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		w := n.Subscribe(t, "https://a.example/", "")
		for _, path := range []string{
			"DELETE /api/event-types/N", "DELETE /api/plugins/N", "GET /api/plugins/N", "GET /api/plugins/N/versions",
			"DELETE /api/tenants/N", "DELETE /api/keys/N", "DELETE /api/portal-links/N", "DELETE /api/jobs/N",
			"GET /api/events/N", "GET /api/webhooks/N", "GET /api/webhooks/N/logs",
		} {
			for _, name := range []string{"", ".", "..", "%2E%2E", "a%2Fb", "a%3Fb", "a%23b", "%25", "..%2Fwebhooks%2F" + w.ID, "..%2F..%2Fwebhooks"} {
				method, path, _ := strings.Cut(strings.Replace(path, "N", name, 1), " ")
				r, body := n.Fetch(t, method, path, "")
				if r.StatusCode != 400 && r.StatusCode != 404 || strings.Contains(body, "no such route") {
					t.Errorf("%s %s: %d %.200s", method, path, r.StatusCode, body)
				}
			}
		}
		for _, path := range []string{"//api/webhooks/", "/api//webhooks/", "/api/%77ebhooks/"} {
			if r, body := n.Fetch(t, "GET", path+w.ID, ""); r.StatusCode != 200 {
				t.Errorf("%s: %s", path, body)
			}
		}
	})
}

func TestTypesKeepTheirSpelling(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for name, pattern := range map[string]string{
			"orders/create":             "orders/*",
			"Orders/create":             "Orders/create",
			"PAYMENT.SALE.RE-VERSED":    "PAYMENT.*",
			"repo:push":                 "repo:*",
			"Parcel::Sent":              "Parcel::*",
			"store/order/statusUpdated": "store/order/*",
			"my-shop.orders/create":     "my-shop.*",
		} {
			encoded := url.QueryEscape(name)
			n.Must(t, 200, "PUT", typesPath+"/"+encoded, `{}`)
			receiver := servertest.Receive(t, servertest.OK)
			n.Must(t, 201, "POST", "/api/webhooks", `{"name":"a","url":"`+receiver.URL+`","events":["`+pattern+`"]}`)

			event := `"event":"` + name + `"`
			says(t, n.Must(t, 202, "POST", "/api/events", `{`+event+`,"data":{}}`), `"matched":1`)
			got := receiver.Wait(t, 1)[0]
			if got.Header.Get("X-Webhook-Event") != name || !strings.Contains(string(got.Body), event) {
				t.Errorf("%s arrives as %s with %v", name, got.Body, got.Header)
			}
			says(t, n.Must(t, 200, "GET", "/api/events?event="+encoded, ""), event)

			// Some proxies decode the slashes.
			if r, body := n.Fetch(t, "GET", typesPath+"/"+name, ""); r.StatusCode != 200 {
				t.Errorf("%s: %s", name, body)
			}
			says(t, n.Must(t, 200, "DELETE", typesPath+"/"+encoded, ""), `"name":"`+name+`"`)
		}
	})
}

func TestPatternInAnotherSpellingIsRefusedWithASuggestion(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 200, "PUT", typesPath+"/parcels%2Fcreate", `{}`)

		for given, meant := range map[string]string{
			"parcels.*":      "parcels/*",
			"parcels*":       "parcels/*",
			"PARCELS/CREATE": "parcels/create",
		} {
			webhook := `{"name":"a","url":"https://a.example/","events":["` + given + `"]}`
			says(t, n.Must(t, 400, "POST", "/api/webhooks", webhook), "did you mean", meant)
		}
	})
}
