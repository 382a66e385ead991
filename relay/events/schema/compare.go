package schema

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
)

// The library compares a value with each value of an enum, and parses both numbers each time. For uniqueItems it uses a
// hash that ignores signs, so [1,-1,…] and [-1,1,…] are compared pair by pair. This file replaces both with look-ups.

// replaceComparisons makes enum, const and uniqueItems of a subschema take time linear in the value.
func replaceComparisons(s *jsonschema.Schema) {
	if s.Enum != nil {
		s.Format, s.Enum = onlyValues(s.Enum.Values, s.Format), nil
	}
	if s.Const != nil {
		s.Format, s.Const = onlyValues([]any{*s.Const}, s.Format), nil
	}
	if s.UniqueItems {
		s.Extensions, s.UniqueItems = append(s.Extensions, uniqueItems{}), false
	}
}

// notAllowed is the error for a value that is none of these.
type notAllowed []any

func (n notAllowed) Error() string { return "must be " + choice(n) }

// onlyValues returns a format that allows some values, if they also have the format next, which may be nil. The library
// checks a format right after enum, and ends the same way if it fails.
func onlyValues(values []any, next *jsonschema.Format) *jsonschema.Format {
	allowed, f, refusal := map[string]bool{}, &jsonschema.Format{}, error(notAllowed(values))
	for _, v := range values {
		allowed[string(appendKey(nil, v))] = true
	}
	if next != nil {
		f.Name = next.Name
	}
	f.Validate = func(v any) error {
		switch {
		case !allowed[string(appendKey(nil, v))]:
			return refusal
		case next != nil:
			return next.Validate(v)
		}
		return nil
	}
	return f
}

// uniqueItems implements jsonschema.SchemaExt.
type uniqueItems struct{}

// Validate reports the first item of an array that equals an earlier one.
func (uniqueItems) Validate(ctx *jsonschema.ValidatorContext, v any) {
	items, _ := v.([]any)
	seen := make(map[string]int, len(items))
	for i, item := range items {
		key := string(appendKey(nil, item))
		if first, ok := seen[key]; ok {
			ctx.AddError(&kind.UniqueItems{Duplicates: [2]int{first, i}})
			return
		}
		seen[key] = i
	}
}

// appendKey appends a text that two values share exactly if JSON Schema calls them equal.
func appendKey(b []byte, v any) []byte {
	switch v := v.(type) {
	case string:
		return append(append(strconv.AppendInt(append(b, '"'), int64(len(v)), 10), ':'), v...)
	case bool:
		return strconv.AppendBool(b, v)
	case json.Number:
		digits, exponent := splitNumber(v)
		return append(strconv.AppendInt(append(append(b, digits...), 'e'), int64(exponent), 10), ',')
	case []any:
		b = append(b, '[')
		for _, item := range v {
			b = appendKey(b, item)
		}
		return append(b, ']')
	case map[string]any:
		b = append(b, '{')
		for _, name := range slices.Sorted(maps.Keys(v)) {
			b = appendKey(appendKey(b, name), v[name])
		}
		return append(b, '}')
	}
	return append(b, "null"...)
}

// splitNumber returns a number as an integer without zeros at either end, and a power of ten.
func splitNumber(n json.Number) (digits string, exponent int) {
	text, negative := strings.CutPrefix(string(n), "-")
	if i := strings.IndexAny(text, "eE"); i >= 0 {
		exponent, _ = strconv.Atoi(text[i+1:]) // decode has checked its size
		text = text[:i]
	}
	whole, fraction, _ := strings.Cut(text, ".")
	text = strings.TrimLeft(whole+fraction, "0")
	digits = strings.TrimRight(text, "0")
	if exponent += len(text) - len(digits) - len(fraction); digits == "" {
		return "0", 0
	}
	if negative {
		digits = "-" + digits
	}
	return digits, exponent
}
