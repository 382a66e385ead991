package schema

import (
	"fmt"
	"strings"
	"testing"
)

// list joins n texts with commas.
func list(n int, text func(i int) string) string {
	texts := make([]string, n)
	for i := range texts {
		texts[i] = text(i)
	}
	return strings.Join(texts, ",")
}

func repeated(n int, text string) string { return list(n, func(int) string { return text }) }

// doubled returns a schema that applies another to each item of an array 2^n times.
func doubled(n int, each string) string {
	levels := list(n, func(i int) string {
		return fmt.Sprintf(`"%d":{"allOf":[{"$ref":"#/$defs/%d"},{"$ref":"#/$defs/%[2]d"}]}`, i, i+1)
	})
	return fmt.Sprintf(`{"items":{"$ref":"#/$defs/0"},"$defs":{%s,"%d":%s}}`, levels, n, each)
}

// signs returns n different arrays of 1 and -1.
func signs(n int) string {
	return "[" + list(n, func(i int) string {
		return "[" + list(12, func(bit int) string { return fmt.Sprint(1 - 2*(i>>bit&1)) }) + "]"
	}) + "]"
}

func tooLong(fault *ValidationError) bool {
	return fault != nil && strings.Contains(fault.Reason, "takes too long")
}

func TestChecksThatCostMoreThanTheirDataSuggestsAreRefused(t *testing.T) {
	names := list(3000, func(i int) string { return fmt.Sprintf(`"%d"`, i) })
	for name, c := range map[string][2]string{
		"nested references": {doubled(4, `{"type":"string"}`), "[" + repeated(15_000, "1") + "]"},
		"a long string":     {doubled(12, `{"minLength":1}`), `["` + strings.Repeat("a", 30_000) + `"]`},
		"a long number":     {doubled(7, `{"multipleOf":0.7}`), "[0." + strings.Repeat("7", 8000) + "]"},
		"a long limit":      {`{"items":{"multipleOf":0.` + strings.Repeat("7", 8000) + `}}`, "[" + repeated(500, "1") + "]"},
		"a whole value":     {doubled(8, `{"const":1}`), "[[" + repeated(15_000, "1") + "]]"},
		"dependent fields":  {`{"items":{"dependentRequired":{"a":[` + names + `]}}}`, "[" + repeated(3000, `{"a":1}`) + "]"},
		"the format regex":  {`{"items":{"format":"regex"}}`, "[" + repeated(100, `"(?i)[b-\\x{1e942}]"`) + "]"},
	} {
		if fault := compile(t, c[0]).Check([]byte(c[1])); !tooLong(fault) {
			t.Errorf("%s: %v", name, fault)
		}
	}
}

func TestLargeUsualChecksCostNoMoreThanTheirSizeAllows(t *testing.T) {
	names := list(3000, func(i int) string { return fmt.Sprintf(`"%d"`, i) })
	cases := list(50, func(i int) string {
		return fmt.Sprintf(`{"if":{"properties":{"kind":{"const":%d}}},"then":{"properties":{"all":{"items":{"minimum":0}}}}}`, i)
	})
	for name, c := range map[string][2]string{
		"an invoice":   {invoice, `{"id":"inv_1","items":[` + repeated(3000, `{"price":9.99,"sku":"W1"}`) + "]}"},
		"a large enum": {`{"items":{"enum":[` + names + `]}}`, "[" + names + "]"},
		"unique items": {`{"uniqueItems":true}`, signs(3000)},
		"many cases":   {`{"allOf":[` + cases + `]}`, `{"kind":7,"all":[` + repeated(5000, "1000") + "]}"},
	} {
		var b Budget
		if fault := compile(t, c[0]).CheckWithin([]byte(c[1]), &b); fault != nil || b.extra > 0 {
			t.Errorf("%s: %v at an extra cost of %.0f", name, fault, b.extra)
		}
	}
}

// oneOfObjects returns a schema in the style of OpenAPI: each item is one of 20 objects that share some fields.
func oneOfObjects() string {
	refs := list(20, func(i int) string { return fmt.Sprintf(`{"$ref":"#/$defs/%d"}`, i) })
	objects := list(20, func(i int) string {
		return fmt.Sprintf(`"%d":{"allOf":[{"$ref":"#/$defs/base"},{"type":"object","required":["type"],
			"properties":{"type":{"const":"t%[1]d"},"n":{"type":"integer","minimum":0}}}]}`, i)
	})
	return `{"items":{"oneOf":[` + refs + `]},"$defs":{` + objects + `,"base":{"type":"object","properties":{
		"id":{"format":"uuid"},"email":{"format":"email"},"at":{"format":"date-time"},"name":{"pattern":"^.{1,255}$"}}}}}`
}

