package routetest_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const (
	asScript    = "Content-Type: text/javascript"
	splitScript = `export default ({body}) => ({events: body.map(data => ({ordering_key: data.key, data}))})`
)

// addShopWithScript creates the endpoint shop with the plugin way-in.
func addShopWithScript(t *testing.T, n *servertest.Node, source string) servertest.Inbound {
	t.Helper()
	wantParts(t, pushScript(t, n, "way-in", source).Raw, `"success":true`, "!plugin_trial_failed")

	shop := n.AddShop(t)
	n.Must(t, 200, "PATCH", "/api/inbound/shop", `{"plugin":{"name":"way-in","config":{"site":"berlin"}}}`)
	return shop
}

// wantParts checks that a text has all parts, and lacks those that begin with "!".
func wantParts(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if plain, lacks := strings.CutPrefix(part, "!"); strings.Contains(text, plain) == lacks {
			t.Errorf("want %s in %.2000s", part, text)
		}
	}
}

func receiveShopEvents(t *testing.T, n *servertest.Node) *servertest.Receiver {
	rc := servertest.Receive(t, servertest.OK)
	n.Must(t, 201, "POST", "/api/webhooks", `{"name":"erp","url":"`+rc.URL+`","events":["shop.*"],"ordered":true}`)
	return rc
}

func TestInboundPluginMasksOrdersAlsoAfterARotationAndARestart(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--strict-numbers")
		shop := addShopWithScript(t, n, `export default ({body: {email, ...order}}, ctx) =>
			({events: [{data: {...order, site: ctx.config.site}}]})`)
		rc := receiveShopEvents(t, n)
		sendToShop(t, shop, "orders/create", "1", shopOrder)

		n.Must(t, 200, "POST", "/api/cluster/rotate-secret-key", `{}`)
		<-time.After(6 * time.Minute)
		n.Must(t, 200, "POST", "/api/cluster/rotate-secret-key", `{"finish":true}`)
		shop = shop.At(n.Restart().API)

		if !sendToShop(t, shop, "orders/create", "1", shopOrder).Duplicate {
			t.Error("the repeated request made a second event")
		}
		sendToShop(t, shop, "orders/create", "2", shopOrder)
		for _, delivery := range rc.Wait(t, 2) {
			wantParts(t, string(delivery.Body), `"data":{"id":820982911946154508,"name":"#1001","site":"berlin"}`)
		}
	})
}

func TestInboundPluginRunsOnlyForVerifiedRequests(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := addShopWithScript(t, n, `export default ({query}) => ({response: {body: query.challenge}})`)
		path := "/in/" + shop.ID + "?challenge=%3Chtml%3E&token="
		plugin := func() string {
			<-time.After(2 * time.Second) // the numbers of other nodes may be a second old
			return n.Must(t, 200, "GET", "/api/plugins/way-in", "").Raw
		}

		shop.Send(t, 401, shopOrder, signedOrder("wrong", "1")...)
		for method, token := range map[string]string{
			"GET": "wrong", "HEAD": "", "POST": servertest.ShopSecret, "DELETE": servertest.ShopSecret,
		} {
			if response, _ := n.Fetch(t, method, path+token, ""); response.StatusCode/100 != 4 {
				t.Errorf("%s got %d", method, response.StatusCode)
			}
		}
		wantParts(t, plugin(), `"stats":{"calls":0,`)

		response, body := n.Fetch(t, "GET", path+servertest.ShopSecret, "")
		wantParts(t, fmt.Sprint(response.Status, response.Header, body), "200 OK", "text/plain", "nosniff", "sandbox", "]<html>")
		wantParts(t, plugin(), `"stats":{"calls":1,`)
		wantParts(t, n.Must(t, 200, "GET", "/api/events", "").Raw, `"data":[]`)
	})
}

