package catalogue

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/schema"
)

func TestValidTypeNames(t *testing.T) {
	check := func(valid, plain bool, names ...string) {
		for _, name := range names {
			if relay.ValidTypeName(name) != valid || relay.PlainTypeName(name) != plain {
				t.Errorf("%q: want valid %v and plain %v", name, valid, plain)
			}
		}
	}

	check(true, true, "ping", "a.b_c.9", strings.Repeat("a", 128))
	check(true, false, "A", "a-b", "orders/create", "repo:push", "Order::Paid", "my-shop.store/order/statusUpdated")
	check(false, false, "", ".", "a.", ".a", "a..b", "a b", "é", "a*", `a"`, "a,b", "a%2Fb", strings.Repeat("a", 129))
	check(false, false, "/", "/a", "a/", "a//b", "a/./b", "a/../b")
}

func TestPatternMatches(t *testing.T) {
	for _, c := range []struct {
		pattern, name string
		want          bool
	}{{"*", "order.created", true}, {"*", "webhook.failing", false}, {"order.*", "order.created", true}, {"order.*", "order.item.added", true}, {"order.*", "orders.x", false}, {"order.*", "order", false},
		{"order.created", "order.created", true}, {"order.created", "order", false}, {"webhook.*", "webhook.failing", true}, {".*", "x", false}} {
		if PatternMatches(c.pattern, c.name) != c.want {
			t.Errorf("%s covers %s: want %v", c.pattern, c.name, c.want)
		}
	}
}

// A tenant does not see the types of another.
func TestTypesBelongToTheirTenant(t *testing.T) {
	c := New()
	c.Reset([]*relay.EventType{{Tenant: 1, Name: "b"}, {Tenant: 1, Name: "a", Schema: []byte(`{"required":["x"]}`)}, {Tenant: 2, Name: "c"}})
	if _, ok := c.Find(2, "a"); ok {
		t.Error("another store's type was found")
	}
	if l := c.List(1, "ticket.closed", 10); len(l) != 2 || l[0].Name != "a" || !l[0].Custom {
		t.Errorf("listed %v", l)
	}
	a, _ := c.Find(1, "a")
	if a.Check([]byte(`{}`), &schema.Budget{}) == nil || a.Check([]byte(`{"x":1}`), &schema.Budget{}) != nil {
		t.Error("the schema is not held to")
	}
	c.Put(&relay.EventType{Tenant: 1, Name: "a"})
	if a, _ := c.Find(1, "a"); a.Check([]byte(`{}`), &schema.Budget{}) != nil {
		t.Error("the old schema is held to")
	}
	c.Delete(1, "a")
	c.Delete(1, "a")
	c.Delete(3, "a")
	if l := c.List(1, "ticket.closed", 10); len(l) != 1 {
		t.Errorf("listed %v", l)
	}
}