// A check without an extra cost passes in a batch of any size.
func TestOrdinaryEventsHaveNoExtraCost(t *testing.T) {
	const uuid = `"123e4567-e89b-12d3-a456-426614174000"`
	items := func(pattern string) string { return fmt.Sprintf(`{"items":{"pattern":%q}}`, pattern) }
	long := `"` + strings.Repeat("a", 200) + `"`
	for name, c := range map[string][2]string{
		"a length":      {items(`^.{1,255}$`), long},
		"no anchor":     {items(`[a-z]{1,255}`), long},
		"a uuid":        {items(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`), uuid},
		"an address":    {items(`^[\w.+-]{1,64}@([a-z0-9-]{1,63}\.){1,4}[a-z]{2,63}$`), `"first.last@mail.example.com"`},
		"a date":        {items(`^\d{4}-\d{2}-\d{2}$`), `"2025-01-16"`},
		"base64":        {items(`^([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$`), long},
		"field names":   {`{"items":{"patternProperties":{"^[a-z_]{1,255}$":{"type":"string"}}}}`, `{"first_name":"a"}`},
		"oneOf":         {oneOfObjects(), `{"type":"t19","id":` + uuid + `,"email":"a@b.example","at":"2025-01-16T10:30:00Z","name":"Blue shirt","n":1}`},
		"oneOf, little": {oneOfObjects(), `{"type":"t19","n":1}`},
	} {
		s := compile(t, c[0])
		for _, n := range []int{3, 96 << 10 / (len(c[1]) + 1)} {
			var b Budget
			data := []byte("[" + repeated(n, c[1]) + "]")
			if fault := s.CheckWithin(data, &b); fault != nil || b.extra > 0 {
				t.Errorf("%s, %d times: %v at an extra cost of %.0f", name, n, fault, b.extra)
			}
		}
	}
}

func TestCostlyChecksUseUpTheirBudget(t *testing.T) {
	s, b, passed := compile(t, doubled(12, "true")), &Budget{}, 0
	for passed < 1000 && s.CheckWithin([]byte("[1,1,1]"), b) == nil {
		passed++
	}
	if passed < extraPerBudget/extraPerCheck || passed > 50 {
		t.Errorf("%d checks passed", passed)
	}
	if fault := s.CheckWithin([]byte("[]"), b); fault != nil {
		t.Errorf("a cheap check afterwards: %v", fault)
	}
}

func TestSchemasThatAreCostlyToCompileAreRefused(t *testing.T) {
	outward := list(60, func(i int) string { return `{"$ref":"#/x` + strings.Repeat("/not", 60-i) + `"}` })
	for name, source := range map[string]string{
		"deep":        strings.Repeat(`{"items":`, 400) + "{}" + strings.Repeat("}", 400),
		"booleans":    `{"allOf":[` + repeated(12_000, "true") + "]}",
		"a long name": `{"properties":{"` + strings.Repeat("a", 30_000) + `":{"allOf":[` + repeated(1900, "{}") + "]}}}",
		"a long id":   `{"$id":"urn:` + strings.Repeat("a", 30_000) + `","allOf":[` + repeated(1900, "{}") + "]}",
		"references":  `{"x":` + strings.Repeat(`{"not":`, 60) + "{}" + strings.Repeat("}", 60) + `,"allOf":[` + outward + "]}",
		"patterns":    `{"allOf":[` + list(50, func(i int) string { return fmt.Sprintf(`{"pattern":"(?i)%d[b-\\x{1e942}]"}`, i) }) + "]}",
		"unique":      `{"required":` + signs(1900) + "}",
	} {
		if _, err := Compile([]byte(source)); err == nil || !strings.Contains(err.Error(), "too long to compile") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAStoredSchemaIsLoadedWhateverItCostsToCompile(t *testing.T) {
	if _, err := Load([]byte(strings.Repeat(`{"items":`, 320) + "{}" + strings.Repeat("}", 320))); err != nil {
		t.Error(err)
	}
}

func TestValuesAreComparedAsJSONSchemaSays(t *testing.T) {
	groups := [][]string{ // of equal values
		{"0", "-0", "0.00", "0e5"}, {"100", "1e2", "1.00E+2", "1000e-1"}, {"-100"}, {"1"}, {"0.01", "1e-2"},
		{`"1"`}, {`""`}, {"null"}, {"true"}, {"false"}, {"[]"}, {"{}"}, {"[[1],1]"}, {"[[1,1]]"}, {`["a","b"]`}, {`["ab"]`},
		{`{"a":1,"b":[2]}`, `{"b":[2.0],"a":1}`}, {`{"a":[2],"b":1}`},
	}
	unique := compile(t, `{"uniqueItems":true}`)
	for i, group := range groups {
		constant, enum := compile(t, `{"const":`+group[0]+"}"), compile(t, `{"enum":[7,`+group[0]+"]}")
		for j, others := range groups {
			for _, other := range others {
				got := [3]bool{
					constant.Check([]byte(other)) == nil, enum.Check([]byte(other)) == nil,
					unique.Check([]byte("["+group[0]+","+other+"]")) != nil,
				}
				if got != [3]bool{i == j, i == j, i == j} {
					t.Errorf("%s and %s are equal by const, enum and uniqueItems: %v", group[0], other, got)
				}
			}
		}
	}
}

func TestAValueOfAnEnumMustHaveTheFormatToo(t *testing.T) {
	fault := compile(t, `{"enum":["a"],"format":"email"}`).Check([]byte(`"a"`))
	if fault == nil || fault.Reason != "must be a valid email" {
		t.Errorf("got %v", fault)
	}
}
