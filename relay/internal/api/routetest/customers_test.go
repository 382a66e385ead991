package routetest_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// A customer's webhook gets the events that name the customer. The store's own webhook gets all.
func TestEventsOfCustomers(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		own := n.Subscribe(t, rc.URL, "")
		green := n.Subscribe(t, rc.URL, `,"customer":"green"`)
		blue := n.Subscribe(t, rc.URL, `,"customer":"blue@example.com"`)
		for id, want := range map[string][]string{
			`"none"`:                               {own.ID},
			`"green","customer":"green"`:           {own.ID, green.ID},
			`"blue","customer":"blue@example.com"`: {own.ID, blue.ID},
			`"new","customer":"new"`:               {own.ID},
		} {
			r := n.Must(t, 202, "POST", "/api/events", fmt.Sprintf(`{"event":"order.created","data":{},"id":%s}`, id))
			var published struct{ ID string }
			r.Into(t, &published)
			var e eventRow
			n.Must(t, 200, "GET", "/api/events/"+published.ID, "").Into(t, &e)
			var got []string
			for _, d := range e.Deliveries {
				got = append(got, d.Webhook)
			}
			if !slices.Equal(got, want) {
				t.Errorf("event %s goes to %v, want %v", id, got, want)
			}
		}
		rc.Wait(t, 6)
		if got := walk(t, &n, "/api/webhooks?customer=green", func() {}); !slices.Equal(got, []string{green.ID}) {
			t.Errorf("the webhooks of green: %v", got)
		}
		for path, want := range map[string][]string{
			"/api/webhooks?text=BLUE@":            {blue.ID},
			"/api/events?customer=new":            {"new"},
			"/api/events?customer=new&text=green": nil,
		} {
			if got := walk(t, &n, path, func() {}); !slices.Equal(got, want) {
				t.Errorf("%s lists %v, want %v", path, got, want)
			}
		}
		n.Must(t, 400, "POST", "/api/webhooks/"+green.ID+"/resend", `{"event_id":"blue"}`)
		n.Must(t, 400, "POST", "/api/webhooks/"+green.ID+"/resend", `{"event_id":"none"}`)
		n.Must(t, 200, "POST", "/api/webhooks/"+green.ID+"/resend", `{"event_id":"green"}`)
		n.Must(t, 200, "POST", "/api/webhooks/"+own.ID+"/resend", `{"event_id":"green"}`)
		n.Must(t, 400, "PATCH", "/api/webhooks/"+green.ID, `{"customer":"blue"}`)
		n.Must(t, 400, "POST", "/api/events", `{"event":"order.created","data":{},"customer":"a b"}`)
	})
}

