package filter

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay/events/canonical"
)

const membersOrder = `{"total":5,"a b":1,"key":"total","items":[{"data":{"total":7},"sku":"long enough to skip"}]}`

var memberUses = map[string][]string{ // the members that an expression decodes
	`event == "x"`:                                           nil,
	`data.total == 5 && !has(data.none)`:                     {"total"},
	`.data.total == 5`:                                       {"total"},
	`data["a b"] == 1`:                                       {"a b"},
	`data.items.exists(i, i.data.total == 7)`:                {"items"},
	`data.items.all(data, .data.total == 5)`:                 {"items", "total"},
	`data[data.key] == 5`:                                    {"a b", "items", "key", "total"},
	`size(data) == 4`:                                        {"a b", "items", "key", "total"},
	`"key" in data`:                                          {"a b", "items", "key", "total"},
	`data.exists(k, k == "key")`:                             {"a b", "items", "key", "total"},
	`(data.total > 1 ? data : data.items[0]).key == "total"`: {"a b", "items", "key", "total"},
	`[data].all(d, d.key == "total" && d.total > 1)`:         {"a b", "items", "key", "total"},
}

func TestFiltersDecodeOnlyTheMembersThatTheyName(t *testing.T) {
	for expression, want := range memberUses {
		f, err := Compile(expression)
		if err != nil {
			t.Fatalf("%s: %v", expression, err)
		}

		e, _ := NewEvent("x", []byte(membersOrder))
		passes, err := f.Match(e)
		if got := slices.Sorted(maps.Keys(e.data.decoded)); !passes || !slices.Equal(got, want) {
			t.Errorf("%s returns %t, %v and decodes %q, want %q", expression, passes, err, got, want)
		}
	}
}

func FuzzFiltersGetTheResultsOfTheWholeEvent(f *testing.F) {
	for expression := range memberUses {
		f.Add(expression, []byte(membersOrder))
	}
	f.Fuzz(func(t *testing.T, expression string, text []byte) {
		filter, compileErr := Compile(expression)
		data, _, err := canonical.Append(nil, text)
		if compileErr != nil || err != nil || data[0] != '{' {
			t.Skip("no filter, or no event")
		}

		all, _ := decode(data)
		whole := &Event{eventType: "x", size: len(data)}
		whole.data = members{encoded: map[string][]byte{}, decoded: all.(map[string]any)}
		lazy, _ := NewOutlinedEvent("x", canonical.Outline(data))

		// The order of a loop over an object is random, and so is the error that it meets first.
		result := func(e *Event) string {
			passes, err := filter.Match(e)
			return fmt.Sprint(passes, err == nil)
		}
		if got, want := result(lazy), result(whole); got != want {
			t.Errorf("%s with %s: got %s, want %s", expression, data, got, want)
		}
	})
}
