package routetest_test

import (
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestPluginIsTriedOnEachReceivedTopicHoweverItArrives(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := n.AddShop(t)
		pushScript(t, n, "strict", needsPhone)
		pushScript(t, n, "way-in", dropsPhone)
		const attach = `{"plugin":{"name":"strict@1"}}`
		const attachIfItPasses = `{"plugin":{"name":"strict@1"},"on_failed_trial":"reject"}`

		sendToShop(t, shop, "orders/create", "1", `{"id":1,"customer":{}}`)
		wantParts(t, n.Must(t, 200, "PATCH", "/api/inbound/shop", attachIfItPasses).Raw, "!plugin_trial")

		n.Must(t, 200, "PATCH", "/api/inbound/shop", `{"plugin":{"name":"way-in"}}`)
		sendToShop(t, shop, "products/update", "2", `{"id":2}`)
		const cause = "the sample of shop.products.update"

		wantParts(t, n.Must(t, 409, "PATCH", "/api/inbound/shop", attachIfItPasses).Raw, "trial_failed", cause)
		plan := `{"inbound":[{"name":"shop","provider":"shopify","plugin":{"name":"strict@1"}}]}`
		wantParts(t, n.Must(t, 400, "POST", "/api/plan", plan).Raw, cause)
		push := "/api/plugins?name=way-in&on_failed_trial=reject"
		wantParts(t, n.Must(t, 409, "POST", push, needsPhone, asScript).Raw, cause)
		wantParts(t, n.Must(t, 200, "POST", "/api/plugins/way-in/preview?event=shop.orders.create", needsPhone, asScript).Raw,
			"!"+cause)
		wantParts(t, n.Must(t, 200, "PATCH", "/api/inbound/shop", attach).Raw, "plugin_trial_failed", cause)
	})
}

func TestPluginIsTriedOnStoredEventsWithoutQuotingThem(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := addSender(t, n, "shop", "")
		id := shop.Send(t, 200, `{"type":"refund","email":"ann@example.com"}`).ID
		shop.Send(t, 200, `{"type":"refund","customer":{}}`)
		shop.Send(t, 200, `{"type":"order","customer":{}}`)
		pushScript(t, n, "strict", `export default ({body}) => { if (!body.customer) throw Error(body.email) }`)

		refusal := n.Must(t, 409, "PATCH", "/api/inbound/shop", `{"on_failed_trial":"reject","plugin":{"name":"strict"}}`)
		wantParts(t, refusal.Raw, "the event "+id+" of shop.refund", "threw Error in line 1", "!ann@")
	})
}

func TestPluginThatReadsWhatItRemovesPassesItsTrial(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		const hashes = `export default ({body}) => { body.length = body.email.length; delete body.email }`
		pushScript(t, n, "way-in", hashes)
		shop := addSender(t, n, "shop", `,"plugin":{"name":"way-in"}`)
		shop.Send(t, 200, `{"email":"ann@example.com"}`)

		n.Must(t, 201, "POST", "/api/plugins?name=way-in&on_failed_trial=reject", hashes+";", asScript)
	})
}

func TestPluginThatNeedsAHeaderIsNotRefusedForStoredEvents(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		addSender(t, n, "shop", "").Send(t, 200, `{"id":1}`, "X-Event: A")
		pushScript(t, n, "way-in", `export default ({headers}) => ({events: [{topic: headers['x-event'].toLowerCase()}]})`)

		saved := n.Must(t, 200, "PATCH", "/api/inbound/shop", `{"on_failed_trial":"reject","plugin":{"name":"way-in"}}`)
		wantParts(t, saved.Raw, "not conclusive", "lacks headers")
	})
}

func TestPluginIsTriedOnTopicsThatTheCurrentOneRenamesOrDrops(t *testing.T) {
	for _, events := range []string{`[{topic: 'clean', data: {customer: {}}}]`, `[]`} {
		t.Run(events, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				n := servertest.Start(t)
				shop := addShopWithScript(t, n, `export default () => ({events: `+events+`})`)
				sendToShop(t, shop, "products/update", "1", `{"id":2}`)

				refusal := n.Must(t, 409, "POST", "/api/plugins?name=way-in&on_failed_trial=reject", needsPhone, asScript)
				wantParts(t, refusal.Raw, "the sample of shop.products.update")
			})
		})
	}
}

func TestStoredEventOverrulesTheSampleOfItsTopic(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := n.AddShop(t)
		sendToShop(t, shop, "orders/create", "1", `{"id":1,"extra":"a"}`)

		pushScript(t, n, "extra", "export default request => { request.body.extra.trim() }")
		const attach = `{"plugin":{"name":"extra@1"},"on_failed_trial":"reject"}`
		wantParts(t, n.Must(t, 200, "PATCH", "/api/inbound/shop", attach).Raw, "!plugin_trial")
	})
}

func TestPluginIsFailingWhileItsEndpointFails(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := addShopWithScript(t, n, "export default request => { if (request.body?.id === 2) throw 1 }")
		wantStatus := func(status string) {
			t.Helper()
			wantParts(t, n.Must(t, 200, "GET", "/api/plugins", "").Raw, `"status":"`+status+`","versions":[1],"users":1`)
		}

		sendToShop(t, shop, "orders/create", "1", `{"id":1}`)
		wantStatus("active")
		sendToShop(t, shop, "orders/create", "2", `{"id":2}`)
		wantStatus("failing")
		sendToShop(t, shop, "orders/create", "3", `{"id":3}`)
		wantStatus("active")
	})
}