func TestInboundPluginThatRefusesLeavesATraceWithoutTheBody(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--plugin-fuel", "100000000")
		shop := addShopWithScript(t, n, `export default ({headers, body}) => {
			console.error(body)
			if (headers['x-shopify-webhook-id'] === 'throws') throw new TypeError(body.email)
			if (headers['x-shopify-webhook-id'] === 'invalid') return {[body.email]: 1}
			while (headers['x-shopify-webhook-id'] === 'loops');
			delete body.email
		}`)
		refuseFailures(t, n)
		rc := receiveShopEvents(t, n)
		alerts := servertest.Receive(t, servertest.OK)
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"a","url":"`+alerts.URL+`","events":["delivery.needs_attention"]}`)

		for _, id := range []string{"throws", "throws", "invalid", "loops"} {
			response, body := n.Fetch(t, "POST", "/in/"+shop.ID, shopOrder, signedOrder(servertest.ShopSecret, id)...)
			wantParts(t, fmt.Sprint(response.Status, response.Header, body), "503 ", "Retry-After", "!ada@", "!TypeError")
		}
		sendToShop(t, shop, "orders/create", "good", shopOrder)

		wantParts(t, fmt.Sprint(shopRequests(t, n)),
			"plugin_failed", "way-in@1 threw TypeError in line 3", "limit of work", "!ada@")
		<-time.After(time.Minute)
		wantParts(t, string(alerts.Wait(t, 1)[0].Body), "4 events were refused", "Correct the plugin")
		wantParts(t, n.Log(), "inbound endpoint shop", "way-in@1 threw TypeError", "!ada@")
		for _, delivery := range rc.Wait(t, 1) {
			wantParts(t, string(delivery.Body), `"data":{"id":820982911946154508,"name":"#1001"}`)
		}

		n = n.Restart()
		wantParts(t, n.Must(t, 200, "GET", "/api/refused-events", "").Raw, `"reason":"plugin"`)
		traces := n.Must(t, 200, "GET", "/api/events?event=delivery.inbound_failed", "").IDs(t)
		if len(traces) != 3 {
			t.Errorf("%d traces of three requests", len(traces))
		}
		for _, id := range traces {
			wantParts(t, n.Must(t, 200, "GET", "/api/events/"+id, "").Raw, "820982911946154508", "orders.create", "!ada@")
		}
	})
}

func TestInboundPluginSettings(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, mine, theirs := servertest.StartWithTenants(t)
		n.Pushed(t, "echo", "echo", mine)
		n.Pushed(t, "foreign", "echo", theirs)
		shop := n.AddShop(t, mine)
		set := func(status int, plugin string) string {
			return n.Must(t, status, "PATCH", "/api/inbound/shop", `{"plugin":`+plugin+`}`, mine).Raw
		}

		wantParts(t, set(400, `{"name":"foreign"}`), `"field":"plugin.name"`)
		wantParts(t, set(400, `{"name":"echo","config":{"***":"***"}}`), `"field":"plugin.config"`)
		wantParts(t, set(200, `{"name":"echo","config":{"key":"berlin"}}`), "plugin_unpinned")
		wantParts(t, set(200, `{"name":"echo@1","config":{"***":"***"}}`), "berlin", "!plugin_unpinned")
		sendToShop(t, shop, "orders/create", "1", shopOrder)

		var reader servertest.Key
		admin := servertest.Key{Key: servertest.AdminKey}.Header()
		n.Must(t, 201, "POST", "/api/keys", `{"name":"r","role":"read","tenant":"mine"}`, admin).Into(t, &reader)
		wantParts(t, n.Must(t, 200, "GET", "/api/inbound", "", reader.Header()).Raw, "echo@1", "!berlin")
		wantParts(t, n.Must(t, 200, "GET", "/api/audit", "", admin).Raw, "plugin.config", "!berlin")

		wantParts(t, n.Must(t, 200, "GET", "/api/plugins/echo", "", mine).Raw, `"used_by_inbound":["shop"]`)
		wantParts(t, n.Must(t, 409, "DELETE", "/api/plugins/echo", "", mine).Raw, "inbound endpoint shop")
		set(200, "null")
		n.Must(t, 200, "DELETE", "/api/plugins/echo", "", mine)
	})
}

func TestInboundPluginIsTriedWithoutStoringAnything(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		addShopWithScript(t, n, `export default ({body}, ctx) => ({events: [{id: body.customer.id, data: ctx.config}]})`)
		test := func(status int, body string) string {
			return n.Must(t, status, "POST", "/api/inbound/shop/test", body).Raw
		}

		wantParts(t, test(200, ""), `"event":"shop.orders.create"`, `"data":{"site":"berlin"}`)
		wantParts(t, test(200, `{"request":{"body":{}}}`), "plugin_failed", "transform.js:1")
		wantParts(t, test(200, `{"request":{"body":[{"key":7}]},"source":"`+splitScript+`"}`), `"ordering_key":"7"`)
		wantParts(t, test(400, `{"source":"export default ("}`), `"field":"source"`)
		pushScript(t, n, "other", `export default (_, {config}) => ({events: [{data: {config}}]})`)
		wantParts(t, test(200, `{"plugin":"other"}`), `"result":"accepted"`, "!berlin")
		wantParts(t, test(200, `{"plugin":"way-in@1"}`), "berlin")
		wantParts(t, test(400, `{"plugin":"way-in@2"}`), `"field":"plugin"`)
		wantParts(t, n.Must(t, 200, "GET", "/api/events", "").Raw, `"data":[]`)

		// The sample order fits the first version, but not the second.
		const push = "/api/plugins?name=way-in&on_failed_trial="
		wantParts(t, n.Must(t, 409, "POST", push+"reject", splitScript, asScript).Raw, "inbound endpoint shop")
		wantParts(t, n.Must(t, 201, "POST", push+"create", splitScript, asScript).Raw, "plugin_trial_failed")
		wantParts(t, n.Must(t, 201, "POST", push+"reject", splitScript+";", asScript).Raw, `"decision":"skipped"`)

		wantParts(t, test(200, ""), "plugin_failed")
		n.Must(t, 200, "PATCH", "/api/inbound/shop", `{"plugin":{"name":"way-in@1","config":{"***":"***"}}}`)
		wantParts(t, test(200, ""), `"result":"accepted"`)
	})
}

func TestInboundPluginIsTriedOnAPastEvent(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		addShopWithScript(t, n, `export default ({headers, body}) => { body.was = headers['x-shopify-topic'] }`)
		n.Must(t, 202, "POST", "/api/events", `{"id":"paid","event":"shop.orders.paid","data":{"id":4711}}`)
		n.Must(t, 202, "POST", "/api/events", `{"id":"other","event":"order.created","data":{}}`)
		test := func(status int, body string) string {
			return n.Must(t, status, "POST", "/api/inbound/shop/test", body).Raw
		}

		wantParts(t, test(200, `{"event_id":"paid"}`), `"event":"shop.orders.paid"`, `{"id":4711,"was":"orders/paid"}`)
		wantParts(t, test(400, `{"event_id":"other"}`), "shop.*")
		wantParts(t, test(404, `{"event_id":"none"}`), `"field":"event_id"`)
		wantParts(t, test(400, `{"event_id":"paid","kept":true}`), "only one")
		wantParts(t, test(400, `{"ordering_key":"1"}`), "only allowed with event_id")

		n.Must(t, 200, "DELETE", "/api/events/paid/data", "")
		wantParts(t, test(409, `{"event_id":"paid"}`), "erased")
	})
}

func TestInboundPluginHasOtherRandomIDsForEachRequest(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		shop := addShopWithScript(t, servertest.Start(t), `export default () => ({events: [{id: Math.random()}]})`)
		for range 2 {
			if sendToShop(t, shop, "orders/create", "", shopOrder).Duplicate {
				t.Error("two requests without an id count as one")
			}
		}
	})
}

const itemKeys = 20

// itemList returns a list whose items have numbers from first on, and share some ordering keys.
func itemList(first, count int) string {
	var items []string
	for i := first; i < first+count; i++ {
		items = append(items, fmt.Sprintf(`{"n":%d,"key":%d}`, i, i%itemKeys))
	}
	return "[" + strings.Join(items, ",") + "]"
}

func TestInboundPluginMayReturnMoreThanABatch(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := addShopWithScript(t, n, splitScript)
		list := itemList(0, 2500)
		headers := servertest.ShopifyHeaders(servertest.ShopSecret, "item", "1", list)

		for _, want := range []string{`"events":2500,"duplicates":0`, `"events":2500,"duplicates":2500`} {
			_, body := n.Fetch(t, "POST", "/in/"+shop.ID, list, headers...)
			wantParts(t, body, want)
		}
	})
}

func TestRefusedInboundListLosesOnlyItsOversizedItem(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--max-event-bytes", "65536")
		shop := addShopWithScript(t, n, splitScript)
		refuseFailures(t, n)
		list := `[{"n":1},{"text":"` + strings.Repeat("x", 65500) + `"},{"n":2}]` // too large only with its envelope
		headers := servertest.ShopifyHeaders(servertest.ShopSecret, "item", "1", list)

		for range 2 {
			response, body := n.Fetch(t, "POST", "/in/"+shop.ID, list, headers...)
			wantParts(t, response.Status+body, "413 ", "events[1]", "2 of 3 events were stored", `!"success":true`)
		}
		for event, want := range map[string]int{"shop.item": 2, "delivery.inbound_failed": 1} {
			if got := countListed(t, n, "/api/events?event="+event); got != want {
				t.Errorf("%d events %s, want %d", got, event, want)
			}
		}
	})
}

func TestInboundListIsStoredOnceWhileALeaderIsKilled(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const nodes, items = 5, 100

		c := servertest.StartCluster(t, 3)
		shop := addShopWithScript(t, c.Node(0), splitScript)
		rc := receiveShopEvents(t, c.Node(0))
		send := func(node, list int) bool {
			return postList(shop.At(c.Node(node%nodes).API), itemList(list*items, items))
		}

		if !send(0, 0) {
			t.Fatal("the first list was refused")
		}
		c.Grow(nodes)
		c.SetDelay(oneWay)

		// Each node leads a partition. It is killed at another step of a request, which every second time it receives.
		unanswered := 0
		for victim := range nodes {
			list := victim + 1
			answered := make(chan bool)
			go func() { answered <- send(victim+victim%2, list) }()

			<-time.After(time.Duration(victim)*oneWay + oneWay/2)
			c.Node(victim).Kill()
			if !<-answered {
				unanswered++
			}

			servertest.Eventually(t, "the repeated lists", func() bool { return send(victim+2, list) && send(victim+3, 0) })
			c.Restart(victim)
			c.Node(0).Balanced(t)
		}
		if unanswered == 0 {
			t.Error("no kill interrupted a request")
		}

		const total = (nodes + 1) * items
		servertest.Eventually(t, "all items", func() bool { return countItemsInOrder(t, rc) == total })
		if stored := countListed(t, c.Node(0), "/api/events?event=shop.item&limit=200"); stored != total {
			t.Errorf("%d events are stored, want %d", stored, total)
		}
	})
}

func countListed(t *testing.T, n *servertest.Node, path string) (count int) {
	for next := path; ; {
		var page struct {
			Data   []json.RawMessage
			Cursor string `json:"next_cursor"`
		}
		if err := json.Unmarshal([]byte(n.Must(t, 200, "GET", next, "").Raw), &page); err != nil {
			t.Fatal(err)
		}

		count += len(page.Data)
		if page.Cursor == "" {
			return count
		}
		next = path + "&cursor=" + page.Cursor
	}
}

// postList sends a list once, and reports whether it was accepted.
func postList(shop servertest.Inbound, list string) bool {
	request, _ := http.NewRequest("POST", shop.URL, strings.NewReader(list))
	id, _, _ := strings.Cut(list, ",")
	for _, header := range servertest.ShopifyHeaders(servertest.ShopSecret, "item", id, list) {
		name, value, _ := strings.Cut(header, ": ")
		request.Header.Set(name, value)
	}

	response, err := http.DefaultTransport.RoundTrip(request)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode == 200
}

// countItemsInOrder returns how many items have arrived. Each must be one event, and follow those with its key.
func countItemsInOrder(t *testing.T, rc *servertest.Receiver) int {
	ids := map[int]string{}
	for _, delivery := range rc.Wait(t, 0) {
		var e struct {
			ID   string
			Data struct{ N int }
		}
		if err := json.Unmarshal(delivery.Body, &e); err != nil {
			t.Fatal(err)
		}

		n := e.Data.N
		if id, seen := ids[n]; seen && id != e.ID {
			t.Fatalf("item %d became two events", n)
		}
		if n >= itemKeys && ids[n-itemKeys] == "" {
			t.Fatalf("item %d overtook an earlier one", n)
		}
		ids[n] = e.ID
	}
	return len(ids)
}
