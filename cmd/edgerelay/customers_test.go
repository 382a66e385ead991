package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay"
)

// A customer's webhook gets the events that name the customer. The store's own webhook gets all.
func TestEventsOfCustomers(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	rc := receive(t, ok)
	own := subscribe(t, n, rc.URL, "")
	green := subscribe(t, n, rc.URL, `,"customer":"green"`)
	blue := subscribe(t, n, rc.URL, `,"customer":"blue@example.com"`)
	for id, want := range map[string][]string{
		`"none"`:                               {own.ID},
		`"green","customer":"green"`:           {own.ID, green.ID},
		`"blue","customer":"blue@example.com"`: {own.ID, blue.ID},
		`"new","customer":"new"`:               {own.ID},
	} {
		r := must(t, n, 202, "POST", "/api/events", fmt.Sprintf(`{"event":"order.created","data":{},"id":%s}`, id))
		var published struct{ ID string }
		r.into(t, &published)
		var e eventRow
		must(t, n, 200, "GET", "/api/events/"+published.ID, "").into(t, &e)
		var got []string
		for _, d := range e.Deliveries {
			got = append(got, d.Webhook)
		}
		if !slices.Equal(got, want) {
			t.Errorf("event %s goes to %v, want %v", id, got, want)
		}
	}
	rc.wait(t, 6)
	if got := walk(t, &n, "/api/webhooks?customer=green", func() {}); !slices.Equal(got, []string{green.ID}) {
		t.Errorf("the webhooks of green: %v", got)
	}
	must(t, n, 400, "POST", "/api/webhooks/"+green.ID+"/resend", `{"event_id":"blue"}`)
	must(t, n, 400, "POST", "/api/webhooks/"+green.ID+"/resend", `{"event_id":"none"}`)
	must(t, n, 200, "POST", "/api/webhooks/"+green.ID+"/resend", `{"event_id":"green"}`)
	must(t, n, 200, "POST", "/api/webhooks/"+own.ID+"/resend", `{"event_id":"green"}`)
	must(t, n, 400, "PATCH", "/api/webhooks/"+green.ID, `{"customer":"blue"}`)
	must(t, n, 400, "POST", "/api/events", `{"event":"order.created","data":{},"customer":"a b"}`)
}

// The commands say which customer a webhook belongs to, and why an event reaches nobody.
func TestCustomersOnTheCommandLine(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	command(t, n.URL, "webhooks", "create", "--url", "https://a.example/", "--events", "order.*", "--customer", "green").want(t, 0, "green")
	command(t, n.URL, "webhooks", "list").want(t, 0, "CUSTOMER", "green")
	command(t, n.URL, "publish", "order.created", "--data", "{}").want(t, 0, "matched 0", "use --customer")
	command(t, n.URL, "publish", "order.created", "--data", "{}", "--customer", "gren").want(t, 0, "matched 0", "for customer gren")
	command(t, n.URL, "portal", "revoke", "link_0").want(t, 1, "edgerelay portal list")
}

// Settings keep their value when others change, and a response can be sent back.
func TestStoreSettings(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	get := func() string { return string(must(t, n, 200, "GET", "/api/settings", "").body.Data) }
	standard := get()
	must(t, n, 200, "PATCH", "/api/settings", `{"customers":{"max_webhooks":3}}`)
	must(t, n, 200, "PATCH", "/api/settings", `{"customers":{"rate_limit":{"per_second":200}}}`)
	changed := get()
	if want := `{"customers":{"max_webhooks":3,"rate_limit":{"per_second":200,"burst":2}},"portal":{"name":null,"logo":null,"color":null,"origins":[]},"max_retries":null,"retry":null,"user_agent":"OmniSales-Webhook/1.0","header_prefix":"X-Webhook-","signature":null}`; changed != want {
		t.Errorf("the settings are %s, want %s", changed, want)
	}
	must(t, n, 200, "PUT", "/api/settings", standard)
	if got := get(); got != standard {
		t.Errorf("the settings are %s, want %s", got, standard)
	}
	must(t, n, 400, "PATCH", "/api/settings", `{"customers":{"max_webhooks":0}}`)
}

