package routetest_test

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestCustomerListsOnlyWhatItsWebhooksGot(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, servertest.AllowLoopback...)
		pushScript(t, n, "redact", "export default (e, ctx) => e.data.drop ? ctx.drop('no') : {...e, data: {}}")
		url := servertest.Receive(t, servertest.OK).URL
		tenants := n.Subscribe(t, url, "").ID
		blues := n.Subscribe(t, url, `,"customer":"blue"`).ID
		plain := n.Subscribe(t, url, `,"customer":"green","filter":"has(data.plain)"`).ID
		n.Subscribe(t, url, `,"customer":"green","filter":"has(data.card)","plugins":[{"name":"redact"}]`)
		n.Subscribe(t, url, `,"customer":"green","filter":"data.absent > 1"`)
		admin, customer := signIn(t, n)

		for id, rest := range map[string]string{
			"plain":    `"customer":"green","data":{"plain":"shown"},"channels":["private"]`,
			"redacted": `"customer":"green","data":{"card":"private"},"ordering_key":"private"`,
			"dropped":  `"customer":"green","data":{"card":1,"drop":true}`,
			"filtered": `"customer":"green","data":{}`,
			"foreign":  `"customer":"blue","data":{"plain":1}`,
		} {
			n.Must(t, 202, "POST", "/api/events", fmt.Sprintf(`{"event":"order.created","id":%q,%s}`, id, rest), admin)
		}
		list := func(query, key string) string {
			ids := n.Must(t, 200, "GET", "/api/events?"+query, "", key).IDs(t)
			slices.Sort(ids)
			return strings.Join(ids, " ")
		}
		servertest.Eventually(t, "the deliveries", func() bool { return list("status=pending", admin) == "" })
		servertest.Eventually(t, "the errors of the filter", func() bool { return list("summary=failed", admin) != "" })

		for query, want := range map[string]string{
			"":                    "plain redacted",
			"event=order.*":       "plain redacted",
			"event=product.*":     "",
			"event_id=plain":      "plain",
			"event_id=foreign":    "",
			"event_id=unknown":    "",
			"customer=blue":       "",
			"status=filtered":     "",
			"webhook_id=" + plain: "plain",
			"summary=delivered":   "plain redacted",
			"summary=skipped":     "",
			"summary=failed":      "",
		} {
			if got := list(query, customer); got != want {
				t.Errorf("?%s lists %q, want %q", query, got, want)
			}
		}

		page := n.Must(t, 200, "GET", "/api/events", "", customer).Raw
		if strings.Contains(page, "private") || strings.Contains(page, tenants) || !strings.Contains(page, "shown") {
			t.Error("the customer sees", page)
		}
		n.Must(t, 403, "GET", "/api/events?text=private", "", customer)
		n.Must(t, 404, "GET", "/api/events?webhook_id="+blues, "", customer)
		n.Must(t, 400, "GET", "/api/events?event=ord*", "", customer)

		n.Must(t, 200, "PUT", "/api/event-types/order.created", `{"hidden":true}`, admin)
		if got := list("event=order.*", customer); got != "" {
			t.Error("the customer sees events of a hidden type:", got)
		}
	})
}

