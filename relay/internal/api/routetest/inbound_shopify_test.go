package routetest_test

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// shopifyDelivery has what differs between Shopify's requests. A retry repeats all of it. Each subscription has its own
// webhookID, and all requests that one action of a merchant causes share their eventID.
// See https://shopify.dev/docs/apps/build/webhooks/ignore-duplicates.
type shopifyDelivery struct {
	topic, webhookID, eventID, shop string
	triggeredAt                     time.Time
}

const shopifyOrder = `{"id":5981234567890123457,"admin_graphql_api_id":"gid:\/\/shopify\/Order\/5981234567890123457",` +
	`"name":"#1042","email":"ada@example.com","note":"Tea \u0026 cake","total_price":"19.90"}`

func (d shopifyDelivery) headers() []string {
	return append(servertest.ShopifyHeaders(servertest.ShopSecret, d.topic, d.webhookID, shopifyOrder),
		"User-Agent: Shopify-Captain-Hook",
		"X-Shopify-Api-Version: 2026-10",
		"X-Shopify-Event-Id: "+d.eventID,
		"X-Shopify-Shop-Domain: "+cmp.Or(d.shop, "tea.myshopify.com"),
		"X-Shopify-Triggered-At: "+d.triggeredAt.UTC().Format(time.RFC3339Nano),
	)
}

func TestShopifysRetriesAreRepeatsButItsOtherRequestsAreNot(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := n.AddShop(t)
		rc := receiveShopEvents(t, n)

		order := shopifyDelivery{
			topic:       "orders/create",
			webhookID:   "3f0c9a52-7d1e-4b86-a0c4-5e2d81f7b963",
			eventID:     "c7e41b08-92af-4d35-8b6e-0a1f3d5c7e29",
			triggeredAt: time.Now().Add(-time.Minute).Truncate(time.Second).Add(877041743),
		}
		first := shop.Send(t, 200, shopifyOrder, order.headers()...)
		wantParts(t, string(rc.Wait(t, 1)[0].Body), `"event":"shop.orders.create"`, `"id":5981234567890123457`,
			"Tea & cake", `"created_at":"`+order.triggeredAt.UTC().Format("2006-01-02T15:04:05"))

		// Shopify retries eight times.
		for retry := range 8 {
			if retry == 4 {
				n = n.Restart()
				shop = shop.At(n.API)
			}
			<-time.After(time.Minute)

			if again := shop.Send(t, 200, shopifyOrder, order.headers()...); !again.Duplicate || again.ID != first.ID {
				t.Errorf("retry %d is %+v, want a duplicate of %s", retry+1, again, first.ID)
			}
		}

		paid := order
		paid.topic = "orders/paid"
		paid.webhookID = "a81d6e37-0b4c-4f92-9d57-c3e60b2a4f18"
		otherSubscription := order
		otherSubscription.webhookID = "5b92f4c1-e683-47ad-b210-7f8c9d0e3a64"
		otherShop := order
		otherShop.shop = "cake.myshopify.com"

		for _, other := range []shopifyDelivery{paid, otherSubscription, otherShop} {
			if shop.Send(t, 200, shopifyOrder, other.headers()...).Duplicate {
				t.Errorf("%+v counts as a repeat", other)
			}
		}

		rc.Wait(t, 4)
		stored := n.Must(t, 200, "GET", "/api/events?event=shop.*", "").Raw
		if count := strings.Count(stored, `"event":"shop.orders.`); count != 4 {
			t.Errorf("%d events are stored, want 4: %s", count, stored)
		}
	})
}
