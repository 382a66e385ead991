package inbound

import (
	"bytes"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/reference"
)

// keyTable says which object a provider's event is about. Keys must not change between releases.
type keyTable struct {
	// fields is read by fieldsOfTopic. The first of a topic's fields that the data has is the object's id.
	fields map[string][]string
	// shopHeader is set if the provider counts ids from 1. The key then also has the shop and the kind of object.
	shopHeader string
}

// Refunds, fulfillments, transactions and returns have the key of their order.
var shopifyKeys = keyTable{fields: map[string][]string{
	"checkouts":           {"id", "token"},
	"collection_listings": {"collection_listing.collection_id"},
	"draft_orders":        {"id"}, // order_id is set only at the end
	"fulfillment_orders":  {"fulfillment_order.id", "original_fulfillment_order.id"},
	"inventory_levels":    {"inventory_item_id"},
	"orders":              {"id", "order_id", "admin_graphql_api_id"}, // id is at the start of a long text
	"orders.edited":       {"order_edit.order_id"},
	"product_listings":    {"product_listing.product_id"},
	"":                    {"order_id", "id", "admin_graphql_api_id", "customer_id", "customerId"},
}}

var wooCommerceKeys = keyTable{
	fields:     map[string][]string{"": {"id"}},
	shopHeader: "X-WC-Webhook-Source",
}

var stripeKeys = keyTable{fields: map[string][]string{"": {"data.object.id", "related_object.id"}}}

// A comment describes its pull request as an issue, which has another id but the same address.
var gitHubKeys = keyTable{fields: map[string][]string{
	"": {"pull_request.html_url", "issue.html_url", "repository.html_url"},
}}

// GivesOrderingKeys reports whether the endpoint's events can have ordering keys.
func (e *Endpoint) GivesOrderingKeys() bool {
	return e.OrderingKey != "" || e.Plugin != nil || e.ProviderKeys && e.provider.keys.fields != nil
}

// WhyUnordered returns a message if an ordered webhook gets events from an endpoint without ordering keys, or else "".
// s may be nil.
func (s *Endpoints) WhyUnordered(w *relay.Webhook) string {
	if s == nil || !w.Ordered || w.Customer != "" { // inbound events belong to no customer
		return ""
	}

	for _, e := range s.Of(w.Store) {
		covers := func(pattern string) bool { return pattern == "*" || strings.HasPrefix(pattern, e.Name+".") }
		if !e.GivesOrderingKeys() && slices.ContainsFunc(w.Events, covers) {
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
	if id == nil || table.shopHeader == "" {
		return string(id)
	}

	_, shop, _ := strings.Cut(string(v.Header.Peek(table.shopHeader)), "://") // it ends with a slash
	kind, _, _ := strings.Cut(topic, ".")
	return shop + kind + "/" + string(id)
}
