package routetest_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const (
	needsPhone = `export default ({body}) => { delete body.customer.phone }`
	dropsPhone = `export default ({body, headers}) => { delete body.customer?.phone; body.id = headers['x-shopify-webhook-id'] }`
)

func addKeepingShop(t *testing.T, n *servertest.Node, source string) servertest.Inbound {
	t.Helper()
	pushScript(t, n, "way-in", source)
	shop := n.AddShop(t)
	n.Must(t, 200, "PATCH", "/api/inbound/shop", `{"plugin":{"name":"way-in"}}`)
	return shop
}

// refuseFailures makes the endpoint shop answer 503 if its plugin way-in fails.
func refuseFailures(t *testing.T, n *servertest.Node) {
	t.Helper()
	n.Must(t, 200, "PATCH", "/api/inbound/shop", `{"plugin":{"name":"way-in","on_error":"refuse"}}`)
}

func wantKept(t *testing.T, n *servertest.Node, count int) {
	t.Helper()
	wantParts(t, n.Must(t, 200, "GET", "/api/inbound/shop", "").Raw, fmt.Sprintf(`"kept_requests":%d,`, count))
}

func retryShop(t *testing.T, n *servertest.Node) string {
	t.Helper()
	return n.Must(t, 200, "POST", "/api/inbound/shop/retry", "{}").Raw
}

func TestKeptRequestSurvivesARotationAndARestartAndIsRetriedOnce(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := addKeepingShop(t, n, needsPhone)
		rc := receiveShopEvents(t, n)
		arrival := time.Now().UTC().Format("2006-01-02T15:04")
		for range 2 {
			sendToShop(t, shop, "orders/create", "first", shopOrder)
		}
		wantParts(t, fmt.Sprint(shopRequests(t, n)), "kept", "threw TypeError")

		n.Must(t, 200, "POST", "/api/cluster/rotate-secret-key", `{}`)
		<-time.After(6 * time.Minute)
		n.Must(t, 200, "POST", "/api/cluster/rotate-secret-key", `{"finish":true}`)
		n = n.Restart()

		wantKept(t, n, 1)
		wantParts(t, n.Must(t, 200, "GET", "/api/attention", "").Raw, "keeps 1 request", "inbound retry shop",
			"/webhooks/inbound/shop")
		wantParts(t, n.Must(t, 409, "DELETE", "/api/inbound/shop", "").Raw, "keeps requests")
		wantParts(t, retryShop(t, n), `"retried":0`, `"failed":1`, "way-in@1 threw TypeError")

		pushScript(t, n, "way-in", dropsPhone)
		wantParts(t, retryShop(t, n), `"retried":1,"events":1,"failed":0`)
		wantParts(t, retryShop(t, n), `"retried":0,"events":0,"failed":0`)
		wantParts(t, string(rc.Wait(t, 1)[0].Body), `"id":"first"`, arrival)
		wantParts(t, n.Must(t, 200, "GET", "/api/attention", "").Raw, "!keeps")

		if !sendToShop(t, shop.At(n.API), "orders/create", "first", shopOrder).Duplicate {
			t.Error("the sender's repeat has made a second event")
		}
		n.Must(t, 200, "DELETE", "/api/inbound/shop", "")
	})
}

func TestRequestThatFailsAgainHoldsBackOnlyItsOrder(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := addKeepingShop(t, n, `export default () => { throw 1 }`)
		sendToShop(t, shop, "orders/create", "1", `{"id":7}`)
		sendToShop(t, shop, "orders/updated", "2", `{"id":7,"customer":{}}`)
		sendToShop(t, shop, "orders/create", "3", `{"id":8,"customer":{}}`)

		wantParts(t, pushScript(t, n, "way-in", needsPhone).Raw, "a kept request of shop.orders.create")
		var result struct {
			Retried, Failed, Waiting int
			Failures                 []struct {
				EventID string `json:"event_id"`
			}
		}
		n.Must(t, 200, "POST", "/api/inbound/shop/retry", "").Into(t, &result)
		if result.Retried != 1 || result.Failed != 1 || result.Waiting != 1 {
			t.Fatalf("%+v", result)
		}
		wantParts(t, n.Must(t, 200, "POST", "/api/inbound/shop/test", `{"kept":true}`).Raw, `"body":{"id":7}`, "TypeError")

		n.Must(t, 200, "DELETE", "/api/events/"+result.Failures[0].EventID+"/data", "")
		wantParts(t, retryShop(t, n), `"retried":1,"events":1,"failed":0`)
		wantKept(t, n, 0)
	})
}

