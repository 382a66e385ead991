package filter

import (
	"strings"
	"testing"
)

var costly = map[string]string{
	strings.Repeat("type(", 9) + "1" + strings.Repeat(")", 9) + " == type": "calls of type()",
	"data in [" + strings.Repeat("data, ", 8) + "data]":                    "variables",
	`"c".matches(r"(?i)` + strings.Repeat(`[b-\x{1e942}]?`, 7) + `")`:      "too long to compile",
}

func TestCostlyExpressionsAreRefused(t *testing.T) {
	for expression, want := range costly {
		if _, err := Compile(expression); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", expression, err, want)
		}
	}
}

func TestStoredCostlyExpressionsStillMatch(t *testing.T) {
	for expression := range costly {
		f, err := Load(expression)
		if err != nil {
			t.Fatalf("%s: %v", expression, err)
		}
		e, _ := NewEvent("a", []byte(`{}`))
		if ok, err := f.Match(e); !ok {
			t.Errorf("%s: %v", expression, err)
		}
	}
}

// The check of types would report the unknown name.
func TestNestedListsAreRefusedBeforeTypesAreChecked(t *testing.T) {
	_, err := Compile(strings.Repeat("[", 240) + "1" + strings.Repeat("]", 240) + " == unknown")
	if err == nil || !strings.Contains(err.Error(), "not all constants") {
		t.Errorf("got %v", err)
	}
}

func TestJoinedListsAndRegularExpressionsFromDataAreCounted(t *testing.T) {
	numbers := "[" + strings.Repeat("1,", 999) + "1]"
	data := `{"list":` + numbers + `,"deep":[` + numbers + `],"small":"^a+$","wide":"(?i)[b-\\x{1e942}]"}`
	for expression, within := range map[string]bool{
		"size(data.deep + data.deep) > 0":                             true,
		"size(" + strings.Repeat("data.deep + ", 60) + "[1]) > 0":     false,
		"size(data.list.filter(a, true)) > 0":                         true,
		`data.list.all(a, "c".matches(r"(?i)[b-\x{1e942}]"))`:         true,
		`data.list.all(a, matches("c", r"(?i)[b-\x{1e942}]"))`:        true,
		`[1, 2, 3].all(a, "a".matches(data.small))`:                   true,
		`[1, 2, 3].all(a, "c".matches(data.wide))`:                    false,
		`"cc".matches(data.wide + data.wide) || data.small == "^a+$"`: false,
	} {
		f, err := Compile(expression)
		if err != nil {
			t.Fatalf("%s: %v", expression, err)
		}
		e, _ := NewEvent("a", []byte(data))
		if ok, err := f.Match(e); ok != within || !within && e.Cost() != maxCost {
			t.Errorf("%.60s: %v, %v at a cost of %d", expression, ok, err, e.Cost())
		}
	}
}

func TestOrdinaryFiltersMatchLargeEvents(t *testing.T) {
	const item = `{"sku":"WIDGET-1234","price":9.99,"tags":["a","b"],"note":"a line of text that describes the item"}`
	data := `{"email":"first.last@example.com","pattern":"^[A-Z]+-[0-9]+$","name":"` + strings.Repeat("a", 200) +
		`","few":[` + strings.Repeat(item+",", 99) + item + `],"items":[` + strings.Repeat(item+",", 799) + item + "]}"
	for _, expression := range []string{
		`data.name.matches("^.{1,255}$")`,
		`data.email.matches(r"(?i)^[a-z0-9._+-]+@example\.(com|org)$")`,
		`data.items.all(i, i.sku.matches("^[A-Z]+-[0-9]+$"))`,
		`data.few.all(i, i.sku.matches(data.pattern))`,
		`data.items.all(i, i.price > 1 && "b" in i.tags + ["c"])`,
		`size(data.items.filter(i, i.price > 1)) == 800`,
		`(data.few + data.items).all(i, type(i.sku) == string)`,
	} {
		f, err := Compile(expression)
		if err != nil {
			t.Errorf("%s: %v", expression, err)
			continue
		}
		e, _ := NewEvent("a", []byte(data))
		if ok, err := f.Match(e); !ok {
			t.Errorf("%s: %v", expression, err)
		}
	}
}
