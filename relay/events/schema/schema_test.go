package schema

import (
	"fmt"
	"strings"
	"testing"
)

func compile(t testing.TB, source string) *Schema {
	t.Helper()
	s, err := Compile([]byte(source))
	if err != nil {
		t.Fatalf("%.200s: %v", source, err)
	}
	return s
}

const invoice = `{"type":"object","required":["id","items"],"additionalProperties":false,"properties":{
	"id":{"type":"string","pattern":"^inv_[0-9]+$"},"email":{"type":"string","format":"email"},"total":{"type":"number","minimum":0},
	"status":{"enum":["open","paid"]},"note":{"anyOf":[{"type":"null"},{"type":"object","properties":{"text":{"type":"string"}}}]},
	"items":{"type":"array","minItems":1,"items":{"$ref":"#/$defs/item"}}},
	"$defs":{"item":{"type":"object","required":["price"],"properties":{"price":{"type":"number"},"sku":{"type":"string","maxLength":8}}}}}`

func TestCheck(t *testing.T) {
	s := compile(t, invoice)
	for _, c := range []struct{ data, path, reason string }{
		{`{"id":"inv_1","items":[{"price":9.99}]}`, "", ""},
		{`{"id":"inv_1","items":[{"price":1e400}],"note":null,"status":"paid","email":"a@b.example"}`, "", ""},
		{`{"id":"inv_1","items":[{"price":"9.99"}]}`, "items[0].price", "must be number, not string"},
		{`{"id":"inv_1","items":[{"price":1},{"sku":"x"}]}`, "items[1]", `must have the field "price"`},
		{`{"id":"inv_1","items":[]}`, "items", "must have at least 1 items, not 0"},
		{`{"id":"x","items":[{"price":1}]}`, "id", "must match the pattern ^inv_[0-9]+$"},
		{`{"id":"inv_1","items":[{"price":1}],"extra":1,"b":2}`, "", `must not have the fields "b", "extra"`},
		{`{"id":"inv_1","items":[{"price":1}],"email":"nobody"}`, "email", "must be a valid email"},
		{`{"id":"inv_1","items":[{"price":1}],"status":"late"}`, "status", `must be "open" or "paid"`},
		{`{"id":"inv_1","items":[{"price":1}],"note":{"text":5}}`, "note.text", "must be string, not number"},
		{`{"id":"inv_1","items":[{"price":1}],"note":5}`, "note", "matches none of the schema's alternatives (anyOf)"},
		{`{"id":5,"items":[{"price":"x"}]}`, "id", "must be string, not number (and 1 more errors)"},
		{`{"id":"inv_1","items":[{"price":1e9999999}]}`, "items[0].price", "has an exponent beyond 1000, which can't be checked against a schema; send the number as a string"},
		{`{}`, "", `must have the fields "id", "items"`},
	} {
		got := ValidationError{}
		if f := s.Check([]byte(c.data)); f != nil {
			got = *f
		}
		if got != (ValidationError{Path: c.path, Reason: c.reason}) {
			t.Errorf("%s: %+v", c.data, got)
		}
	}
}

func TestNumbersAreExact(t *testing.T) {
	for _, c := range []struct {
		schema, data string
		ok           bool
	}{
		{`{"properties":{"n":{"maximum":12345678901234567890}}}`, `{"n":12345678901234567891}`, false},
		{`{"properties":{"n":{"maximum":12345678901234567890}}}`, `{"n":12345678901234567890}`, true},
		{`{"properties":{"n":{"const":0.1}}}`, `{"n":0.1000000000000000000001}`, false},
		{`{"properties":{"n":{"multipleOf":0.01}}}`, `{"n":19.99}`, true},
		{`{"properties":{"n":{"type":"integer"}}}`, `{"n":12345678901234567890.5}`, false},
		{`{"properties":{"n":{"type":"integer"}}}`, `{"n":1e300}`, true},
	} {
		if got := compile(t, c.schema).Check([]byte(c.data)) == nil; got != c.ok {
			t.Errorf("%s of %s: %v", c.data, c.schema, got)
		}
	}
}

func TestInvalidSchemasAreRejected(t *testing.T) {
	nested := func(n int) string {
		var b strings.Builder
		for i := range n {
			fmt.Fprintf(&b, `"a%d":{"allOf":[{"$ref":"#/$defs/a%d"},{"$ref":"#/$defs/a%d"}]},`, i, i+1, i+1)
		}
		return fmt.Sprintf(`{"$ref":"#/$defs/a0","$defs":{%s"a%d":{"type":"object"}}}`, b.String(), n)
	}
	for _, c := range []struct{ schema, says string }{
		{`{"type":"objekt"}`, `type must be "array" or`},
		{`{"properties":{"a":{"minimum":"1"}}}`, "properties.a.minimum must be number, not string"},
		{`{"$ref":"https://example.com/schema.json"}`, "outside"},
		{`{"$ref":"file:///etc/passwd"}`, "outside"},
		{`{"$ref":"other.json"}`, "outside"},
		{`{"$schema":"https://example.com/meta"}`, "outside"},
		{`{"properties":{"a":{"$ref":"#/$defs/none"}}}`, "can't be used"},
		{`{"pattern":"(?=x"}`, "must be a regular expression: missing closing )"},
		{`{"pattern":"(?<=x)[z-a]"}`, "invalid character class range"},
		{`{"pattern":"a{2,1}"}`, "invalid repeat count"},
		{`{"patternProperties":{"(":true}}`, `patternProperties has the field "(", but its name must be a regular expression`},
		{`{"$ref":"#"}`, "refers to itself"},
		{`{"anyOf":[{"type":"null"},{"$ref":"#/$defs/a"}],"$defs":{"a":{"allOf":[{"$ref":"#"}]}}}`, "refers to itself"},
		{nested(30), "too many"},
		{`{"properties":{"a":{"minimum":1e99999}}}`, "exponent"},
		{`{"$dynamicRef":"#x","$dynamicAnchor":"x"}`, "use $ref"},
		{`{"enum":[` + strings.Repeat(`{},`, 2000) + `{}]}`, "objects"},
		{`{"description":"` + strings.Repeat("x", MaxBytes) + `"}`, "65536 bytes"},
	} {
		if _, err := Compile([]byte(c.schema)); err == nil || !strings.Contains(err.Error(), c.says) || strings.Contains(err.Error(), here) {
			t.Errorf("%.100s: %v, want %q", c.schema, err, c.says)
		}
	}
}

