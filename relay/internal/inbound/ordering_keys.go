package inbound

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/reference"
)

// keyTable says which object a provider's event is about. Keys must not change between releases.
type keyTable struct {
	// fields is read by fieldsOfTopic. The first of a topic's fields that the data has is the object's id.
	fields map[string][]string
	// shopHeader is set if the provider counts ids from 1. The key then also has the shop and the kind of object.
	shopHeader string
}

// Refunds, fulfillments and transactions have the key of their order.
var shopifyKeys = keyTable{
	fields: map[string][]string{
		"checkouts":           {"id", "token"},
		"collection_listings": {"collection_listing.collection_id"},
		"draft_orders":        {"id"}, // order_id is set only at the end
		"fulfillment_orders":  {"fulfillment_order.id", "original_fulfillment_order.id"},
		"inventory_levels":    {"inventory_item_id"},
		"orders":              {"id", "order_id", "admin_graphql_api_id"}, // id is at the start of a long text
		"orders.edited":       {"order_edit.order_id"},
		"product_listings":    {"product_listing.product_id"},
		"returns":             {"id", "admin_graphql_api_id"}, // some of its topics name no order
		"":                    {"order_id", "id", "admin_graphql_api_id", "customer_id", "customerId"},
	},
}

var wooCommerceKeys = keyTable{
	fields:     map[string][]string{"action": {"arg"}, "": {"id"}},
	shopHeader: "X-WC-Webhook-Source",
}

// wooCommerceActions matches the actions whose first argument is the id of an order or a product, by that kind.
var wooCommerceActions = map[string]*regexp.Regexp{
	"order": regexp.MustCompile(`^action\.woocommerce_(order_(status_.+|edit_status|payment_status_changed|` +
		`(fully_|partially_)?refunded)|(new|update|cancelled|resume|(before_)?(trash|delete)|untrash)_order|` +
		`(pre_)?payment_complete(_order_status_.+)?|checkout_(order_processed|update_order_meta)|thankyou(_.+)?)$`),
	"product": regexp.MustCompile(`^action\.woocommerce_(new|update|trash|delete)_product$`),
}

// A checkout, its charge, refunds and disputes have the key of their payment. Invoices have that of their subscription,
// because they get a payment only later.
var stripeKeys = keyTable{
	fields: map[string][]string{
		"checkout": inStripeObject("subscription", "payment_intent", "id"),
		"invoice":  inStripeObject("subscription", "parent.subscription_details.subscription", "id"),
		"":         append(inStripeObject("payment_intent", "charge", "id"), "related_object.id"),
	},
}

// A comment describes its pull request as an issue, which has another id but the same address.
var gitHubKeys = keyTable{fields: map[string][]string{
	"": {"pull_request.html_url", "issue.html_url", "repository.html_url"},
}}

// GivesOrderingKeys reports whether the endpoint's events can have ordering keys.
func (e *Endpoint) GivesOrderingKeys() bool {
	return e.OrderingKey != "" || e.Plugin != nil || e.provider.keys.fields != nil
}

// WhyUnordered returns a message if a webhook with latest_only gets events from an endpoint without ordering keys.
// Otherwise it returns "". s may be nil.
func (s *Endpoints) WhyUnordered(w *relay.Webhook) string {
	// Webhooks are ordered by default, and may not need it. Inbound events belong to no customer.
	if s == nil || !w.Ordered || w.LatestOnly == nil || w.Customer != "" {
		return ""
	}

	for _, e := range s.Of(w.Tenant) {
		covers := func(pattern string) bool { return pattern == "*" || strings.HasPrefix(pattern, e.Name+".") }
		if slices.ContainsFunc(w.Events, covers) && !e.GivesOrderingKeys() {
			return "the events of the inbound endpoint " + e.Name + " have no ordering key, so they arrive in any " +
				"order; set the endpoint's ordering_key, for example to body.id"
		}
	}
	return ""
}

// providerKey returns the ordering key of an event with the provider's topic, or "" if it has none.
func (v *Verified) providerKey(topic string, data []byte) string {
	table := v.endpoint.provider.keys
	topic = strings.ReplaceAll(topic, "/", ".")

	id := reference.Preferred(fieldsOfTopic(table.fields, topic), data)
	if bytes.HasPrefix(id, []byte("gid://shopify/")) { // other topics have only the number at its end
		id = id[bytes.LastIndexByte(id, '/')+1:]
	}
	if id != nil && strings.HasPrefix(topic, "inventory_levels.") {
		// Each location has a stock of its own, which that of another must not replace: see relay.LatestOnly.
		return string(id) + "/" + string(reference.Preferred([]string{"location_id"}, data))
	}
	if id == nil || table.shopHeader == "" {
		return string(id)
	}

	_, shop, _ := strings.Cut(string(v.Header.Peek(table.shopHeader)), "://") // it ends with a slash
	kind, _, _ := strings.Cut(topic, ".")
	if kind == "action" {
		kind = kindOfAction(topic)
	}
	if kind == "" {
		return ""
	}
	return shop + kind + "/" + string(id)
}

// kindOfAction returns what the argument of a WooCommerce action identifies, or "" if that is unknown.
func kindOfAction(topic string) string {
	for kind, actions := range wooCommerceActions {
		if actions.MatchString(topic) {
			return kind
		}
	}
	return ""
}
