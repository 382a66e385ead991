package inbound

import (
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay/events/reference"
)

func TestReferencesOfProvidersFindTheShopper(t *testing.T) {
	for _, c := range []struct{ provider, topic, data string }{
		{"shopify", "orders.create", `{"contact_email":"ada"}`},
		{"shopify", "checkouts.update", `{"customer":{"email":"ada"}}`},
		{"shopify", "customers_email_marketing_consent.update", `{"customer_id":"ada"}`},
		{"shopify", "customers_email_marketing_consent.update", `{"email_address":"ada"}`},
		{"woocommerce", "customer.updated", `{"billing":{"email":"ada"}}`},
		{"stripe", "charge.refunded", `{"data":{"object":{"receipt_email":"ada"}}}`},
		{"stripe", "charge.succeeded", `{"data":{"object":{"customer":"ada"}}}`},
		{"stripe", "charge.dispute.created", `{"data":{"object":{"evidence":{"customer_email_address":"ada"}}}}`},
		{"stripe", "checkout.session.completed", `{"data":{"object":{"customer":"ada"}}}`},
		{"stripe", "customer.subscription.created", `{"data":{"object":{"customer":"ada"}}}`},
		{"stripe", "payment_method.attached", `{"data":{"object":{"billing_details":{"email":"ada"}}}}`},
		{"stripe", "payment_method.detached", `{"data":{"previous_attributes":{"customer":"ada"}}}`},
	} {
		table := providers[c.provider].references
		fields := slices.Concat(fieldsOfTopic(table.basic, c.topic), fieldsOfTopic(table.added, c.topic))
		if reference.NewValue("ada").FieldIn(fields, []byte(c.data)) == "" {
			t.Errorf("%s %s: %v miss %s", c.provider, c.topic, fields, c.data)
		}
	}
}

func TestIDOfAnOrderOrCustomerIsSelectedByItsName(t *testing.T) {
	for topic, name := range map[string]string{
		"orders.create": "order_id", "customers.update": "customer_id", "customers_marketing_consent.update": "customer_id",
	} {
		fields := slices.Concat(fieldsOfTopic(shopifyReferences.basic, topic), fieldsOfTopic(shopifyReferences.added, topic))
		if named := reference.Named("shop."+topic, fields, name); !slices.Contains(named, "id") {
			t.Errorf("in %s, %s selects %v", topic, name, named)
		}
	}
}