func TestCustomersAreThoseWithWebhooksOrValidLinks(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		for _, more := range []string{"", `,"customer":"green"`, `,"customer":"Blue"`} {
			n.Subscribe(t, rc.URL, more)
		}
		n.Subscribe(t, rc.URL, `,"customer":"green","success":"false","max_retries":1`)
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{},"customer":"green"}`)
		rc.Wait(t, 3)
		var root servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
		n.Must(t, 201, "POST", "/api/tenants", `{"name":"other"}`, root.Header())
		n.Must(t, 201, "POST", "/api/portal-links?tenant=other", `{"customer":"foreign"}`, root.Header())
		n.Must(t, 201, "POST", "/api/portal-links", `{"customer":"new"}`, root.Header())
		n.Must(t, 201, "POST", "/api/portal-links",
			fmt.Sprintf(`{"customer":"expired","expires_at":%d}`, time.Now().Unix()+5), root.Header())
		time.Sleep(10 * time.Second)
		for query, want := range map[string]string{
			"":                "[{Blue 1 0 0} {green 2 1 0} {new 0 0 1}]",
			"?limit=1":        "[{Blue 1 0 0}]",
			"?text=bL":        "[{Blue 1 0 0}]",
			"?status=problem": "[{green 2 1 0}]",
			"?tenant=other":   "[{foreign 0 0 1}]",
		} {
			var rows []struct {
				ID                 string
				Webhooks, Problems int
				Links              int `json:"portal_links"`
			}
			n.Must(t, 200, "GET", "/api/customers"+query, "", root.Header()).Into(t, &rows)
			if got := fmt.Sprint(rows); got != want {
				t.Errorf("%q lists %s, want %s", query, got, want)
			}
		}
	})
}

// Settings keep their value when others change, and a response can be sent back.
func TestStoreSettings(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		get := func() string { return string(n.Must(t, 200, "GET", "/api/settings", "").Body.Data) }
		standard := get()
		n.Must(t, 200, "PATCH", "/api/settings", `{"customers":{"max_webhooks":3}}`)
		n.Must(t, 200, "PATCH", "/api/settings", `{"customers":{"rate_limit":{"per_second":200}}}`)
		changed := get()
		if want := `{"customers":{"max_webhooks":3,"rate_limit":{"per_second":200,"burst":2},"plugins":[],"filter":null},"portal":{"name":null,"logo":null,"color":null,"origins":[]},"max_retries":null,"retry":null,"user_agent":"OmniSales-Webhook/1.0","header_prefix":"X-Webhook-","signature":null,"built_in_event_types":true}`; changed != want {
			t.Errorf("the settings are %s, want %s", changed, want)
		}
		n.Must(t, 200, "PUT", "/api/settings", standard)
		if got := get(); got != standard {
			t.Errorf("the settings are %s, want %s", got, standard)
		}
		n.Must(t, 400, "PATCH", "/api/settings", `{"customers":{"max_webhooks":0}}`)
	})
}

// Nobody outside a tenant's own keys can tell from any route whether something belongs to a customer or doesn't exist:
// not another customer, and no role of another tenant.
func TestCustomersSeeOnlyTheirOwn(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, servertest.AllowLoopback...)
		var root servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
		rc := servertest.Receive(t, func(*http.Request) int { return 500 })
		green, blue := portalKey(t, n, root, "green"), portalKey(t, n, root, "blue")
		seen := func() map[string]string {
			all := map[string]string{}
			for _, path := range n.Document(t).PathsWithGET() {
				if strings.HasPrefix(path, "/api/") && !strings.HasPrefix(path, "/api/docs") && !strings.Contains(path, "{") {
					a := n.Ask(t, "GET", path, "", green)
					all[path] = fmt.Sprint(a.Status, " ", a.Raw)
				}
			}
			return all
		}
		before := seen()
		var hidden, own servertest.Created
		create := `{"name":"n","url":"` + rc.URL + `/of-blue","events":["order.created"],"max_retries":1}`
		n.Must(t, 201, "POST", "/api/webhooks", create, blue).Into(t, &hidden)
		const event = `{"event":"order.created","data":{"of":"of-blue"},"id":"event-1","customer":"blue"}`
		n.Must(t, 202, "POST", "/api/events", event, root.Header())
		var failures []string
		servertest.Eventually(t, "the failure", func() bool {
			failures = n.Must(t, 200, "GET", "/api/webhooks/"+hidden.ID+"/replay", "", blue).IDs(t)
			return len(failures) == 1
		})
		n.Must(t, 200, "POST", "/api/webhooks/"+hidden.ID+"/replay", `{"all":true,"per_second":1}`, blue)
		job := n.Must(t, 200, "GET", "/api/webhooks/"+hidden.ID+"/jobs", "", blue).IDs(t)[0]
		link := n.Must(t, 200, "GET", "/api/portal-links?customer=blue", "", root.Header()).IDs(t)[0]
		for path, now := range seen() {
			if now != before[path] {
				t.Errorf("GET %s shows what another customer did: %s, before %s", path, now, before[path])
			}
		}

		create = strings.Replace(create, "/of-blue", "/", 1)
		n.Must(t, 201, "POST", "/api/webhooks", create, green).Into(t, &own)
		type caller struct{ name, key, webhook string }
		callers := []caller{{"another customer", green, own.ID}, {"an unknown key", "Authorization: Bearer none", own.ID}}
		var other servertest.Created
		var namesake madeLink
		n.Must(t, 201, "POST", "/api/tenants", `{"name":"other"}`, root.Header())
		inOther := []string{root.Header(), "Edgerelay-Tenant: other"}
		n.Must(t, 201, "POST", "/api/portal-links", `{"customer":"blue"}`, inOther...).Into(t, &namesake)
		_, text, _ := strings.Cut(namesake.URL, "#")
		n.Must(t, 201, "POST", "/api/webhooks", create, "Authorization: Bearer "+text).Into(t, &other)
		callers = append(callers, caller{"its namesake in another tenant", "Authorization: Bearer " + text, other.ID})
		for _, role := range relay.Roles {
			body := fmt.Sprintf(`{"name":"k","role":%q,"tenant":"other"}`, role)
			switch role {
			case relay.RoleAdmin:
				continue // it may see everything
			case relay.RoleMonitor:
				body = `{"name":"k","role":"monitor"}`
			}
			var k servertest.Key
			n.Must(t, 201, "POST", "/api/keys", body, root.Header()).Into(t, &k)
			callers = append(callers, caller{string(role), k.Header(), other.ID})
		}

		zeros := strings.Repeat("0", 32)
		missing := strings.NewReplacer(hidden.ID, "00000000-0000-4000-8000-000000000000", job, "job_"+zeros,
			failures[0], "fail_"+zeros, link, "link_"+zeros[:26], "event-1", "event-0", "of-blue", "of-none",
			"blue", "none", "green", "none")
		searches := []string{
			"customer=blue", "text=of-blue", "text=" + hidden.ID, "webhook_id=" + hidden.ID, "event_id=event-1",
		}
		bodies := map[string][]string{ // by the end of the path; the first one is valid for the other customer's webhook
			"replay":  {`{"all":true}`, `{"failure_id":"` + failures[0] + `"}`, `{"failure_ids":["` + failures[0] + `"]}`},
			"resend":  {`{"event_id":"event-1"}`},
			"rotate":  {`{}`},
			"try-now": {`{}`},
			"dismiss": {`{"all":true}`, `{"failure_id":"` + failures[0] + `"}`},
			"test":    {`{}`, `{"event_id":"event-1"}`},
			"{id}":    {`{"description":"d"}`, `{"customer":"blue"}`},
		}
		operations := documentedOperations(t, n)
		if len(operations) < 60 {
			t.Errorf("only %d operations", len(operations))
		}
		for _, who := range callers {
			// same checks that a request is answered like the one about things that don't exist.
			same := func(method, path, body string) (status int) {
				t.Helper()
				if who.webhook == other.ID { // their tenant has a customer blue of its own, but no green
					rename := strings.NewReplacer("=blue", "=green", `"blue"`, `"green"`)
					path, body = rename.Replace(path), rename.Replace(body)
				}
				got := n.Ask(t, method, path, body, who.key)
				want := n.Ask(t, method, missing.Replace(path), missing.Replace(body), who.key)
				differs := got.Status != 201 && missing.Replace(got.Raw) != missing.Replace(want.Raw) // new ids are random
				if got.Status != want.Status || got.Status == 429 || differs {
					t.Errorf("%s: %s %s %s: %d %s, but %d %s for what doesn't exist",
						who.name, method, path, body, got.Status, got.Raw, want.Status, want.Raw)
				}
				return got.Status
			}
			for _, operation := range operations {
				<-time.After(10 * time.Second) // stays below the customers' rate of changes
				method, pattern, _ := strings.Cut(operation, " ")
				at := func(id string) string { return strings.NewReplacer("{id}", id, "{name}", id).Replace(pattern) }
				sent := []string{""}
				if method[0] == 'P' {
					if sent = bodies[pattern[strings.LastIndexByte(pattern, '/')+1:]]; sent == nil {
						sent = []string{`{"customer":"blue"}`}
					}
				}
				if pattern == "/api/failures/replay" { // the ids of new jobs are random
					sent = append([]string{`{"all":true,"dry_run":true}`}, sent[1:]...)
				}
				if operation == "DELETE /api/refused-events" { // only the first request dismisses any
					n.Ask(t, method, pattern, "", who.key)
				}
				// The other customer's ids in the path.
				if strings.Contains(pattern, "{") && operation != "PUT /api/event-types/{id}" { // which creates any id
					for _, id := range []string{hidden.ID, job, link, "event-1"} {
						if status := same(method, at(id), sent[0]); status < 400 {
							t.Errorf("%s: %s %s: %d", who.name, method, at(id), status)
						}
					}
				}
				// Its ids as parameters, on the caller's own webhook if the path needs one.
				if method == "GET" {
					for _, search := range searches {
						same(method, at(who.webhook)+"?"+search, "")
					}
					continue
				}
				for _, body := range sent {
					if missing.Replace(body) != body || !strings.Contains(pattern, "{") {
						same(method, at(who.webhook), body)
					}
				}
			}
		}

		list := n.Must(t, 200, "GET", "/api/webhooks?limit=1", "", green)
		if got := list.IDs(t); !slices.Equal(got, []string{own.ID}) || list.Body.Next != nil {
			t.Errorf("a customer sees the webhooks %s", list.Raw)
		}
		n.Must(t, 400, "GET", "/api/webhooks?customer=blue", "", green)
		n.Must(t, 400, "POST", "/api/webhooks", create[:len(create)-1]+`,"customer":"blue"}`, green)
		n.Must(t, 403, "GET", "/api/events/any", "", green)
		n.Must(t, 200, "GET", "/api/webhooks/"+hidden.ID, "", blue)
	})
}

// documentedOperations returns the documented operations except the manual, such as "GET /api/webhooks/{id}".
func documentedOperations(t testing.TB, n *servertest.Node) (all []string) {
	t.Helper()
	var doc struct {
		Paths map[string]map[string]json.RawMessage
	}
	if err := json.Unmarshal([]byte(n.Ask(t, "GET", "/api/openapi.json", "").Raw), &doc); err != nil {
		t.Fatal(err)
	}
	for path, methods := range doc.Paths {
		for method := range methods {
			if method != "parameters" && !strings.HasPrefix(path, "/docs") {
				all = append(all, strings.ToUpper(method)+" "+path)
			}
		}
	}
	slices.Sort(all)
	return all
}

// A customer sees that a plugin failed, but not its name and text. It can edit a webhook for which the tenant
// allows a higher rate than for others.
func TestCustomersSeeNoPlugins(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		if a := pushScript(t, n, "ledger", "export default event => { if (event.data.total) throw Error('overdrawn') }"); a.Status != 201 {
			t.Fatal(a.Raw)
		}
		n.Must(t, 200, "PATCH", "/api/settings", `{"customers":{"rate_limit":{"per_second":10}}}`)
		h := n.Subscribe(t, servertest.Receive(t, servertest.OK).URL, `,"customer":"green","plugins":[{"name":"ledger"}],"max_retries":1,"rate_limit":{"per_second":900}`)
		var root servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
		var link madeLink
		n.Must(t, 201, "POST", "/api/portal-links", `{"customer":"green"}`, root.Header()).Into(t, &link)
		_, key, _ := strings.Cut(link.URL, "#")
		key = "Authorization: Bearer " + key

		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"total":1},"customer":"green"}`, root.Header())
		path := "/api/webhooks/" + h.ID
		servertest.Eventually(t, "the failure", func() bool { return len(n.Must(t, 200, "GET", path+"/replay", "", key).IDs(t)) == 1 })
		for _, of := range []string{"", "/replay", "/replay/causes", "/logs?plugin_bodies=true"} {
			shown := n.Must(t, 200, "GET", path+of, "", key).Raw
			if strings.Contains(shown, "ledger") || strings.Contains(shown, "overdrawn") || of != "" && !strings.Contains(shown, `"plugin"`) {
				t.Errorf("%s shows %s", of, shown)
			}
		}
		n.Must(t, 200, "PATCH", path, `{"description":"d"}`, key)
		n.Must(t, 400, "PATCH", path, `{"rate_limit":{"per_second":800}}`, key)
	})
}

