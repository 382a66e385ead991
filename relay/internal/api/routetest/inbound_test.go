package routetest_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/inbound"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const shopOrder = `{"id":820982911946154508,"name":"#1001","email":"ada@shop.example"}`

func signedOrder(secret, id string) []string {
	return servertest.ShopifyHeaders(secret, "orders/create", id, shopOrder)
}

func sendToShop(t *testing.T, shop servertest.Inbound, topic, id, body string) servertest.Receipt {
	t.Helper()
	return shop.Send(t, 200, body, servertest.ShopifyHeaders(servertest.ShopSecret, topic, id, body)...)
}

type inboundRequest struct {
	Result, Message string
	Warnings        []string
}

func shopRequests(t *testing.T, n *servertest.Node) (all []inboundRequest) {
	t.Helper()
	n.Must(t, 200, "GET", "/api/inbound/shop/requests", "").Into(t, &all)
	return all
}

func TestInboundOrderReachesAWebhookThatIsOlderThanItsType(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--strict-numbers")
		rc := servertest.Receive(t, servertest.OK)
		shop := n.AddShop(t)
		for events, status := range map[string]int{"shop.orders.*": 201, "shop.orders/create": 400, "mall.*": 400} {
			n.Must(t, status, "POST", "/api/webhooks", `{"name":"erp","url":"`+rc.URL+`","events":["`+events+`"]}`)
		}

		receipt := sendToShop(t, shop, "orders/create", "1", shopOrder)

		body := string(rc.Wait(t, 1)[0].Body)
		if !strings.Contains(body, `"event":"shop.orders.create"`) || !strings.Contains(body, `"data":`+shopOrder) {
			t.Errorf("delivered %s", body)
		}
		for _, ref := range []string{"820982911946154508", "%231001", "ada@shop.example"} {
			if found := n.Must(t, 200, "GET", "/api/events?ref="+ref, ""); !strings.Contains(found.Raw, receipt.ID) {
				t.Errorf("%s finds %s", ref, found.Raw)
			}
		}
	})
}

func TestInboundRequestIsADuplicateWithOtherBytesAfterARestart(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := n.AddShop(t)
		first := sendToShop(t, shop, "orders/create", "1", shopOrder)

		n = n.Restart()
		again := sendToShop(t, shop.At(n.API), "orders/create", "1", `{"id":820982911946154508,"note":"new"}`)

		stored := n.Must(t, 200, "GET", "/api/events", "").IDs(t)
		if first.Duplicate || !again.Duplicate || again.ID != first.ID || len(stored) != 1 {
			t.Errorf("first %+v, again %+v, stored %v", first, again, stored)
		}
	})
}

func TestInboundEventIsAcceptedDespiteSchemaAndExpression(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := n.AddShop(t)
		n.Must(t, 200, "PUT", "/api/event-types/shop.orders.create", `{"schema":{"required":["total"]}}`)
		n.Must(t, 200, "PATCH", "/api/inbound/shop", `{"ordering_key":"body.order_id"}`)

		sendToShop(t, shop, "orders/create", "1", shopOrder)

		warnings := fmt.Sprint(shopRequests(t, n)[0].Warnings)
		if !strings.Contains(warnings, "has no order_id") || !strings.Contains(warnings, "schema") {
			t.Errorf("warnings: %s", warnings)
		}
	})
}

