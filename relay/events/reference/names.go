package reference

import (
	"slices"
	"strings"
)

// stripeObject is where the events of Stripe have the object that they are about.
const stripeObject = "data.object."

// idNames has the names of the field id, by the last word but one of a type such as shop.customers.create.
var idNames = map[string]string{
	"customer":                    "customer_id",
	"customers":                   "customer_id",
	"customers_marketing_consent": "customer_id",
	"order":                       "order_id",
	"orders":                      "order_id",
}

// NameOf returns the name of one of a type's fields for users. The id of an order is called order_id, which
// distinguishes it from the id of a customer.
func NameOf(eventType string, fields []string, field string) string {
	if field == "id" && slices.Contains(fields, ownID(eventType)) {
		return ownID(eventType)
	}
	if strings.TrimPrefix(field, stripeObject) != "id" {
		return field
	}

	// If the type has a field of that name, id belongs to something else, such as a note about the customer.
	words := strings.Split(strings.ToLower(eventType), ".")
	if name, ok := idNames[words[max(0, len(words)-2)]]; ok && !slices.Contains(fields, name) {
		return name
	}
	return field
}

// Named returns those of a type's fields that a user means by a name. For customer_id, these are customer_id,
// customer.id, customer, and the id of a customer's own events. If the type has none of them, they are the fields that
// end in one, such as order.customer.id.
func Named(eventType string, fields []string, name string) []string {
	wanted := strings.ReplaceAll(name, ".", "_")
	isWanted := func(path string) bool {
		path = strings.ReplaceAll(path, ".", "_")
		return path == wanted || path+"_id" == wanted
	}

	var whole, nested []string
	for _, field := range fields {
		switch {
		case isWanted(field), isWanted(strings.TrimPrefix(field, stripeObject)), isWanted(NameOf(eventType, fields, field)):
			whole = append(whole, field)
		case name != "id" && slices.ContainsFunc(tails(field), isWanted): // a nested id belongs to another object
			nested = append(nested, field)
		}
	}

	if len(whole) > 0 {
		return whole
	}
	return nested
}

// tails returns the rest of a path after each of its dots.
func tails(path string) (all []string) {
	for i, c := range path {
		if c == '.' {
			all = append(all, path[i+1:])
		}
	}
	return all
}