// Customers see why a delivery is refused, but not how the operator could allow it. They can replay by the cause that
// they see.
func TestCustomersSeeNoAdviceToTheOperator(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var root servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
		var link madeLink
		n.Must(t, 201, "POST", "/api/portal-links", `{"customer":"green"}`, root.Header()).Into(t, &link)
		_, key, _ := strings.Cut(link.URL, "#")
		key = "Authorization: Bearer " + key

		created := n.Must(t, 201, "POST", "/api/webhooks", `{"name":"n","url":"http://10.1.2.3/","events":["order.*"],"max_retries":1}`, key)
		var h struct{ ID string }
		created.Into(t, &h)
		path := "/api/webhooks/" + h.ID
		tested := n.Must(t, 200, "POST", path+"/test", `{}`, key)
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{},"customer":"green"}`, root.Header())
		servertest.Eventually(t, "the failure", func() bool { return len(n.Must(t, 200, "GET", path+"/replay", "", key).IDs(t)) == 1 })
		for _, shown := range []*servertest.Response{created, tested, n.Must(t, 200, "GET", path+"/replay", "", key), n.Must(t, 200, "GET", path+"/logs", "", key)} {
			if !strings.Contains(shown.Raw, "not a public address (private)") || strings.Contains(shown.Raw, "edgerelay") {
				t.Error("a customer sees", shown.Raw)
			}
		}
		var causes []struct{ Error string }
		n.Must(t, 200, "GET", path+"/replay/causes", "", key).Into(t, &causes)
		if len(causes) != 1 || len(n.Must(t, 200, "GET", path+"/replay?error="+url.QueryEscape(causes[0].Error), "", key).IDs(t)) != 1 {
			t.Errorf("the causes %+v select no failure", causes)
		}
	})
}

// portalKey creates a portal link, and returns the header with its key.
func portalKey(t *testing.T, n *servertest.Node, root servertest.Key, customer string) string {
	t.Helper()
	var link madeLink
	n.Must(t, 201, "POST", "/api/portal-links", `{"customer":"`+customer+`"}`, root.Header()).Into(t, &link)
	_, key, _ := strings.Cut(link.URL, "#")
	return "Authorization: Bearer " + key
}

// A customer can't have more than max_webhooks, also if it creates them at the same time. The tenant can create more.
func TestLimitOfWebhooksPerCustomer(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 200, "PATCH", "/api/settings", `{"customers":{"max_webhooks":3}}`)
		var root servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
		key := portalKey(t, n, root, "green")
		const create = `{"name":"n","url":"http://127.0.0.1:1/","events":["order.*"],"customer":"green"}`
		n.Must(t, 201, "POST", "/api/webhooks", create, key)
		n.Must(t, 201, "POST", "/api/webhooks", create, key)
		var all sync.WaitGroup
		for range 20 {
			all.Go(func() { n.Ask(t, "POST", "/api/webhooks", create, key) })
		}
		all.Wait()
		servertest.Eventually(t, "the limit", func() bool { return n.Ask(t, "POST", "/api/webhooks", create, key).Status == 409 })
		if got := n.Must(t, 200, "GET", "/api/webhooks", "", key).IDs(t); len(got) != 3 {
			t.Errorf("the customer has %d webhooks", len(got))
		}
		n.Must(t, 201, "POST", "/api/webhooks", create, root.Header())
	})
}

// A customer's test events keep to the tenant's rate for customers.
func TestRateOfACustomersTests(t *testing.T) {
	servertest.OnOneNode(t, servertest.LimitPerNode)
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, servertest.AllowLoopback...)
		n.Must(t, 200, "PATCH", "/api/settings", `{"customers":{"rate_limit":{"per_second":0.001}}}`)
		test := "/api/webhooks/" + n.Subscribe(t, servertest.Receive(t, servertest.OK).URL, `,"customer":"green"`).ID + "/test"
		var root servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
		key := portalKey(t, n, root, "green")
		n.Must(t, 200, "POST", test, `{}`, key)
		n.Must(t, 429, "POST", test, `{}`, key)
		n.Must(t, 200, "POST", test, `{}`, root.Header())
	})
}

// In a log that is longer than one request reads, the search for another customer's event ends where the search for an
// unknown one does.
func TestLongLogRevealsNoEventsOfOthers(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, servertest.AllowLoopback...)
		rc := servertest.Receive(t, servertest.OK)
		logs := "/api/webhooks/" + n.Subscribe(t, rc.URL, `,"customer":"green"`).ID + "/logs?event_id="
		var root servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
		key := portalKey(t, n, root, "green")
		// The ordering key puts all events into one partition.
		const event = `{"event":"order.created","data":{},"ordering_key":"k","id":"%s","customer":"%s"}`
		n.Must(t, 202, "POST", "/api/events", fmt.Sprintf(event, "foreign", "blue"), root.Header())
		for batch := range 3 {
			var events []string
			for i := range 1000 {
				events = append(events, fmt.Sprintf(event, fmt.Sprint("own-", batch*1000+i), "green"))
			}
			n.Must(t, 202, "POST", "/api/events/batch", "["+strings.Join(events, ",")+"]", root.Header())
		}
		rc.Wait(t, 3000)
		unknown := n.Must(t, 200, "GET", logs+"unknown", "", key)
		if foreign := n.Must(t, 200, "GET", logs+"foreign", "", key); foreign.Raw != unknown.Raw || unknown.Body.Next != nil {
			t.Errorf("another customer's event gives %s, and an unknown one %s", foreign.Raw, unknown.Raw)
		}
		servertest.Eventually(t, "the customer's oldest event on the first page", func() bool {
			return len(n.Must(t, 200, "GET", logs+"own-0", "", key).IDs(t)) > 0
		})
	})
}

// A deleted store takes its webhooks, keys and event types with it, and a new one with its name is empty.
func TestDeleteStore(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var root, key servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
		blue := []string{root.Header(), "Edgerelay-Tenant: blue"}
		n.Must(t, 201, "POST", "/api/tenants", `{"name":"blue"}`, root.Header())
		n.Must(t, 201, "POST", "/api/keys", `{"name":"shop","role":"manage","tenant":"blue"}`, root.Header()).Into(t, &key)
		n.Must(t, 200, "PUT", "/api/event-types/a.b", `{"description":"d"}`, blue...)
		for range 3 {
			n.Must(t, 201, "POST", "/api/webhooks", `{"name":"n","url":"https://a.example/","events":["a.b"],"paused":true}`, blue...)
		}
		n.Must(t, 202, "POST", "/api/events", `{"event":"a.b","data":{},"id":"e1"}`, blue...)

		n.Must(t, 409, "DELETE", "/api/tenants/default", "", root.Header())
		n.Must(t, 200, "DELETE", "/api/tenants/blue", "", root.Header())
		n.Must(t, 404, "DELETE", "/api/tenants/blue", "", root.Header())
		n.Must(t, 401, "GET", "/api/webhooks", "", key.Header())
		var log []struct{ Action, Store string }
		n.Must(t, 200, "GET", "/api/audit", "", root.Header()).Into(t, &log)
		if log[0].Action != "store.delete" || log[0].Store != "blue" || log[1].Store != "blue" {
			t.Errorf("the audit log has %+v", log[:2])
		}
		n.Must(t, 404, "GET", "/api/webhooks", "", blue...)

		n.Must(t, 201, "POST", "/api/tenants", `{"name":"blue"}`, root.Header())
		for _, path := range []string{"/api/webhooks", "/api/events"} {
			if got := n.Must(t, 200, "GET", path, "", blue...).IDs(t); len(got) != 0 {
				t.Errorf("%s of the new store has %v", path, got)
			}
		}
		n.Must(t, 404, "GET", "/api/event-types/a.b", "", blue...)
	})
}
