package reference

import (
	"strings"
	"testing"
)

func TestNameSelectsTheFieldsThatMeanIt(t *testing.T) {
	for _, c := range []struct{ eventType, fields, name, want string }{
		{"shop.orders.create", "id customer.id", "customer_id", "customer.id"},
		{"shop.orders.create", "id customer.id", "order_id", "id"},
		{"shop.orders.create", "id customer.id", "id", "id"},
		{"shop.customers.create", "id email customer.id", "customer.id", "id customer.id"},
		{"shop.customer.updated", "id", "order_id", ""},
		{"shop.order.updated", "id billing.email", "email", "billing.email"},
		{"shop.orders.edited", "order_edit.order_id", "order_id", "order_edit.order_id"},
		{"pay.customer.created", "data.object.id", "customer_id", "data.object.id"},
		{"pay.customer.source.created", "data.object.id data.object.customer", "customer_id", "data.object.customer"},
		{"invoice.paid", "invoice_id id", "invoice_id", "invoice_id id"},
		{"crm.customer.note_added", "id customer_id", "customer_id", "customer_id"},
		{"signup", "customer_id referrer.customer_id", "customer_id", "customer_id"},
		{"restock", "purchase_order_id", "order_id", ""},
		{"restock", "supplier.id", "id", ""},
	} {
		if got := strings.Join(Named(c.eventType, strings.Fields(c.fields), c.name), " "); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