func TestKeptRequestsAreListedInPagesWithoutTheirContents(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := addKeepingShop(t, n, needsPhone)
		for _, topic := range []string{"create", "paid", "cancelled"} {
			sendToShop(t, shop, "orders/"+topic, topic, `{"id":7,"email":"ada@example.com"}`)
		}

		first := n.Must(t, 200, "GET", "/api/inbound/shop/kept?limit=2", "")
		arrival := `"at":"` + time.Now().UTC().Format(time.DateOnly)
		wantParts(t, first.Raw, arrival, "shop.orders.create", "shop.orders.paid", "threw TypeError", "!cancelled", "!ada@")

		var page struct {
			Next string `json:"next_cursor"`
			Data []struct {
				EventID string `json:"event_id"`
			}
		}
		if err := json.Unmarshal([]byte(first.Raw), &page); err != nil {
			t.Fatal(err)
		}
		wantParts(t, n.Must(t, 200, "GET", "/api/inbound/shop/kept?limit=1&cursor="+page.Next, "").Raw,
			"shop.orders.cancelled", "!paid", `"next_cursor":null`)

		n.Must(t, 200, "DELETE", "/api/events/"+page.Data[0].EventID+"/data", "")
		wantParts(t, n.Must(t, 200, "GET", "/api/inbound/shop/kept", "").Raw, "!create", "paid", "cancelled")

		pushScript(t, n, "way-in", dropsPhone)
		retryShop(t, n)
		wantParts(t, n.Must(t, 200, "GET", "/api/inbound/shop/kept", "").Raw, `"data":[]`)
	})
}

func TestKeptRequestIsErasedByItsReferences(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := addKeepingShop(t, n, needsPhone)
		sendToShop(t, shop, "orders/create", "1", `{"id":7,"total":8}`)
		sendToShop(t, shop, "orders/create", "2", `{"id":8}`)
		sendToShop(t, shop, "orders/create", "3", `{"id":9,"note":"from Ann@example.com"}`)
		erase := func(fields string) string { return n.Must(t, 200, "POST", "/api/events/erase", "{"+fields+"}").Raw }

		wantParts(t, erase(`"ref":"8","dry_run":true`), `"by_event":{"delivery.inbound_failed":1}`)
		wantKept(t, n, 3)
		erase(`"ref":"8"`)
		wantKept(t, n, 2)
		erase(`"ref":"ann@example.com"`)
		wantKept(t, n, 1)
	})
}

func TestKeptRequestIsErasedByTheReferencesOfItsItems(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushScript(t, n, "way-in", `export default () => { throw 1 }`)
		shop := addSender(t, n, "shop", `,"plugin":{"name":"way-in"}`)
		n.Must(t, 200, "PUT", "/api/event-types/shop.item", `{"references":["customer_id"]}`)
		shop.Send(t, 200, `[{"customer_id":6},{"customer_id":7}]`)
		shop.Send(t, 200, `[{"customer_id":8,"total":7}]`)

		n.Must(t, 200, "POST", "/api/events/erase", `{"ref":"7","field":"customer_id"}`)
		wantKept(t, n, 1)
	})
}

func TestRetryDropsNoRequestUnseen(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := addKeepingShop(t, n, needsPhone)
		for id := range 3 {
			sendToShop(t, shop, "orders/create", fmt.Sprint(id), fmt.Sprintf(`{"id":%d}`, id+1))
		}

		pushScript(t, n, "way-in", `export default ({body}) =>
			body.id === 1 ? {response: {status: 400}} : {events: [{id: 'same', ordering_key: 'k'}]}`)
		wantParts(t, retryShop(t, n), `"retried":1,"events":1,"failed":2`, "has rejected", "other data")

		n.Must(t, 200, "PATCH", "/api/inbound/shop", `{"plugin":null}`)
		wantParts(t, n.Must(t, 409, "POST", "/api/inbound/shop/retry", "").Raw, "has no plugin")
		wantKept(t, n, 2)
	})
}

func TestRefusingStaysInAnUpdateButNotInAFileWithoutIt(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := addKeepingShop(t, n, needsPhone)
		refuseFailures(t, n)

		n.Must(t, 200, "PATCH", "/api/inbound/shop", `{"plugin":{"name":"way-in@1"}}`)
		shop.Send(t, 503, shopOrder, signedOrder(servertest.ShopSecret, "1")...)
		wantKept(t, n, 0)

		const file = `{"inbound":[{"name":"shop","provider":"shopify","plugin":{"name":"way-in@1"}}]}`
		wantParts(t, n.Must(t, 200, "POST", "/api/plan", file).Raw, `"action":"update"`, `"on_error":"keep"`)
	})
}