// Nobody outside a tenant's own keys can tell from any route whether something belongs to a customer or doesn't exist:
// not another customer, and no role of another tenant.
func TestCustomersSeeOnlyTheirOwn(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir(), "--allow-destinations", "127.0.0.0/8")
	var root madeKey
	must(t, n, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).into(t, &root)
	rc := receive(t, func(*http.Request) int { return 500 })
	green, blue := portalKey(t, n, root, "green"), portalKey(t, n, root, "blue")
	seen := func() map[string]string {
		all := map[string]string{}
		for _, path := range documented(t, n) {
			if strings.HasPrefix(path, "/api/") && !strings.HasPrefix(path, "/api/docs") && !strings.Contains(path, "{") {
				a := ask(t, n, "GET", path, "", green)
				all[path] = fmt.Sprint(a.status, " ", a.raw)
			}
		}
		return all
	}
	before := seen()
	var hidden, own made
	create := `{"name":"n","url":"` + rc.URL + `/of-blue","events":["order.created"],"max_retries":1}`
	must(t, n, 201, "POST", "/api/webhooks", create, blue).into(t, &hidden)
	const event = `{"event":"order.created","data":{"of":"of-blue"},"id":"event-1","customer":"blue"}`
	must(t, n, 202, "POST", "/api/events", event, bearer(root))
	var failures []string
	eventually(t, "the failure", func() bool {
		failures = ids(t, must(t, n, 200, "GET", "/api/webhooks/"+hidden.ID+"/replay", "", blue))
		return len(failures) == 1
	})
	must(t, n, 200, "POST", "/api/webhooks/"+hidden.ID+"/replay", `{"all":true,"per_second":1}`, blue)
	job := ids(t, must(t, n, 200, "GET", "/api/webhooks/"+hidden.ID+"/jobs", "", blue))[0]
	link := ids(t, must(t, n, 200, "GET", "/api/portal-links?customer=blue", "", bearer(root)))[0]
	for path, now := range seen() {
		if now != before[path] {
			t.Errorf("GET %s shows what another customer did: %s, before %s", path, now, before[path])
		}
	}

	create = strings.Replace(create, "/of-blue", "/", 1)
	must(t, n, 201, "POST", "/api/webhooks", create, green).into(t, &own)
	type caller struct{ name, key, webhook string }
	callers := []caller{{"another customer", green, own.ID}, {"an unknown key", "Authorization: Bearer none", own.ID}}
	var other made
	var namesake madeLink
	must(t, n, 201, "POST", "/api/stores", `{"name":"other"}`, bearer(root))
	inOther := []string{bearer(root), "Edgerelay-Store: other"}
	must(t, n, 201, "POST", "/api/portal-links", `{"customer":"blue"}`, inOther...).into(t, &namesake)
	_, text, _ := strings.Cut(namesake.URL, "#")
	must(t, n, 201, "POST", "/api/webhooks", create, "Authorization: Bearer "+text).into(t, &other)
	callers = append(callers, caller{"its namesake in another tenant", "Authorization: Bearer " + text, other.ID})
	for _, role := range relay.Roles {
		body := fmt.Sprintf(`{"name":"k","role":%q,"store":"other"}`, role)
		switch role {
		case relay.RoleAdmin:
			continue // it may see everything
		case relay.RoleMonitor:
			body = `{"name":"k","role":"monitor"}`
		}
		var k madeKey
		must(t, n, 201, "POST", "/api/keys", body, bearer(root)).into(t, &k)
		callers = append(callers, caller{string(role), bearer(k), other.ID})
	}

	zeros := strings.Repeat("0", 32)
	missing := strings.NewReplacer(hidden.ID, "00000000-0000-4000-8000-000000000000", job, "job_"+zeros,
		failures[0], "fail_"+zeros, link, "link_"+zeros[:26], "event-1", "event-0", "of-blue", "of-none",
		"blue", "none", "green", "none")
	searches := []string{
		"customer=blue", "text=of-blue", "text=" + hidden.ID, "webhook_id=" + hidden.ID, "event_id=event-1",
	}
	bodies := map[string][]string{ // by the end of the path; the first one is valid for the other customer's webhook
		"replay": {`{"all":true}`, `{"failure_id":"` + failures[0] + `"}`, `{"failure_ids":["` + failures[0] + `"]}`},
		"resend": {`{"event_id":"event-1"}`},
		"rotate": {`{}`},
		"test":   {`{}`, `{"event_id":"event-1"}`},
		"{id}":   {`{"description":"d"}`, `{"customer":"blue"}`},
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
			got := ask(t, n, method, path, body, who.key)
			want := ask(t, n, method, missing.Replace(path), missing.Replace(body), who.key)
			differs := got.status != 201 && missing.Replace(got.raw) != missing.Replace(want.raw) // new ids are random
			if got.status != want.status || got.status == 429 || differs {
				t.Errorf("%s: %s %s %s: %d %s, but %d %s for what doesn't exist",
					who.name, method, path, body, got.status, got.raw, want.status, want.raw)
			}
			return got.status
		}
		for _, operation := range operations {
			method, pattern, _ := strings.Cut(operation, " ")
			at := func(id string) string { return strings.NewReplacer("{id}", id, "{name}", id).Replace(pattern) }
			sent := []string{""}
			if method[0] == 'P' {
				if sent = bodies[pattern[strings.LastIndexByte(pattern, '/')+1:]]; sent == nil {
					sent = []string{`{"customer":"blue"}`}
				}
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

	list := must(t, n, 200, "GET", "/api/webhooks?limit=1", "", green)
	if got := ids(t, list); !slices.Equal(got, []string{own.ID}) || list.body.Next != nil {
		t.Errorf("a customer sees the webhooks %s", list.raw)
	}
	must(t, n, 400, "GET", "/api/webhooks?customer=blue", "", green)
	must(t, n, 400, "POST", "/api/webhooks", create[:len(create)-1]+`,"customer":"blue"}`, green)
	must(t, n, 403, "GET", "/api/events", "", green)
	must(t, n, 200, "GET", "/api/webhooks/"+hidden.ID, "", blue)
}

// documentedOperations returns the documented operations except the manual, such as "GET /api/webhooks/{id}".
func documentedOperations(t testing.TB, n *child.Process) (all []string) {
	t.Helper()
	var doc struct {
		Paths map[string]map[string]json.RawMessage
	}
	if err := json.Unmarshal([]byte(ask(t, n, "GET", "/api/openapi.json", "").raw), &doc); err != nil {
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
	t.Parallel()
	n := startNode(t, t.TempDir())
	if a := pushScript(t, n, "ledger", "export default event => { if (event.data.total) throw Error('overdrawn') }"); a.status != 201 {
		t.Fatal(a.raw)
	}
	must(t, n, 200, "PATCH", "/api/settings", `{"customers":{"rate_limit":{"per_second":10}}}`)
	h := subscribe(t, n, receive(t, ok).URL, `,"customer":"green","plugins":[{"name":"ledger"}],"max_retries":1,"rate_limit":{"per_second":900}`)
	var root madeKey
	must(t, n, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).into(t, &root)
	var link madeLink
	must(t, n, 201, "POST", "/api/portal-links", `{"customer":"green"}`, bearer(root)).into(t, &link)
	_, key, _ := strings.Cut(link.URL, "#")
	key = "Authorization: Bearer " + key

	must(t, n, 202, "POST", "/api/events", `{"event":"order.created","data":{"total":1},"customer":"green"}`, bearer(root))
	path := "/api/webhooks/" + h.ID
	eventually(t, "the failure", func() bool { return len(ids(t, must(t, n, 200, "GET", path+"/replay", "", key))) == 1 })
	for _, of := range []string{"", "/replay", "/replay/causes", "/logs?plugin_bodies=true"} {
		shown := must(t, n, 200, "GET", path+of, "", key).raw
		if strings.Contains(shown, "ledger") || strings.Contains(shown, "overdrawn") || of != "" && !strings.Contains(shown, `"plugin"`) {
			t.Errorf("%s shows %s", of, shown)
		}
	}
	must(t, n, 200, "PATCH", path, `{"description":"d"}`, key)
	must(t, n, 400, "PATCH", path, `{"rate_limit":{"per_second":800}}`, key)
}

// Customers see why a delivery is refused, but not how the operator could allow it. They can replay by the cause that
// they see.
func TestCustomersSeeNoAdviceToTheOperator(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	var root madeKey
	must(t, n, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).into(t, &root)
	var link madeLink
	must(t, n, 201, "POST", "/api/portal-links", `{"customer":"green"}`, bearer(root)).into(t, &link)
	_, key, _ := strings.Cut(link.URL, "#")
	key = "Authorization: Bearer " + key

	created := must(t, n, 201, "POST", "/api/webhooks", `{"name":"n","url":"http://10.1.2.3/","events":["order.*"],"max_retries":1}`, key)
	var h struct{ ID string }
	created.into(t, &h)
	path := "/api/webhooks/" + h.ID
	tested := must(t, n, 200, "POST", path+"/test", `{}`, key)
	must(t, n, 202, "POST", "/api/events", `{"event":"order.created","data":{},"customer":"green"}`, bearer(root))
	eventually(t, "the failure", func() bool { return len(ids(t, must(t, n, 200, "GET", path+"/replay", "", key))) == 1 })
	for _, shown := range []*answer{created, tested, must(t, n, 200, "GET", path+"/replay", "", key), must(t, n, 200, "GET", path+"/logs", "", key)} {
		if !strings.Contains(shown.raw, "not a public address (private)") || strings.Contains(shown.raw, "edgerelay") {
			t.Error("a customer sees", shown.raw)
		}
	}
	var causes []struct{ Error string }
	must(t, n, 200, "GET", path+"/replay/causes", "", key).into(t, &causes)
	if len(causes) != 1 || len(ids(t, must(t, n, 200, "GET", path+"/replay?error="+url.QueryEscape(causes[0].Error), "", key))) != 1 {
		t.Errorf("the causes %+v select no failure", causes)
	}
}

// portalKey creates a portal link, and returns the header with its key.
func portalKey(t *testing.T, n *child.Process, root madeKey, customer string) string {
	t.Helper()
	var link madeLink
	must(t, n, 201, "POST", "/api/portal-links", `{"customer":"`+customer+`"}`, bearer(root)).into(t, &link)
	_, key, _ := strings.Cut(link.URL, "#")
	return "Authorization: Bearer " + key
}

// A customer can't have more than max_webhooks, also if it creates them at the same time. The tenant can create more.
func TestLimitOfWebhooksPerCustomer(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	must(t, n, 200, "PATCH", "/api/settings", `{"customers":{"max_webhooks":3}}`)
	var root madeKey
	must(t, n, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).into(t, &root)
	key := portalKey(t, n, root, "green")
	const create = `{"name":"n","url":"http://127.0.0.1:1/","events":["order.*"],"customer":"green"}`
	must(t, n, 201, "POST", "/api/webhooks", create, key)
	must(t, n, 201, "POST", "/api/webhooks", create, key)
	var all sync.WaitGroup
	for range 20 {
		all.Go(func() { ask(t, n, "POST", "/api/webhooks", create, key) })
	}
	all.Wait()
	eventually(t, "the limit", func() bool { return ask(t, n, "POST", "/api/webhooks", create, key).status == 409 })
	if got := ids(t, must(t, n, 200, "GET", "/api/webhooks", "", key)); len(got) != 3 {
		t.Errorf("the customer has %d webhooks", len(got))
	}
	must(t, n, 201, "POST", "/api/webhooks", create, bearer(root))
}

// A customer's test events keep to the tenant's rate for customers.
func TestRateOfACustomersTests(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir(), "--allow-destinations", "127.0.0.0/8")
	must(t, n, 200, "PATCH", "/api/settings", `{"customers":{"rate_limit":{"per_second":0.001}}}`)
	test := "/api/webhooks/" + subscribe(t, n, receive(t, ok).URL, `,"customer":"green"`).ID + "/test"
	var root madeKey
	must(t, n, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).into(t, &root)
	key := portalKey(t, n, root, "green")
	must(t, n, 200, "POST", test, `{}`, key)
	must(t, n, 429, "POST", test, `{}`, key)
	must(t, n, 200, "POST", test, `{}`, bearer(root))
}

// In a log that is longer than one request reads, the search for another customer's event ends where the search for an
// unknown one does.
func TestLongLogRevealsNoEventsOfOthers(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir(), "--allow-destinations", "127.0.0.0/8")
	rc := receive(t, ok)
	logs := "/api/webhooks/" + subscribe(t, n, rc.URL, `,"customer":"green"`).ID + "/logs?event_id="
	var root madeKey
	must(t, n, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).into(t, &root)
	key := portalKey(t, n, root, "green")
	// The ordering key puts all events into one partition.
	const event = `{"event":"order.created","data":{},"ordering_key":"k","id":"%s","customer":"%s"}`
	must(t, n, 202, "POST", "/api/events", fmt.Sprintf(event, "foreign", "blue"), bearer(root))
	for batch := range 3 {
		var events []string
		for i := range 1000 {
			events = append(events, fmt.Sprintf(event, fmt.Sprint("own-", batch*1000+i), "green"))
		}
		must(t, n, 202, "POST", "/api/events/batch", "["+strings.Join(events, ",")+"]", bearer(root))
	}
	rc.wait(t, 3000)
	eventually(t, "a search that needs a second page", func() bool {
		return must(t, n, 200, "GET", logs+"unknown", "", key).body.Next != nil
	})
	if a := must(t, n, 200, "GET", logs+"foreign", "", key); a.body.Next == nil {
		t.Error("the search for another customer's event ends at once:", a.raw)
	}
	eventually(t, "the customer's oldest event on the first page", func() bool {
		return len(ids(t, must(t, n, 200, "GET", logs+"own-0", "", key))) > 0
	})
}