func TestInboundTypesHaveALimit(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := n.AddShop(t)
		for i := range inbound.MaxTypes {
			sendToShop(t, shop, fmt.Sprint("topic/", i), "1", "{}")
		}

		rc := servertest.Receive(t, servertest.OK)
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"erp","url":"`+rc.URL+`","events":["shop.wanted"]}`)

		types := map[string]string{"one/more": "shop.other", "topic/299": "shop.topic.299", "wanted": "shop.wanted"}
		for topic, want := range types {
			if got := sendToShop(t, shop, topic, "2", "{}"); got.Event != want || got.Duplicate {
				t.Errorf("%s: %+v", topic, got)
			}
		}
		n.Must(t, 404, "GET", "/api/event-types/shop.one.more", "")
		n.Must(t, 200, "GET", "/api/event-types/shop.other", "")
	})
}

func TestInboundSecretsOverlapDuringAChange(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := n.AddShop(t)
		n.Must(t, 200, "PATCH", "/api/inbound/shop", `{"secret":"second-secret\n"}`)

		// Neither of these replaces the previous secret.
		shown := n.Must(t, 200, "PATCH", "/api/inbound/shop", `{"secret":"second-secret"}`)
		n.Must(t, 200, "PUT", "/api/inbound/"+shop.ID, string(shown.Body.Data))
		shop.Send(t, 200, shopOrder, signedOrder(servertest.ShopSecret, "1")...)
		shop.Send(t, 200, shopOrder, signedOrder("second-secret", "2")...)

		n.Must(t, 200, "PATCH", "/api/inbound/shop", fmt.Sprintf(`{"previous_secret_expires_at":%d}`, time.Now().Unix()+5))
		time.Sleep(6 * time.Second)
		shop.Send(t, 401, shopOrder, signedOrder(servertest.ShopSecret, "3")...)

		seen := shown.Raw + n.Log() + n.Must(t, 200, "GET", "/api/audit", "").Raw
		if strings.Contains(seen, "second-secret") || strings.Contains(seen, servertest.ShopSecret) {
			t.Errorf("a secret is in %s", seen)
		}
	})
}

func TestInboundSecretsSurviveARotationOfTheKey(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := n.AddShop(t)
		n.Must(t, 200, "PATCH", "/api/inbound/shop", `{"secret":"second"}`)

		n.Must(t, 200, "POST", "/api/cluster/rotate-secret-key", `{}`)
		time.Sleep(6 * time.Minute)
		n.Must(t, 200, "POST", "/api/cluster/rotate-secret-key", `{"finish":true}`)

		shop = shop.At(n.Restart().API)
		shop.Send(t, 200, shopOrder, signedOrder(servertest.ShopSecret, "1")...)
		shop.Send(t, 200, shopOrder, signedOrder("second", "2")...)
	})
}

func TestInboundEndpointWithoutASecretAcceptsNothing(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := n.AddInbound(t, `{"name":"shop","provider":"shopify","secret":null}`)
		shop.Send(t, 401, shopOrder, signedOrder("", "1")...)

		n.Must(t, 200, "PATCH", "/api/inbound/shop", `{"secret":"later"}`)
		shop.Send(t, 401, shopOrder, signedOrder("", "1")...)
		shop.Send(t, 200, shopOrder, signedOrder("later", "1")...)
	})
}

func TestInboundSettingsNameTheirMistake(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		const custom = `"name":"a","provider":"custom","secret":"s",`
		for _, c := range []struct{ field, members string }{
			{"name", `"provider":"stripe","secret":"s"`},
			{"name", `"name":"order","provider":"stripe","secret":"s"`},
			{"name", `"name":"webhook","provider":"stripe","secret":"s"`},
			{"name", `"name":"a.b","provider":"stripe","secret":"s"`},
			{"provider", `"name":"a","provider":"magento","secret":"s"`},
			{"secret", `"name":"a","provider":"stripe"`},
			{"secret", `"name":"a","provider":"stripe","secret":" "`},
			{"secret", `"name":"a","provider":"stripe","secret":"***"`},
			{"secret", `"name":"a","provider":"standard-webhooks","secret":"v1,whsec_AAAA"`},
			{"token_header", `"name":"a","provider":"stripe","secret":"s","token_header":"T"`},
			{"signature.preset", custom + `"signature":{"preset":"none"}`},
			{"signature.headers", custom + `"signature":{"headers":{"S":"{signature}"},"content":"{id}{body}"}`},
			{"topic", custom + `"topic":"data.kind"`},
			{"id", custom + `"id":"body.id"`},
		} {
			if got := n.Must(t, 400, "POST", "/api/inbound", "{"+c.members+"}"); got.Body.Error.Field != c.field {
				t.Errorf("%s: %s", c.members, got.Raw)
			}
		}

		n.AddShop(t)
		n.Must(t, 409, "POST", "/api/inbound", `{"name":"shop","provider":"stripe","secret":"s"}`)
		n.Must(t, 400, "PATCH", "/api/inbound/shop", `{"name":"mall"}`)
	})
}

func TestInboundEndpointBelongsToItsTenant(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, mine, theirs := servertest.StartWithTenants(t)
		shop := n.AddShop(t, mine)
		headers := append(signedOrder(servertest.ShopSecret, "1"), "Edgerelay-Tenant: theirs", theirs)
		receipt := shop.Send(t, 200, shopOrder, headers...)

		endpoint := "/api/inbound/" + shop.ID
		for _, path := range []string{endpoint, endpoint + "/requests", "/api/events/" + receipt.ID} {
			n.Must(t, 200, "GET", path, "", mine)
			n.Must(t, 404, "GET", path, "", theirs)
		}
		n.Must(t, 404, "DELETE", endpoint, "", theirs)

		const metric = `edgerelay_inbound_requests_total{inbound="shop",result="accepted",store="mine"} 1`
		if !strings.Contains(n.Metrics(t, mine), metric) || strings.Contains(n.Metrics(t, theirs), metric) {
			t.Error("the metric is not that of the tenant alone")
		}
		if listed := n.Must(t, 200, "GET", "/api/inbound", "", theirs).IDs(t); len(listed) > 0 {
			t.Errorf("the other tenant lists %v", listed)
		}

		n.Must(t, 200, "DELETE", endpoint, "", mine)
		shop.Send(t, 404, shopOrder, headers...)
	})
}

func TestInboundEndpointEndsWithItsTenant(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 201, "POST", "/api/tenants", `{"name":"gone"}`)
		shop := n.AddShop(t, "Edgerelay-Tenant: gone")

		n.Must(t, 200, "DELETE", "/api/tenants/gone", "")
		shop.Send(t, 404, shopOrder, signedOrder(servertest.ShopSecret, "1")...)
	})
}

func TestInboundRequestsOfAllNodesAreListed(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		shop := c.Node(0).AddShop(t)
		sendToShop(t, shop.At(c.Node(1).API), "orders/create", "1", shopOrder)
		time.Sleep(time.Second)
		for i := range 50 {
			shop.At(c.Node(1+i%2).API).Send(t, 401, shopOrder, signedOrder("wrong", "2")...)
		}

		all := shopRequests(t, c.Node(0))
		if len(all) != inbound.KeptRecords+1 || all[inbound.KeptRecords].Result != "accepted" {
			t.Fatalf("requests: %+v", all)
		}
		if list := c.Node(0).Must(t, 200, "GET", "/api/inbound", ""); !strings.Contains(list.Raw, "wrong_signature") {
			t.Errorf("the list doesn't show the refusal: %s", list.Raw)
		}
	})
}

func TestInboundRequestWaitsForANewLeader(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		shop := c.Node(0).AddShop(t)
		leader := c.Node(0).Leader(t, 0)
		shop = shop.At(c.Node((leader + 1) % 3).API)

		c.Node(leader).Kill()
		for i := range 20 {
			sendToShop(t, shop, "orders/create", fmt.Sprint(i), shopOrder)
		}

		c.Node((leader + 2) % 3).Kill()
		shop.Send(t, 503, shopOrder, signedOrder(servertest.ShopSecret, "no majority")...)
	})
}