func TestOversizedEventIsKeptUntilAPluginShortensIt(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := n.AddShop(t)
		for _, id := range []string{"7", "8"} {
			sendToShop(t, shop, "orders/create", id, `{"id":`+id+`,"note":"`+strings.Repeat("long ", 300_000)+`"}`)
		}
		wantParts(t, fmt.Sprint(shopRequests(t, n)), "kept", "too large", "attach a plugin")

		n.Must(t, 200, "POST", "/api/events/erase", `{"ref":"8"}`)
		wantKept(t, n, 1)

		pushScript(t, n, "way-in", `export default ({body}) => { delete body.note }`)
		n.Must(t, 200, "PATCH", "/api/inbound/shop", `{"plugin":{"name":"way-in"}}`)
		wantParts(t, retryShop(t, n), `"retried":1,"events":1,"failed":0`)
	})
}

func TestRequestThatIsTooLargeToKeepIsRefused(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := addKeepingShop(t, n, `export default () => { throw 1 }`)
		random := make([]byte, 2<<20)
		_, _ = rand.NewChaCha8([32]byte{}).Read(random)
		large := `{"a":"` + base64.StdEncoding.EncodeToString(random) + `"}`

		shop.Send(t, 503, large, servertest.ShopifyHeaders(servertest.ShopSecret, "orders/create", "1", large)...)
		wantParts(t, fmt.Sprint(shopRequests(t, n)), "could not be kept: the request is too large")

		sendToShop(t, shop, "orders/create", "2", large[:1800_000]+`"}`)
		sendToShop(t, shop, "orders/create", "3", `{"a":"`+strings.Repeat("order ", 500_000)+`"}`)
		wantKept(t, n, 2)
	})
}

func TestSlipOfAScriptNeverStoresTheOriginalBody(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := addShopWithScript(t, n, `export default ({body, headers}) => {
			delete body.email
			return {
				uncalled: {events: [{data: () => body}]},
				empty: {events: [{data: {toJSON() {}}}]},
				extra: {events: [{topic: 'x'}], warning: undefined},
				answer: {response: {}, warning: undefined},
			}[headers['x-shopify-webhook-id']]
		}`)

		for _, id := range []string{"uncalled", "empty", "extra", "answer"} {
			shop.Send(t, 200, shopOrder, signedOrder(servertest.ShopSecret, id)...)
		}
		broken := strings.TrimSuffix(shopOrder, "}") + ",}"
		shop.Send(t, 200, broken, servertest.ShopifyHeaders(servertest.ShopSecret, "orders/create", "1", broken)...)

		wantKept(t, n, 5)
		wantParts(t, fmt.Sprint(shopRequests(t, n)[0]), "the body is not a JSON object")
		wantParts(t, n.Must(t, 200, "GET", "/api/events", "").Raw, "!ada@")
	})
}

func TestHandshakeGetsOnlyHarmlessHeaders(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushScript(t, n, "echo", `export default ({query: {name, value, by}}, ctx) => {
			if (by === 'call') ctx.setHeader(name, value)
			return {events: [], response: {headers: by === 'call' ? null : {[name]: value}}}
		}`)
		path := "/in/" + addSender(t, n, "shop", `,"plugin":{"name":"echo"}`).ID + "?token=" + senderToken

		for query, isEchoed := range map[string]bool{
			"X-Hook-Secret&value=v": true, "X-Hook-Secret&value=v&by=call": true, "WebHook-Allowed-Origin&value=v": true,
			"X-Hook-Secret&value=v%0D%0Aa:b": false, "Set-Cookie&value=v": false, "Set-Cookie&value=v&by=call": false,
			"X-Accel-Redirect&value=v": false, "X-Content-Type-Options&value=v": false, "Refresh&value=v": false,
		} {
			response, _ := n.Fetch(t, "OPTIONS", path+"&name="+query, "")
			name, _, _ := strings.Cut(query, "&")
			if got := response.Header.Get(name); strings.HasPrefix(got, "v") != isEchoed {
				t.Errorf("%s: %s with %q", query, response.Status, got)
			}
		}
	})
}
