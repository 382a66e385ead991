package routetest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const typesPath = "/api/event-types"

// A custom event type can be created, published, delivered, changed and deleted. All of this survives a restart.
func TestOwnEventTypes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		const path = typesPath + "/invoice.line.added"
		n.Must(t, 400, "POST", "/api/webhooks", `{"name":"n","url":"`+rc.URL+`","events":["invoice.*"]}`)
		n.Must(t, 400, "POST", "/api/events", `{"event":"invoice.line.added","data":{"price":1}}`)
		made := n.Must(t, 200, "PUT", path, `{"description":"A line","sample":{"price":1.0,"note":"<b>"},"schema":{"type":"object","required":["price"],"properties":{"price":{"type":"number"}}}}`)
		const shape = `{"name":"invoice.line.added","description":"A line","sample":{"price":1,"note":"<b>"},"schema":{"type":"object","required":["price"],"properties":{"price":{"type":"number"}}},"custom":true,"references":[]}`
		if got := string(made.Body.Data); got != shape {
			t.Errorf("made %s", got)
		}
		// The type can be used immediately, in webhooks by name and by prefix, and for publishing.
		var w struct{ ID string }
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"n","url":"`+rc.URL+`","events":["invoice.line.added","invoice.*"]}`).Into(t, &w)
		n.Must(t, 202, "POST", "/api/events", `{"event":"invoice.line.added","data":{"price":9.99}}`)
		if d := rc.Wait(t, 1)[0]; d.Header.Get("X-Webhook-Event") != "invoice.line.added" || !strings.Contains(string(d.Body), `"data":{"price":9.99}`) {
			t.Errorf("delivered %s", d.Body)
		}
		bad := n.Must(t, 400, "POST", "/api/events", `{"event":"invoice.line.added","data":{"price":"9.99"}}`)
		if e := bad.Body.Error; e.Field != "data.price" || !strings.Contains(e.Message, "must be number") {
			t.Errorf("refused with %+v", e)
		}
		// A test delivery sends the sample.
		n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/test", "")
		if d := rc.Wait(t, 2)[1]; !strings.Contains(string(d.Body), `"event":"invoice.line.added"`) || !strings.HasSuffix(string(d.Body), `"data":{"price":1,"note":"<b>"}}`) {
			t.Errorf("the test was %s", d.Body)
		}
		// A response of GET can be sent back with PUT. null removes a field.
		if back := n.Must(t, 200, "PUT", path, string(n.Must(t, 200, "GET", path, "").Body.Data)); string(back.Body.Data) != shape {
			t.Errorf("PUT of a GET gives %s", back.Raw)
		}
		n.Must(t, 200, "PUT", path, `{"schema":null}`)
		n.Must(t, 202, "POST", "/api/events", `{"event":"invoice.line.added","data":{"price":"9.99"}}`)
		n.Must(t, 200, "PUT", typesPath+"/ping", `{}`)
		n.Kill()
		n = n.Restart()
		if got := string(n.Must(t, 200, "GET", path, "").Body.Data); got != `{"name":"invoice.line.added","description":"A line","sample":{"price":1,"note":"<b>"},"custom":true,"references":[]}` {
			t.Errorf("after a restart: %s", got)
		}
		n.Must(t, 202, "POST", "/api/events", `{"event":"ping","data":{}}`)
		// After the type is deleted, webhooks that name it keep it and show a warning.
		if a := n.Must(t, 200, "DELETE", path, ""); string(a.Body.Data) != `{"id":"invoice.line.added","name":"invoice.line.added"}` || len(a.Body.Warnings) != 1 || a.Body.Warnings[0].Code != "type_in_use" {
			t.Errorf("deleted: %s", a.Raw)
		}
		n.Must(t, 404, "GET", path, "")
		n.Must(t, 404, "DELETE", path, "")
		n.Must(t, 400, "POST", "/api/events", `{"event":"invoice.line.added","data":{}}`)
		// Its events and attempts can still be found by type.
		if rows := n.Must(t, 200, "GET", "/api/events?event=invoice.line.added", "").IDs(t); len(rows) != 2 {
			t.Errorf("its events are %v", rows)
		}
		if rows := n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/logs?event=invoice.line.added", "").IDs(t); len(rows) == 0 {
			t.Error("none of its attempts is found")
		}
		a := n.Must(t, 200, "PUT", "/api/webhooks/"+w.ID, string(n.Must(t, 200, "GET", "/api/webhooks/"+w.ID, "").Body.Data))
		if len(a.Body.Warnings) != 2 || a.Body.Warnings[0].Code != "type_unknown" || a.Body.Warnings[0].Field != "events" {
			t.Errorf("PUT of a webhook's GET: %s", a.Raw)
		}
	})
}

func TestEventTypeMistakes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 200, "PUT", typesPath+"/own.type", `{"sample":{"a":1}}`)
		for _, c := range []struct {
			method, name, body string
			status             int
			field, says        string
		}{
			{"PUT", "invoice%20paid", `{}`, 400, "name", "a-z"},
			{"PUT", "invoice..paid", `{}`, 400, "name", "a-z"},
			{"PUT", "invoice.*", `{}`, 400, "name", "a-z"},
			{"PUT", strings.Repeat("a", 129), `{}`, 400, "name", "128"},
			{"PUT", "webhook.mine", `{}`, 400, "name", "system events"},
			{"PUT", "delivery.dead", `{}`, 400, "name", "system events"},
			{"PUT", "orders//create", `{}`, 400, "name", "a-z"},
			{"PUT", "orders%2F..%2Fcreate", `{}`, 400, "name", "a-z"},
			{"PUT", "%2E%2E", `{}`, 400, "name", "a-z"},
			{"GET", "orders%2F..%2Fcreate", ``, 404, "", "a-z"},
			{"PUT", "order.created", `{"sample":{},"schema":{"required":["b"]}}`, 400, "sample", "according to schema"},
			{"PUT", "a.b", `{"hidden":"yes"}`, 400, "hidden", "true or false"},
			{"DELETE", "order.created", ``, 409, "name", "built-in"},
			{"DELETE", "webhook.failing", ``, 400, "name", "system events"},
			{"DELETE", "no.such", ``, 404, "", "event-types"},
			{"PUT", "a.b", `[]`, 400, "", ""},
			{"PUT", "a.b", `{"more":1}`, 400, "more", ""},
			{"PUT", "a.b", `{"description":1}`, 400, "description", "string"},
			{"PUT", "a.b", `{"sample":[1]}`, 400, "sample", "object"},
			{"PUT", "a.b", `{"sample":{"a":{"b":1,"b":2}}}`, 400, "sample.a.b", ""},
			{"PUT", "a.b", `{"schema":true}`, 400, "schema", "object"},
			{"PUT", "a.b", `{"schema":{"type":"strong"}}`, 400, "schema.type", ""},
			{"PUT", "a.b", `{"schema":{"properties":{"a":{"pattern":"("}}}}`, 400, "schema.properties.a.pattern", "regular expression"},
			{"PUT", "a.b", `{"schema":{"$ref":"http://127.0.0.1/x.json"}}`, 400, "schema", "outside"},
			{"PUT", "a.b", `{"schema":{"description":"` + strings.Repeat("x", 70_000) + `"}}`, 400, "schema", "65536"},
			{"PUT", "a.b", `{"sample":{"a":"` + strings.Repeat("x", 1<<20) + `"}}`, 400, "sample", "1048576"},
			{"PUT", "a.b", `{"sample":{"items":[{},{"price":"1"}]},"schema":{"properties":{"items":{"items":{"properties":{"price":{"type":"number"}}}}}}}`, 400, "sample.items[1].price", "number"},
			{"PUT", "own.type", `{"schema":{"required":["b"]}}`, 400, "sample", "according to schema"},
			{"POST", "a.b", `{}`, 405, "", "PUT"},
		} {
			a := n.Ask(t, c.method, typesPath+"/"+c.name, c.body)
			if a.Status != c.status || a.Body.Error.Field != c.field || !strings.Contains(a.Body.Error.Message, c.says) {
				t.Errorf("%s %.40s %.60s: %d %s", c.method, c.name, c.body, a.Status, a.Raw)
			}
		}
		if a := n.Must(t, 200, "PUT", typesPath+"/a.b", `{"sample":{"n":12345678901234567890}}`); len(a.Body.Warnings) != 1 || a.Body.Warnings[0].Field != "sample.n" {
			t.Errorf("warnings: %s", a.Raw)
		}
		w := n.Subscribe(t, "http://127.0.0.1:1/", "")
		n.Must(t, 200, "PUT", typesPath+"/bare", `{}`)
		if a := n.Must(t, 400, "POST", "/api/webhooks/"+w.ID+"/test", `{"event":"bare"}`); a.Body.Error.Field != "event" || !strings.Contains(a.Body.Error.Message, "sample") {
			t.Errorf("a test without a sample: %s", a.Raw)
		}
	})
}

// The list has the built-in types in their fixed order, then the custom types by name. Its pages lose and repeat
// nothing while types are added and deleted.
func TestEventTypePages(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for i := range 40 {
			n.Must(t, 200, "PUT", fmt.Sprintf("%s/own.t%02d", typesPath, 39-i), `{}`)
		}
		names := func(a *servertest.Response) (out []string) {
			var rows []struct{ Name string }
			a.Into(t, &rows)
			for _, r := range rows {
				out = append(out, r.Name)
			}
			return out
		}
		whole := names(n.Must(t, 200, "GET", typesPath+"?limit=200", ""))
		if len(whole) != 74 || whole[0] != "order.created" || whole[33] != "ticket.closed" || whole[34] != "own.t00" || whole[73] != "own.t39" || !slices.IsSorted(whole[34:]) {
			t.Errorf("%d types: %v", len(whole), whole)
		}
		for _, limit := range []int{1, 17, 34, 74} {
			var paged []string
			for cursor := ""; ; {
				a := n.Must(t, 200, "GET", fmt.Sprintf("%s?limit=%d&cursor=%s", typesPath, limit, cursor), "")
				paged = append(paged, names(a)...)
				if a.Body.Next == nil {
					break
				}
				cursor = *a.Body.Next
			}
			if !slices.Equal(paged, whole) {
				t.Errorf("by %d: %v", limit, paged)
			}
		}
		// If the last type of a page is deleted, the next page starts where that type was.
		a := n.Must(t, 200, "GET", typesPath+"?limit=37", "")
		n.Must(t, 200, "DELETE", typesPath+"/own.t02", "")
		n.Must(t, 200, "PUT", typesPath+"/own.t00a", `{}`)
		if rest := names(n.Must(t, 200, "GET", typesPath+"?limit=200&cursor="+*a.Body.Next, "")); rest[0] != "own.t03" || len(rest) != 37 {
			t.Errorf("the rest: %v", rest)
		}
		n.Must(t, 400, "GET", typesPath+"?cursor=x", "")
		n.Must(t, 200, "GET", typesPath+"/delivery.dead", "")
	})
}

// The event types of a store are unknown in other stores, by name, in lists, for publishing and in subscriptions.
func TestEventTypesOfStores(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var root, reader servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
		n.Must(t, 201, "POST", "/api/tenants", `{"name":"blue"}`, root.Header())
		n.Must(t, 201, "POST", "/api/keys", `{"name":"r","role":"read","tenant":"blue"}`, root.Header()).Into(t, &reader)
		blue := []string{root.Header(), "Edgerelay-Tenant: blue"}
		n.Must(t, 200, "PUT", typesPath+"/blue.only", `{"sample":{"a":1}}`, blue...)
		n.Must(t, 403, "PUT", typesPath+"/blue.other", `{}`, reader.Header())
		n.Must(t, 403, "DELETE", typesPath+"/blue.only", "", reader.Header())
		n.Must(t, 200, "GET", typesPath+"/blue.only", "", reader.Header())
		n.Must(t, 202, "POST", "/api/events", `{"event":"blue.only","data":{}}`, blue...)
		for _, c := range []struct {
			method, path, body string
			status             int
		}{
			{"GET", typesPath + "/blue.only", "", 404}, {"DELETE", typesPath + "/blue.only", "", 404}, {"POST", "/api/events", `{"event":"blue.only","data":{}}`, 400},
			{"POST", "/api/webhooks", `{"name":"n","url":"https://a.example/","events":["blue.*"]}`, 400},
		} {
			n.Must(t, c.status, c.method, c.path, c.body, root.Header())
		}
		if a := n.Must(t, 200, "GET", typesPath+"?limit=200", "", root.Header()); strings.Contains(a.Raw, "blue.only") {
			t.Error("another store's type is listed")
		}
		if a := n.Must(t, 200, "GET", "/api/audit", "", root.Header()); !strings.Contains(a.Raw, `"action":"event_type.put"`) || !strings.Contains(a.Raw, `"target":"blue.only"`) {
			t.Errorf("audit: %s", a.Raw)
		}
	})
}
