package inbound

import (
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay/events/catalogue"
)

// referenceTable has the references of a provider's event types. A key is a topic or its first words, and "" is for
// all other topics.
type referenceTable struct {
	// basic has the fields that version 0.4.0 gives a type. They must not change, because they show that nobody has
	// edited such a type.
	basic map[string][]string
	added map[string][]string
}

var shopifyReferences = referenceTable{
	basic: map[string][]string{
		"orders":        {"id", "name", "email", "customer.id"},
		"orders.edited": {"order_edit.order_id"},
		"customers":     {"id", "email", "customer.id", "customer.email"},
		"":              {"id", "order_id", "email", "customer.id"},
	},
	added: map[string][]string{
		"orders":        {"order_number", "contact_email", "customer.email"},
		"orders.edited": nil,
		"draft_orders":  {"name", "customer.email"},
		"customers":     nil,
		"":              {"customer_id", "customer.email", "email_address"},

		"orders.risk_assessment_changed": {"order_id"},
		"customers_marketing_consent":    nil,
	},
}

var wooCommerceReferences = referenceTable{
	basic: map[string][]string{
		"order":    {"id", "number", "billing.email", "customer_id"},
		"customer": {"id", "email"},
		"product":  {"id", "sku"},
		"":         {"id", "billing.email", "customer_id"},
	},
	added: map[string][]string{
		"action":   {"arg"},
		"customer": {"billing.email"},
	},
}

var stripeReferences = referenceTable{
	basic: map[string][]string{
		"charge":         inStripeObject("id", "metadata.order_id", "payment_intent", "billing_details.email"),
		"checkout":       inStripeObject("id", "metadata.order_id", "client_reference_id", "customer_details.email"),
		"customer":       inStripeObject("id", "metadata.order_id", "customer", "email"),
		"invoice":        inStripeObject("id", "metadata.order_id", "customer", "customer_email"),
		"payment_intent": inStripeObject("id", "metadata.order_id", "customer", "receipt_email"),
		"v1":             {"related_object.id"},
		"v2":             {"related_object.id"},
		"":               inStripeObject("id", "metadata.order_id", "customer", "payment_intent"),
	},
	added: map[string][]string{
		"charge":           inStripeObject("customer", "receipt_email", "payment_method_details.paypal.payer_email"),
		"charge.dispute":   inStripeObject("charge", "evidence.customer_email_address"),
		"charge.refund":    inStripeObject("charge", "customer", "instructions_email"),
		"checkout":         inStripeObject("customer", "customer_email", "payment_intent"),
		"customer":         nil,
		"customer.source":  inStripeObject("owner.email"),
		"customer.updated": {"data.previous_attributes.email"},
		"identity":         inStripeObject("related_customer", "provided_details.email", "verified_outputs.email"),
		"invoice":          inStripeObject("number"),
		"payment_intent":   inStripeObject("last_payment_error.payment_method.billing_details.email"),
		"payment_method": append(inStripeObject("billing_details.email", "link.email", "paypal.payer_email"),
			"data.previous_attributes.customer"), // a detached one no longer has its customer
		"refund": inStripeObject("charge", "instructions_email"),
		"source": inStripeObject("owner.email"),
		"v1":     nil,
		"v2":     nil,
		"":       inStripeObject("charge", "email"),
	},
}

func inStripeObject(names ...string) (fields []string) {
	for _, name := range names {
		fields = append(fields, "data.object."+name)
	}
	return fields
}

// fieldsOfTopic returns the entry with the longest key that starts a topic.
func fieldsOfTopic(table map[string][]string, topic string) []string {
	subject, _, _ := strings.Cut(topic, ".")
	if subject != strings.ToLower(subject) {
		return nil // Shopify's topics with capitals have the data of a query that the app chooses
	}

	for ; topic != ""; topic = topic[:max(0, strings.LastIndexByte(topic, '.'))] {
		if fields, ok := table[topic]; ok {
			return fields
		}
	}
	return table[""]
}

// references returns the fields of one of the endpoint's types. See referenceTable.
func (e *Endpoint) references(name string) (basic, added []string) {
	topic := name[len(e.Name)+len("."):]
	return fieldsOfTopic(e.provider.references.basic, topic), fieldsOfTopic(e.provider.references.added, topic)
}

// References is catalogue.Types.References for searches and erasures. A type from version 0.4.0 has all its fields
// here, although it stores them only with its next event.
func (s *Endpoints) References(types *catalogue.Types, tenant uint32) map[string][]string {
	all := types.References(tenant)
	for name := range all {
		e := s.OfType(tenant, name)
		if t, ok := types.Find(tenant, name); ok && e != nil && e.LacksReferences(t) {
			all[name] = slices.Concat(e.references(name))
		}
	}
	return all
}