// A cursor is encrypted with the cluster's key, so one node holds all worlds: each kind of hidden event has its own
// order number, and a search for it must be answered like a search for a number that no event has.
func TestCustomersSearchRevealsNothingThatItWasNotSent(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, servertest.AllowLoopback...)
		pushScript(t, n, "redact", "export default (e, ctx) => e.data.drop ? ctx.drop('no') : {...e, data: {}}")
		receiver := servertest.Receive(t, servertest.OK).URL
		n.Subscribe(t, receiver, "")
		n.Subscribe(t, receiver, `,"customer":"blue"`)
		n.Subscribe(t, receiver, `,"customer":"green","filter":"has(data.plain)"`)
		n.Subscribe(t, receiver, `,"customer":"green","filter":"has(data.card)","plugins":[{"name":"redact"}]`)
		admin, customer := signIn(t, n)

		publish := func(id, rest, order, data string) {
			const event = `{"id":%q,"ordering_key":"one partition",%s,"data":{"order_id":%q%s}}`
			n.Must(t, 202, "POST", "/api/events", fmt.Sprintf(event, id, rest, order, data), admin)
		}
		const green = `"event":"order.created","customer":"green"`
		hidden := []struct{ order, rest, data string }{
			{"tenants", `"event":"order.created"`, `,"plain":1`},
			{"foreign", `"event":"order.created","customer":"blue"`, `,"plain":1`},
			{"filtered", green, ""},
			{"dropped", green, `,"card":1,"drop":true`},
			{"redacted", green, `,"card":1`},
			{"hidden-type", `"event":"order.shipped","customer":"green"`, `,"plain":1`},
		}
		for _, round := range []string{"a", "b"} {
			for _, e := range hidden {
				publish(e.order+round, e.rest, e.order, e.data)
				publish("same-"+e.order+round, e.rest, "#4711", e.data)
			}
			publish("sent-"+round, green, "#4711", `,"plain":1`)
			publish("twin-"+round, green, "#4712", `,"plain":1`)
		}
		servertest.Eventually(t, "the deliveries", func() bool {
			return len(n.Must(t, 200, "GET", "/api/events?status=pending", "", admin).IDs(t)) == 0
		})
		n.Must(t, 200, "PUT", "/api/event-types/order.shipped", `{"hidden":true}`, admin)
		// A change of references gives the tenant's searches a warning about older events.
		n.Must(t, 200, "PUT", "/api/event-types/order.created", `{"references":["order_id","card"]}`, admin)

		search := func(order string, limit int) (responses, ids []string) {
			for cursor := ""; ; {
				path := fmt.Sprintf("/api/events?ref=%s&limit=%d&cursor=%s", url.QueryEscape(order), limit, cursor)
				page := n.Must(t, 200, "GET", path, "", customer)
				responses = append(responses, page.Raw)
				ids = append(ids, page.IDs(t)...)

				var next struct {
					Cursor string `json:"next_cursor"`
				}
				if err := json.Unmarshal([]byte(page.Raw), &next); err != nil {
					t.Fatal(err)
				}
				if next.Cursor == "" {
					return responses, ids
				}
				cursor = next.Cursor
			}
		}
		for _, limit := range []int{1, 3, 200} {
			absent, _ := search("absent", limit)
			if strings.Contains(absent[0], "warnings") {
				t.Error("the customer gets a warning:", absent[0])
			}
			for _, e := range hidden {
				if got, _ := search(e.order, limit); !slices.Equal(got, absent) {
					t.Errorf("%s, limit %d:\n%s\nwant\n%s", e.order, limit, got, absent)
				}
			}

			// Only one of these numbers is in hidden events too.
			for order, want := range map[string]string{"4711": "sent-b sent-a", "#4712": "twin-b twin-a"} {
				pages, ids := search(order, limit)
				if strings.Join(ids, " ") != want || len(pages) != len(absent) {
					t.Errorf("%s, limit %d: found %q on %d pages", order, limit, ids, len(pages))
				}
			}
		}

		// The customer sees the four events that were sent unchanged, and the four that were redacted.
		if pages, _ := search("absent", 1); len(pages) != 8 {
			t.Errorf("%d pages for 8 events", len(pages))
		}
		n.Must(t, 400, "GET", "/api/events?ref=%20", "", customer)
	})
}

func TestCustomerFindsAWholeValueInAnyField(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, servertest.AllowLoopback...)
		n.Subscribe(t, servertest.Receive(t, servertest.OK).URL, `,"customer":"green"`)
		admin, customer := signIn(t, n)
		for id, data := range map[string]string{
			"number": `{"order_id":"ord_1", "order_number": 7001}`,
			"name":   `{"order":{"name":"#7001"},"total":1}`,
			"part":   `{"sku":"S7001","total":7001.5,"7001":17001}`,
		} {
			event := fmt.Sprintf(`{"event":"order.created","customer":"green","id":%q,"data":%s}`, id, data)
			n.Must(t, 202, "POST", "/api/events", event, admin)
		}

		for ref, want := range map[string]string{"7001": "name number", "#7001": "name number", "7.*(": ""} {
			ids := n.Must(t, 200, "GET", "/api/events?ref="+url.QueryEscape(ref), "", customer).IDs(t)
			slices.Sort(ids)
			if got := strings.Join(ids, " "); got != want {
				t.Errorf("%s finds %q, want %q", ref, got, want)
			}
		}
	})
}