// A deleted store takes its webhooks, keys and event types with it, and a new one with its name is empty.
func TestDeleteStore(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	var root, key madeKey
	must(t, n, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).into(t, &root)
	blue := []string{bearer(root), "Edgerelay-Store: blue"}
	must(t, n, 201, "POST", "/api/stores", `{"name":"blue"}`, bearer(root))
	must(t, n, 201, "POST", "/api/keys", `{"name":"shop","role":"manage","store":"blue"}`, bearer(root)).into(t, &key)
	must(t, n, 200, "PUT", "/api/event-types/a.b", `{"description":"d"}`, blue...)
	for range 3 {
		must(t, n, 201, "POST", "/api/webhooks", `{"name":"n","url":"https://a.example/","events":["a.b"],"paused":true}`, blue...)
	}
	must(t, n, 202, "POST", "/api/events", `{"event":"a.b","data":{},"id":"e1"}`, blue...)

	must(t, n, 409, "DELETE", "/api/stores/default", "", bearer(root))
	must(t, n, 200, "DELETE", "/api/stores/blue", "", bearer(root))
	must(t, n, 404, "DELETE", "/api/stores/blue", "", bearer(root))
	must(t, n, 401, "GET", "/api/webhooks", "", bearer(key))
	var log []struct{ Action, Store string }
	must(t, n, 200, "GET", "/api/audit", "", bearer(root)).into(t, &log)
	if log[0].Action != "store.delete" || log[0].Store != "blue" || log[1].Store != "blue" {
		t.Errorf("the audit log has %+v", log[:2])
	}
	must(t, n, 404, "GET", "/api/webhooks", "", blue...)

	must(t, n, 201, "POST", "/api/stores", `{"name":"blue"}`, bearer(root))
	for _, path := range []string{"/api/webhooks", "/api/events"} {
		if got := ids(t, must(t, n, 200, "GET", path, "", blue...)); len(got) != 0 {
			t.Errorf("%s of the new store has %v", path, got)
		}
	}
	must(t, n, 404, "GET", "/api/event-types/a.b", "", blue...)
}
