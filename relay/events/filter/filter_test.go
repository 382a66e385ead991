package filter

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/events/canonical"
)

func TestMatch(t *testing.T) {
	const order = `{"1":"first","total":99.99,"count":3,"big":12345678901234567890,"huge":1e400,"vip":true,"note":null,"email":"Ann@Example.com","tags":["vip","new"],"items":[{"id":"a","price":49.99},{"id":"b","price":0.5}],"address":{"city":"Köln"},"odd":"\ud800"}`
	for _, c := range []struct {
		expression string
		want       bool
		fault      string
	}{
		{`data.total > 99`, true, ""},
		{`data.total > 100`, false, ""},
		{`data.count == 3`, true, ""},
		{`data.count == 3.0 && 3 == data.count`, true, ""},
		{`data.count in [1, 2, 3]`, true, ""},
		{`event == "order.created"`, true, ""},
		{`event.startsWith("order.") && data.vip`, true, ""},
		{`data.vip`, true, ""},
		{`data.note == null`, true, ""},
		{`has(data.missing)`, false, ""},
		{`has(data.missing) && data.missing > 1`, false, ""},
		{`data.missing > 1`, false, "the event has no data.missing; test for it with has(data.missing)"},
		{`data.missing > 1 || data.vip`, true, ""}, // in CEL, an error does not matter if the other operand decides the result
		{`data.email.lowerAscii().endsWith("@example.com")`, true, ""},
		{`data.email.matches("^[A-Za-z]+@")`, true, ""},
		{`"vip" in data.tags`, true, ""},
		{`data.items.exists(i, i.price < 1)`, true, ""},
		{`data.items.all(i, i.price < 1)`, false, ""},
		{`size(data.items) == 2`, true, ""},
		{`data.items[1].id == "b"`, true, ""},
		{`data.address.city == "Köln"`, true, ""},
		{`data["1"] == "first"`, true, ""},
		{`data.big > 1e19 && data.huge > data.big`, true, ""},
		{`data.odd == "\uFFFD"`, true, ""},
		{`data.total`, false, "returned a value of type double"},
		{`data.email > 3`, false, "wrong type; use double(x)"},
		{`data.count + 1 > 3`, false, "1.0 instead of 1"},
		{`data.count + 1.0 > 3`, true, ""},
	} {
		f, err := Compile(c.expression)
		if err != nil {
			t.Errorf("%s: %v", c.expression, err)
			continue
		}
		e, err := NewEvent("order.created", []byte(order))
		if err != nil {
			t.Fatal(err)
		}
		got, err := f.Match(e)
		if got != c.want || (err == nil) != (c.fault == "") || err != nil && !strings.Contains(err.Error(), c.fault) {
			t.Errorf("%s = %v, %v; want %v, %q", c.expression, got, err, c.want, c.fault)
		}
	}
}

func TestInvalidExpressionsAreRejected(t *testing.T) {
	for expression, want := range map[string]string{
		``:                               "is not valid: the expression is incomplete",
		`data.total >`:                   "is not valid at column 13: the expression is incomplete",
		`(data.total > 1`:                "at column 16: ) is missing",
		`data.total = 100`:               "use ==, not =",
		`data.a and data.b`:              "use &&, not and",
		`data.name == "x`:                "the closing quote is missing",
		`event > 1`:                      "> can't be applied to (string, int)",
		"data.a ==\n1 ==":                "at line 2, column 5: the expression is incomplete",
		`data.total > 1)`:                "column 15: unexpected )",
		`total > 1`:                      `unknown name "total"; fields of the event start with data., such as data.total`,
		`"a"`:                            "returns a value of type string",
		`size(data)`:                     "returns a value of type int",
		`data.items.map(i, i.id) == [1]`: "unknown function map",
		`data.a in [data.b]`:             "",
		`[data.a, 1].size() == 2`:        "constants",
		`{"a": data} == data`:            "creates a map",
		`now() > data.at`:                "unknown function now",
		`data.x.matches("(")`:            "",
		strings.Repeat("!", 5000):        "the limit of 4096",
		strings.Repeat("(data.a && ", 200) + "true" + strings.Repeat(")", 200): "",
		`true` + strings.Repeat(` && true`, 500):                               "",
		`data.s.matches("` + strings.Repeat(`(a{50}){50}`, 10) + `")`:          "",
		`[[[[[[[[1,2],[1,2]],[[1,2],[1,2]]]]]]]] == ` + "`":                    "unexpected `",
	} {
		f, err := Compile(expression)
		if err == nil {
			e, _ := NewEvent("a", []byte(`{"x":"y","s":"aaaa"}`))
			_, err = f.Match(e)
		}
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%.40s: %v; want %q", expression, err, want)
		}
	}
}

