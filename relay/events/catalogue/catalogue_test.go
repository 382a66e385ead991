package catalogue

import (
	"regexp"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/events/canonical"
)

func TestTypes(t *testing.T) {
	if n := len(AllBuiltIn()); n != 34 {
		t.Fatalf("%d types, want 34", n)
	}
	name := regexp.MustCompile(`^[a-z]+\.[a-z_]+$`)
	for _, ty := range append(AllBuiltIn()[:34:34], loadEmbedded().notices...) {
		if !name.MatchString(ty.Name) || ty.Description == "" {
			t.Errorf("%+v", ty)
		}
		out, inexact, err := canonical.Append(nil, ty.Sample)
		if err != nil || string(out) != string(ty.Sample) || len(inexact) > 0 || out[0] != '{' || len(out) < 20 {
			t.Errorf("%s: %s is not canonical: %v", ty.Name, ty.Sample, err)
		}
		if got, ok := BuiltIn(ty.Name); !ok || got.Name != ty.Name {
			t.Errorf("%s is not found", ty.Name)
		}
	}
	if _, ok := BuiltIn("order.exploded"); ok {
		t.Error("an unknown type was found")
	}
}

// Receivers that were written for OmniSales expect these fields, with values of these types.
func TestSamplesHaveTheFieldsOfOmniSales(t *testing.T) {
	key := regexp.MustCompile(`"(\w+)":`)
	text := regexp.MustCompile(`"[^"]*"`)
	number := regexp.MustCompile(`[\d.]+`)

	for name, want := range map[string]string{
		"order.created": "{order_id:text,customer_id:text,customer_email:text,customer_name:text,total:number," +
			"currency:text,status:text,items:[{product_id:text,product_name:text,quantity:number,price:number}]," +
			"shipping_address:text,payment_method:text,created_at:text,updated_at:text}",
		"payment.received": "{payment_id:text,order_id:text,amount:number,currency:text,payment_method:text," +
			"status:text,transaction_id:text,paid_at:text,created_at:text}",
		"customer.created": "{customer_id:text,name:text,email:text,phone:text,address:text,tags:[text,text]," +
			"created_at:text,updated_at:text}",
		"product.inventory_low": "{product_id:text,name:text,sku:text,price:number,stock:number,category:text," +
			"low_stock_threshold:number,created_at:text,updated_at:text}",
	} {
		builtIn, _ := BuiltIn(name)
		shape := key.ReplaceAllString(string(builtIn.Sample), "$1:")
		shape = text.ReplaceAllString(shape, "text")
		shape = number.ReplaceAllString(shape, "number")

		if shape != want {
			t.Errorf("the sample of %s is\n%s, want\n%s", name, shape, want)
		}
	}
}

// Users' test cases for plugins run on the samples, and expect their values.
func TestSamplesKeepTheirValues(t *testing.T) {
	for name, want := range map[string]string{
		"order.created":         `"product_name":"Widget"`,
		"customer.created":      `"name":"John Doe"`,
		"product.inventory_low": `"price":49.99,"stock":5`,
	} {
		builtIn, _ := BuiltIn(name)
		if !strings.Contains(string(builtIn.Sample), want) {
			t.Errorf("the sample of %s lacks %s", name, want)
		}
	}
}
