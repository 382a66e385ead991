package reference

import (
	"encoding/json"
	"slices"
	"strings"
)

// maxSummary is how many references fit in a row of a list.
const maxSummary = 3

// Shown is a reference as lists show it.
type Shown struct {
	Field string `json:"field"`
	Value string `json:"value"`
}

// Summary returns the few references by which a person recognizes an event in a list. It takes the first value of each
// field in canonical data, and leaves out repeated values and those that are too long for a search.
func Summary(fields []string, data []byte) []Shown {
	if len(data) == 0 {
		return nil
	}

	var values [maxWalked][]byte
	Each(fields, data, func(field int, value []byte) {
		if values[field] == nil && len(value) <= maxValueBytes {
			values[field] = value
		}
	})

	var familiar, others []Shown
	for i, value := range values {
		switch {
		case value == nil:
		case isFamiliar(fields[i]):
			familiar = append(familiar, Shown{fields[i], unescape(value)})
		default:
			others = append(others, Shown{fields[i], unescape(value)})
		}
	}

	var summary []Shown
	for _, next := range append(familiar, others...) {
		if len(summary) < maxSummary && !slices.ContainsFunc(summary, next.repeats) {
			summary = append(summary, next)
		}
	}
	return summary
}

// isFamiliar reports whether a field is likely to have the number that people use, and not an internal id. Shopify
// calls an order's number name, and WooCommerce number.
func isFamiliar(field string) bool {
	return field == "name" || strings.HasSuffix(field, "number") || strings.HasSuffix(field, "order_id")
}

func (s Shown) repeats(other Shown) bool {
	return strings.TrimPrefix(s.Value, "#") == strings.TrimPrefix(other.Value, "#")
}

func unescape(value []byte) (text string) {
	_ = json.Unmarshal([]byte(`"`+string(value)+`"`), &text) // canonical data has only valid escapes
	return text
}
