package reference

import (
	"fmt"
	"strings"
	"testing"
)

func TestSummary(t *testing.T) {
	fields := []string{"id", "name", "email", "items.sku", "order_number"}
	for _, c := range []struct{ name, data, want string }{
		{
			"the order number comes first, and once",
			`{"id":820982911946154508,"email":"a@b.c","items":[{"sku":"A"}],"order_number":1001,"name":"#1001"}`,
			"[{name #1001} {id 820982911946154508} {email a@b.c}]",
		},
		{"the first value of a list", `{"items":[{"sku":"A"},{"sku":"B"}]}`, "[{items.sku A}]"},
		{"escapes", `{"name":"5\" \\ é"}`, `[{name 5" \ é}]`},
		{"a long value", `{"id":1,"name":"` + strings.Repeat("x", 257) + `"}`, "[{id 1}]"},
		{"no values", `{"id":null,"name":""}`, "[]"},
		{"erased data", "", "[]"},
	} {
		if got := fmt.Sprint(Summary(fields, []byte(c.data))); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}