func TestCustomerFindsWhatPluginsHaveSent(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, servertest.AllowLoopback...)
		pushScript(t, n, "redact", "export default ({data}) => { delete data.cost; data.note = `\\nOrder ${data.n}.` }")
		const settings = `,"customer":"green","plugins":[{"name":"redact"}]`
		path := "/api/webhooks/" + n.Subscribe(t, servertest.Receive(t, servertest.OK).URL, settings).ID
		admin, customer := signIn(t, n)
		publish := func(id, order string) {
			const event = `{"event":"order.created","customer":"green","id":%q,"data":{"order_id":%q,"n":"N7","cost":"k99"}}`
			n.Must(t, 202, "POST", "/api/events", fmt.Sprintf(event, id, order), admin)
		}
		publish("sent", "ord_1")
		servertest.Eventually(t, "the delivery", func() bool {
			return len(n.Must(t, 200, "GET", path+"/logs", "", admin).IDs(t)) == 1
		})
		n.Must(t, 200, "PATCH", path, `{"paused":true}`, admin)
		publish("waiting", "ord_2") // the plugin may still drop it

		check := func() {
			t.Helper()
			for _, search := range []string{"/api/events?ref=", path + "/logs?text="} {
				for _, sent := range []string{"ord_1", "ORD_1", "order%20n7"} {
					found := n.Must(t, 200, "GET", search+sent, "", customer)
					if len(found.IDs(t)) != 1 || strings.Contains(found.Raw, "k99") {
						t.Errorf("%s%s finds %s", search, sent, found.Raw)
					}
				}

				absent := n.Must(t, 200, "GET", search+"absent", "", customer).Raw
				for _, hidden := range []string{"k99", "cost", "ord_2"} {
					if got := n.Must(t, 200, "GET", search+hidden, "", customer).Raw; got != absent {
						t.Errorf("%s%s gets %s, want %s", search, hidden, got, absent)
					}
				}
			}
		}
		check()

		// A version that would send the value doesn't change what was sent.
		n.Must(t, 201, "POST", "/api/plugins?name=redact", "export default () => {}", "Content-Type: text/javascript", admin)
		check()

		n.Must(t, 201, "POST", "/api/plugins?name=redact", "export default () => { throw 1 }",
			"Content-Type: text/javascript", admin)
		n.Must(t, 200, "PATCH", path, `{"paused":false,"max_retries":1}`, admin)
		n.Must(t, 200, "POST", path+"/resend", `{"event_id":"sent"}`, admin)
		servertest.Eventually(t, "the failures in the plugin", func() bool {
			return len(n.Must(t, 200, "GET", path+"/logs?status=failed", "", admin).IDs(t)) == 2
		})
		check()

		if found := n.Must(t, 200, "GET", "/api/events?ref=order_id", "", customer); len(found.IDs(t)) != 0 {
			t.Errorf("the name of a field finds %s", found.Raw)
		}
	})
}

func TestCustomerLearnsWhichBuiltInTypesAreUnused(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, servertest.AllowLoopback...)
		id := n.Subscribe(t, servertest.Receive(t, servertest.OK).URL, `,"customer":"green"`).ID
		n.Must(t, 200, "PUT", "/api/event-types/invoice.paid", `{}`)
		n.Must(t, 200, "PUT", "/api/event-types/order.shipped", `{"hidden":true}`)
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.shipped","data":{}}`)
		n.PublishOrder(t)
		admin, customer := signIn(t, n)
		n.Must(t, 200, "POST", "/api/webhooks/"+id+"/test", `{"event":"chat.escalated"}`, customer)

		const path = "/api/event-types?expected=true&limit=200"
		var types []struct {
			Name   string
			Unused bool
		}
		n.Must(t, 200, "GET", path, "", customer).Into(t, &types)
		var used []string
		for _, one := range types {
			if !one.Unused {
				used = append(used, one.Name)
			}
		}
		if !slices.Equal(used, []string{"order.created", "invoice.paid"}) {
			t.Error("in use:", used)
		}
		if strings.Contains(n.Must(t, 200, "GET", path, "", admin).Raw, `"unused"`) {
			t.Error("the tenant's list has the field unused")
		}
	})
}