// Expensive evaluations are stopped.
func TestCostOfAnEvaluationIsLimited(t *testing.T) {
	var items []string
	for i := range 3000 {
		items = append(items, fmt.Sprintf(`{"id":%d}`, i))
	}
	e, err := NewEvent("a", []byte(`{"s":"`+strings.Repeat("a", 30_000)+`","deep":`+strings.Repeat("[", 400)+strings.Join(items, ",")+strings.Repeat("]", 400)+`,"items":[`+strings.Join(items, ",")+`]}`))
	if err != nil {
		t.Fatal(err)
	}
	for _, expression := range []string{
		`data.items.all(a, data.items.all(b, data.items.all(c, a.id + b.id + c.id >= 0.0)))`,
		`(data.s + data.s + data.s + data.s + data.s + data.s + data.s + data.s).matches("(a+)+b") || ` + strings.Repeat(`data.s.matches("(a|aa)+b") || `, 60) + `false`,
		`data.s.matches("(a?){50}a{50}b")`,
		`data.s.matches("(a?){50}a{50}b") || true`,
		`matches(data.s, "(a?){50}a{50}b")`,
		`data.items.exists(a, data.s + data.s == data.s)`,
		`data.items.exists(a, data.s.upperAscii().trim() == data.s)`,
		`data.items.exists(a, bytes(data.s + data.s) == bytes(data.s))`,
		`data.items.exists(a, data.deep != data.deep)`,
		`data.items.exists(a, data.deep in [1, 2])`,
		`data.items.exists(a, data.items.filter(b, b.id > a.id) == data.deep)`,
		`data.items.filter(a, data.items.filter(b, data.items.filter(c, a == b) != data.items) != data.items).size() > 0`,
		`data.items.exists(a, data.s.contains(data.s + "b"))`,
		`data.items.exists(a, string(data.s) == "b" + string(data.s))`,
		`data.items.exists(a, data.items + data.items + data.items == data.items)`,
		`data.items.exists(a, data.s < data.s)`,
		`data.items.exists(a, data.s.size() == 3)`,
	} {
		f, err := Compile(expression)
		if err != nil {
			t.Errorf("%.60s: %v", expression, err)
			continue
		}
		if _, err := f.Match(e); err == nil || !strings.Contains(err.Error(), "cost limit") {
			t.Errorf("%.60s: was not ended: %v", expression, err)
		}
	}
}

// All filters of an event share one budget.
func TestCostOfAnEventIsLimited(t *testing.T) {
	e, err := NewEvent("a", []byte(`{"s":"`+strings.Repeat("a", 30_000)+`"}`))
	if err != nil {
		t.Fatal(err)
	}
	dear, err := Compile(strings.Repeat(`data.s.contains("ab") || `, 10) + `data.s.startsWith("a")`)
	if err != nil {
		t.Fatal(err)
	}
	looked := 0
	for {
		ok, err := dear.Match(e)
		if err != nil {
			if !strings.Contains(err.Error(), "all webhooks") || e.Cost() < MaxEventCost || e.Cost() > MaxEventCost+maxCost {
				t.Errorf("after %d: %v, at a cost of %d", looked, err, e.Cost())
			}
			break
		}
		if looked++; !ok || looked > MaxEventCost {
			t.Fatalf("%v after %d", ok, looked)
		}
	}
	if looked < MaxEventCost/maxCost {
		t.Errorf("the budget is used up after %d", looked)
	}
}

func BenchmarkMatch(b *testing.B) {
	data := []byte(`{"order_id":"ord_789","customer_id":"cus_456","customer_email":"customer@example.com","total":99.99,"items":[` + strings.TrimSuffix(strings.Repeat(`{"product_id":"prod_123","product_name":"Widget","quantity":2,"price":49.99},`, 10), ",") + `]}`)
	f, err := Compile(`event == "order.created" && data.total > 50`)
	if err != nil {
		b.Fatal(err)
	}
	b.Run("decode", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			if _, err := NewEvent("order.created", data); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("match", func(b *testing.B) {
		e, _ := NewEvent("order.created", data)
		b.ReportAllocs()
		for b.Loop() {
			e.cost = 0
			if ok, err := f.Match(e); !ok || err != nil {
				b.Fatal(ok, err)
			}
		}
	})
}

// decode reads the same values as encoding/json.
func FuzzDecode(f *testing.F) {
	for _, s := range []string{`{}`, `{"a":[1,2.5,-0,1e21],"b":{"c":null},"d":"x\"\u0001\ud800","e":true}`, `[`, `{"a":1,}`, `{"a"}`, `"`, `tru`} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		got, err := decode(data)
		canonicalData, _, fault := canonical.Append(nil, data)
		if fault != nil || !bytes.Equal(canonicalData, data) {
			return // decode only gets canonical JSON in production, but must not panic on other input
		}
		if err != nil {
			t.Fatalf("%s: %v", data, err)
		}
		var want any
		if json.Unmarshal(data, &want) == nil && !reflect.DeepEqual(got, want) {
			t.Fatalf("%s: %v, want %v", data, got, want)
		}
	})
}
