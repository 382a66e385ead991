package filter

import (
	"strings"
	"testing"
)

const (
	variant   = `{"sku":"shirt-1","options":[{"name":"Size","value":"M"},{"name":"Color","value":"Blue"}]}`
	quadratic = `data.variants.all(a, data.variants.all(b, a.sku == b.sku))`
)

// productOf returns an event of nearly size bytes.
func productOf(t *testing.T, size int) *Event {
	variants := strings.Repeat(variant+",", size/len(variant+",")-2) + variant
	e, err := NewEvent("product.updated", []byte(`{"variants":[`+variants+`]}`))
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func matchSource(t *testing.T, source string, e *Event) (bool, error) {
	f, err := Compile(source)
	if err != nil {
		t.Fatal(err)
	}
	return f.Match(e)
}

func TestFiltersReadEveryVariantOfALargeProduct(t *testing.T) {
	for _, size := range []int{200 << 10, 1 << 20} {
		e := productOf(t, size)
		for _, source := range []string{
			`!data.variants.exists(v, v.sku == "hat")`,
			`data.variants.all(v, v.options.exists(o, o.name == "Color" && o.value == "Blue"))`,
			`data.variants.filter(v, v.sku.matches("^[a-z]+-[0-9]+$")).size() > 100`,
		} {
			if ok, err := matchSource(t, source, e); !ok {
				t.Errorf("%s, %d bytes: %v", source, size, err)
			}
		}
	}
}

func TestCostLimitFollowsTheSizeOfTheEvent(t *testing.T) {
	for size, limit := range map[int]uint64{32 << 10: 50_000, 33 << 10: 100_000, 2 << 20: 1_600_000} {
		e := productOf(t, size)
		if _, err := matchSource(t, quadratic, e); err == nil || e.Cost() != limit {
			t.Errorf("%d bytes: %v at a cost of %d, want an error at %d", size, err, e.Cost(), limit)
		}
	}
}

func TestCostlyFiltersLeaveBudgetForOthersOnALargeEvent(t *testing.T) {
	e := productOf(t, 128<<10)
	for range 20 {
		if _, err := matchSource(t, quadratic, e); err == nil {
			t.Fatal("the costly filter was not stopped")
		}
	}

	if ok, err := matchSource(t, `has(data.variants)`, e); !ok {
		t.Error(err)
	}
}