func TestDraftsAndRecursion(t *testing.T) {
	tree := compile(t, `{"type":"object","properties":{"children":{"type":"array","items":{"$ref":"#"}}}}`)
	deep := strings.Repeat(`{"children":[`, 30) + `{"children":5}` + strings.Repeat(`]}`, 30)
	if f := tree.Check([]byte(deep)); f == nil || !strings.HasPrefix(f.Path, "children[0].children[0]") {
		t.Errorf("%v", f)
	}
	tooDeep := strings.Repeat(`{"children":[`, 40) + strings.Repeat(`]}`, 40)
	if f := tree.Check([]byte(tooDeep)); f == nil || !strings.Contains(f.Reason, "64 levels") {
		t.Errorf("%v", f)
	}
	old := compile(t, `{"$schema":"http://json-schema.org/draft-07/schema#","definitions":{"p":{"type":"integer"}},"properties":{"a":{"items":[{"$ref":"#/definitions/p"}]}}}`)
	if f := old.Check([]byte(`{"a":["x"]}`)); f == nil || f.Path != "a[0]" {
		t.Errorf("%v", f)
	}
}

// The cost of a check is limited for any combination of schema and data.
func TestCostOfACheckIsLimited(t *testing.T) {
	// The schema refers to itself twice per level: harmless for flat data, 2^60 visits for deep data.
	double := compile(t, `{"properties":{"a":{"allOf":[{"$ref":"#"},{"$ref":"#"}]}}}`)
	if f := double.Check([]byte(`{"a":{"a":{"a":{"a":5}}}}`)); f != nil {
		t.Errorf("flat: %v", f)
	}
	deep := strings.Repeat(`{"a":`, 60) + "1" + strings.Repeat("}", 60)
	pattern := compile(t, `{"additionalProperties":{"pattern":"(x+x+x+x+){50}y"}}`)
	word := func(n int) string { return `{"a":"` + strings.Repeat("x", n) + `"}` }
	enum := compile(t, `{"properties":{"n":{"items":{"enum":[`+strings.Repeat("1.5,", 500)+`7]}}}}`)
	numbers := func(n int) string { return `{"n":[` + strings.Repeat("7,", n) + `7]}` }
	branches := compile(t, `{"items":{"anyOf":[`+strings.Repeat(`{"type":"object","required":["x"]},`, 60)+`{"type":"object"}]}}`)
	objects := func(n int) string { return `[` + strings.Repeat(`{"a":1},`, n) + `{}]` }
	for _, c := range []struct {
		s    *Schema
		data string
		ok   bool
	}{{double, deep, false}, {pattern, word(90_000), false}, {pattern, word(900) + " ", true}, {enum, numbers(3000), true}, {enum, numbers(300), true}, {branches, objects(40_000), false}, {branches, objects(400), true}} {
		f := c.s.Check([]byte(c.data))
		if refused := f != nil && strings.Contains(f.Reason, "too long"); refused == c.ok {
			t.Errorf("%.40s of %d bytes: %v", c.data, len(c.data), f)
		}
	}
}

func BenchmarkCheck(b *testing.B) {
	s := compile(b, invoice)
	data := []byte(`{"id":"inv_1","email":"a@b.example","total":99.99,"status":"paid","items":[{"price":49.99,"sku":"W1"},{"price":50,"sku":"W2"}]}`)
	b.ReportAllocs()
	for b.Loop() {
		if f := s.Check(data); f != nil {
			b.Fatal(f)
		}
	}
}

// Any schema is rejected or can check any data, without a panic.
func FuzzSchema(f *testing.F) {
	for _, s := range []string{invoice, `{"$schema":"http://json-schema.org/draft-04/schema#","exclusiveMinimum":true,"minimum":1}`, `{"not":{"const":{"a":[1,"x",null]}}}`,
		`{"$id":"http://a/","$anchor":"b","properties":{"x":{"$ref":"#b"}}}`, `{"unevaluatedProperties":false,"allOf":[{"properties":{"a":true}}],"uniqueItems":true,"contains":{"type":"integer"}}`,
		`{"propertyNames":{"pattern":"^a"},"patternProperties":{"^b":false},"dependentRequired":{"a":["b"]},"if":{"minLength":1},"then":{"format":"regex"}}`} {
		f.Add(s, `{"id":"inv_1","items":[{"price":9.99}],"a":1e5}`)
		f.Add(s, `[1,"(",{"":null}]`)
	}
	f.Fuzz(func(t *testing.T, source, data string) {
		s, err := Compile([]byte(source))
		if err != nil {
			if err.Error() == "" {
				t.Fatal("refused without a reason")
			}
			return
		}
		if f := s.Check([]byte(data)); f != nil && f.Reason == "" {
			t.Fatal("a fault without a reason")
		}
	})
}
