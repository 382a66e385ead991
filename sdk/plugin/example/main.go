// Command example is a plugin that enriches orders: it adds to the data what
// receivers would otherwise compute, as far as the data has what it takes:
//
//	"computed":{"item_count":1,"units":2,"items_total":99.98,"email_domain":"example.com"}
package main

import (
	"encoding/json"
	"math"
	"strings"

	"github.com/omnisales/edgerelay/sdk/plugin"
)

func init() {
	plugin.Register(transform)
	_, _ = json.Marshal(computed{}) // so that encoding/json studies the type once, and not in every call
}

func main() {}

type computed struct {
	ItemCount   *int     `json:"item_count,omitempty"`
	Units       *float64 `json:"units,omitempty"`
	ItemsTotal  *float64 `json:"items_total,omitempty"`
	EmailDomain string   `json:"email_domain,omitempty"`
}

func transform(e *plugin.Event) plugin.Result {
	var data map[string]json.RawMessage // what is not looked at stays as written
	if err := e.Data(&data); err != nil {
		return plugin.Fail(err)
	}
	var c computed
	c.count(data["items"])
	c.domain(data["customer_email"])
	if c == (computed{}) {
		return plugin.Unchanged()
	}
	added, err := json.Marshal(c)
	if err != nil {
		return plugin.Fail(err)
	}
	data["computed"] = added
	return plugin.Deliver(e.With(data))
}

// count sums the items up; a sum of which any item lacks a part is left out.
func (c *computed) count(items json.RawMessage) {
	var list []map[string]json.RawMessage
	if json.Unmarshal(items, &list) != nil || list == nil {
		return
	}
	n, units, total := len(list), 0.0, 0.0
	for _, item := range list {
		quantity := number(item["quantity"])
		units += quantity
		total += quantity * number(item["price"])
	}
	total = math.Round(total*100) / 100
	c.ItemCount = &n
	if isFinite(units) {
		c.Units = &units
	}
	if isFinite(total) {
		c.ItemsTotal = &total
	}
}

// number reads a JSON number, also one in quotes; NaN for anything else.
func number(raw json.RawMessage) float64 {
	var n *json.Number
	if json.Unmarshal(raw, &n) != nil || n == nil {
		return math.NaN()
	}
	f, err := n.Float64()
	if err != nil {
		return math.NaN()
	}
	return f
}

func isFinite(f float64) bool { return !math.IsNaN(f) && !math.IsInf(f, 0) }

func (c *computed) domain(email json.RawMessage) {
	var address string
	if json.Unmarshal(email, &address) != nil {
		return
	}
	if _, domain, ok := strings.Cut(address, "@"); ok {
		c.EmailDomain = strings.ToLower(domain)
	}
}
