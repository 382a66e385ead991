package routetest_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// longAgo is far outside the retention.
const longAgo = "2015-01-16T10:30:00Z"

func sendTriggeredAt(t *testing.T, shop servertest.Inbound, id, at string) servertest.Receipt {
	t.Helper()
	const body = `{"id":7,"updated_at":"2016-01-16T11:30:00+01:00"}`
	headers := servertest.ShopifyHeaders(servertest.ShopSecret, "orders/updated", id, body)
	return shop.Send(t, 200, body, append(headers, "X-Shopify-Triggered-At: "+at)...)
}

func today() string { return time.Now().UTC().Format(time.DateOnly) }

func createdAt(at string) string { return `"created_at":"` + at }

func TestRepeatWithAnotherTimeIsADuplicate(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := n.AddShop(t)
		first := sendTriggeredAt(t, shop, "1", longAgo)

		for _, expression := range []string{`null`, `"body.updated_at"`, `"null"`} {
			n.Must(t, 200, "PATCH", "/api/inbound/shop", `{"event_time":`+expression+`}`)
			if !sendTriggeredAt(t, shop, "1", "2017-01-16T10:30:00Z").Duplicate {
				t.Errorf("with event_time %s, the repeat has made a second event", expression)
			}
		}

		if slices.ContainsFunc(shopRequests(t, n), func(r inboundRequest) bool { return len(r.Warnings) > 0 }) {
			t.Errorf("a request has warnings: %v", shopRequests(t, n))
		}
		wantParts(t, n.Must(t, 200, "GET", "/api/events/"+first.ID, "").Raw, createdAt(longAgo))
	})
}

func TestEventWithAnOldTimeIsSignedListedAndKeptAsANewOne(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := n.AddShop(t)
		rc := receiveShopEvents(t, n)
		start := time.Now()
		id := sendTriggeredAt(t, shop, "1", longAgo).ID

		got := rc.Wait(t, 1)[0]
		wantParts(t, string(got.Body), createdAt(longAgo))
		wantParts(t, fmt.Sprint(got.Header), fmt.Sprint(start.Unix()/1000), "!1421404200")

		<-time.After(10 * time.Minute)
		since := relay.FormatTime(start.Unix())
		wantParts(t, n.Must(t, 200, "GET", "/api/events?since="+since, "").Raw, id)
		wantParts(t, n.Must(t, 200, "GET", "/api/attention", "").Raw, "!erp")
	})
}

func TestTimeInTheFutureIsReplacedByTheNodes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		id := sendTriggeredAt(t, n.AddShop(t), "1", "2999-01-01T00:00:00Z").ID

		wantParts(t, n.Must(t, 200, "GET", "/api/events/"+id, "").Raw, createdAt(today()))
		wantParts(t, fmt.Sprint(shopRequests(t, n)), "ahead of the node's clock")
	})
}

func TestInboundTestShowsTheTimeOrWhyItIsNotUsed(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.AddShop(t)
		wantParts(t, n.Must(t, 400, "PATCH", "/api/inbound/shop", `{"event_time":"body."}`).Raw, `"field":"event_time"`)
		wantParts(t, n.Must(t, 200, "PATCH", "/api/inbound/shop", `{"event_time":"body.at"}`).Raw,
			`"event_time":"body.at"`, createdAt(today()))

		const splits = `"source":"export default () => ({events: [{id: 1}, {id: 2}]})",`
		for _, plugin := range []string{"", splits} {
			test := func(body string) string {
				return n.Must(t, 200, "POST", "/api/inbound/shop/test", `{`+plugin+`"request":{"body":`+body+`}}`).Raw
			}
			wantParts(t, test(`{"at":1421404200000}`), createdAt(longAgo), `!"created_at":null`, "!event_time")
			wantParts(t, test(`{"at":"soon"}`), `"created_at":null`, "event_time can't be used: it is not a date")
		}
	})
}

func TestKeptRequestKeepsTheShopsTime(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := addKeepingShop(t, n, needsPhone)
		rc := receiveShopEvents(t, n)
		sendTriggeredAt(t, shop, "1", longAgo)
		wantKept(t, n, 1)

		pushScript(t, n, "way-in", `export default (_, ctx) => ({events: [{data: {run_at: ctx.attemptAt}}]})`)
		wantParts(t, retryShop(t, n), `"retried":1,"events":1`)
		wantParts(t, string(rc.Wait(t, 1)[0].Body), createdAt(longAgo), `"run_at":"`+today())
	})
}
