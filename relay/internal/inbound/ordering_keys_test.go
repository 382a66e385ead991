package inbound

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestOnePurchaseHasOneKey(t *testing.T) {
	stripe := func(topic, object string) string { return `{"type":"` + topic + `","data":{"object":` + object + `}}` }

	for _, c := range []struct{ provider, topic, body, want string }{
		{"stripe", "", stripe("payment_intent.succeeded", `{"id":"pi","latest_charge":"ch"}`), "pi"},
		{"stripe", "", stripe("checkout.session.completed", `{"id":"cs","payment_intent":"pi","subscription":null}`), "pi"},
		{"stripe", "", stripe("charge.dispute.created", `{"id":"dp","charge":"ch","payment_intent":"pi"}`), "pi"},
		{"stripe", "", stripe("refund.created", `{"id":"re","charge":"ch","payment_intent":null}`), "ch"},
		{"stripe", "", stripe("checkout.session.completed", `{"id":"cs","subscription":"sub"}`), "sub"},
		{"stripe", "", stripe("invoice.paid", `{"id":"in","payment_intent":"pi","subscription":"sub"}`), "sub"},
		{"stripe", "", stripe("invoice.paid", `{"id":"in","parent":{"subscription_details":{"subscription":"sub"}}}`), "sub"},
		{"stripe", "", stripe("invoice.paid", `{"id":"in","payment_intent":"pi"}`), "in"},
		{"woocommerce", "action.woocommerce_order_status_completed", `{"arg":7}`, "shop.example/order/7"},
		{"woocommerce", "action.woocommerce_payment_complete", `{"arg":7}`, "shop.example/order/7"},
		{"woocommerce", "action.woocommerce_update_product", `{"arg":7}`, "shop.example/product/7"},
		{"woocommerce", "action.woocommerce_new_order_item", `{"arg":7}`, ""},
		{"shopify", "returns/approve", `{"id":2,"order":{"id":7}}`, "2"},
		{"shopify", "inventory_levels/update", `{"location_id":2,"inventory_item_id":7}`, "7/2"},
		{"shopify", "returns/update", `{"admin_graphql_api_id":"gid://shopify/Return/2"}`, "2"},
	} {
		h := header{
			"x-shopify-topic":     c.topic,
			"x-wc-webhook-topic":  c.topic,
			"x-wc-webhook-source": "https://shop.example/",
		}
		if got := eventOf(t, relay.Inbound{Provider: c.provider}, c.body, h).OrderingKey; got != c.want {
			t.Errorf("%v: %q", c, got)
		}
	}
}

func TestOrderingKeyIsTheObjectOfTheEvent(t *testing.T) {
	for _, c := range []struct{ provider, topic, body, want string }{
		{"shopify", "orders/paid", `{"customer":{"id":2},"id":820982911946154508}`, "820982911946154508"},
		{"shopify", "orders/edited", `{"order_edit":{"id":2,"order_id":7}}`, "7"},
		{"shopify", "refunds/create", `{"id":2,"order_id":7}`, "7"},
		{"shopify", "draft_orders/update", `{"id":7,"order_id":2}`, "7"},
		{"shopify", "discounts/update", `{"admin_graphql_api_id":"gid://shopify/DiscountCodeNode/7"}`, "7"},
		{"shopify", "disputes/create", `{"order_id":null,"id":7}`, "7"},
		{"shopify", "locales/create", `{"locale":"de"}`, ""},
		{"woocommerce", "order.updated", `{"id":7}`, "shop.example/order/7"},
		{"woocommerce", "customer.updated", `{"id":7}`, "shop.example/customer/7"},
		{"woocommerce", "order.created", `{"code":"invalid_id"}`, ""},
		{"stripe", "", `{"id":"evt_2","type":"invoice.paid","data":{"object":{"id":"in_7"}}}`, "in_7"},
		{"github", "issues", `{"repository":{"html_url":"r"},"issue":{"html_url":"r/7"}}`, "r/7"},
		{Custom, "", `{"id":7}`, ""},
	} {
		keyAt := func(in relay.Inbound) string {
			in.Provider = c.provider
			return eventOf(t, in, c.body, header{
				"x-shopify-topic":     c.topic,
				"x-github-event":      c.topic,
				"x-wc-webhook-topic":  c.topic,
				"x-wc-webhook-source": "https://shop.example/",
			}).OrderingKey
		}

		if got := keyAt(relay.Inbound{}); got != c.want {
			t.Errorf("%v: %q", c, got)
		}
		if got := keyAt(relay.Inbound{OrderingKey: `"own"`}); got != "own" {
			t.Errorf("%v with an expression: %q", c, got)
		}
	}
}
