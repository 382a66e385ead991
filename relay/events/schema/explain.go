package schema

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
	"golang.org/x/text/language"
	"golang.org/x/text/message"

	"github.com/omnisales/edgerelay/relay/events/canonical"
)

var english = message.NewPrinter(language.English)

// explain selects the most helpful one of all errors: the first in the order of the data's paths. Of alternatives, it
// takes the error that is deepest in the data.
func explain(err error, v any) *ValidationError {
	var e *jsonschema.ValidationError
	if !errors.As(err, &e) {
		return &ValidationError{Reason: "does not satisfy the type's schema"}
	}
	l := leavesOf(e)
	reason := reasonOf(l.first)
	if others := l.count - 1; others > 0 {
		reason = fmt.Sprintf("%s (and %d more errors)", reason, others)
	}
	return &ValidationError{Path: pathTo(l.first.InstanceLocation, v), Reason: reason}
}

// leaves summarizes errors that have no cause of their own.
type leaves struct {
	first, deepest *jsonschema.ValidationError // in the data
	count          int
}

// leavesOf returns the leaves of an error. Of several alternatives, only the one that matched deepest into the data
// counts, because that is probably the one the sender meant.
func leavesOf(e *jsonschema.ValidationError) leaves {
	// The causes of PropertyNames describe the name as if it were a value.
	if _, name := e.ErrorKind.(*kind.PropertyNames); name || len(e.Causes) == 0 {
		return leaves{e, e, 1}
	}
	all := leavesOf(e.Causes[0])
	for _, cause := range e.Causes[1:] {
		l := leavesOf(cause)
		// The library iterates over maps, so the order of the causes is random.
		if c := slices.Compare(l.first.InstanceLocation, all.first.InstanceLocation); c < 0 || c == 0 && l.first.SchemaURL < all.first.SchemaURL {
			all.first = l.first
		}
		if all.count += l.count; len(l.deepest.InstanceLocation) > len(all.deepest.InstanceLocation) {
			all.deepest = l.deepest
		}
	}
	switch e.ErrorKind.(type) {
	case *kind.AnyOf, *kind.OneOf, *kind.Contains, *kind.MinContains:
		if len(all.deepest.InstanceLocation) <= len(e.InstanceLocation) {
			return leaves{e, e, 1}
		}
		return leaves{all.deepest, all.deepest, 1}
	}
	return all
}

func reasonOf(e *jsonschema.ValidationError) string {
	switch k := e.ErrorKind.(type) {
	case *kind.Type:
		return "must be " + strings.Join(k.Want, " or ") + ", not " + k.Got
	case *kind.Required:
		return "must have " + fields(k.Missing)
	case *kind.AdditionalProperties:
		slices.Sort(k.Properties)
		return "must not have " + fields(k.Properties)
	case *kind.FalseSchema:
		return "must be left out"
	case *kind.Not:
		return "must not match what the schema excludes (not)"
	case *kind.AnyOf:
		if len(e.Causes) > 0 && strings.HasSuffix(e.SchemaURL, "/properties/type") { // in the schema of schemas
			if types, ok := leavesOf(e.Causes[0]).first.ErrorKind.(*kind.Enum); ok {
				return "must be " + choice(types.Want) + ", or a list of these"
			}
		}
		return "matches none of the schema's alternatives (anyOf)"
	case *kind.OneOf:
		if len(k.Subschemas) > 1 {
			return "matches more than one of the schema's alternatives (oneOf)"
		}
		return "matches none of the schema's alternatives (oneOf)"
	case *kind.PropertyNames:
		why := "is not allowed"
		if len(e.Causes) > 0 {
			why = reasonOf(leavesOf(e.Causes[0]).first)
		}
		return "has the field " + names([]string{k.Property}) + ", but its name " + why
	case *kind.Pattern:
		return "must match the pattern " + shorten(k.Want)
	case *kind.Format:
		if refusal, ok := k.Err.(notAllowed); ok {
			return refusal.Error()
		}
		if k.Want == "regex" {
			return "must be a regular expression: " + shorten(k.Err.Error())
		}
		return "must be a valid " + shorten(k.Want)
	}
	if limit := limitOf(e.ErrorKind); limit != "" {
		return limit
	}
	return "violates the schema: " + shorten(e.ErrorKind.LocalizedString(english))
}

// limitOf words the constraints on a value's size and choice. Unlike the library, it doesn't quote the value, because
// the reason appears in warnings and logs.
func limitOf(k jsonschema.ErrorKind) string {
	switch k := k.(type) {
	case *kind.Enum:
		return "must be " + choice(k.Want)
	case *kind.Minimum:
		least, _ := k.Want.Float64()
		return fmt.Sprintf("must be at least %v", least)
	case *kind.Maximum:
		most, _ := k.Want.Float64()
		return fmt.Sprintf("must be at most %v", most)
	case *kind.ExclusiveMinimum:
		limit, _ := k.Want.Float64()
		return fmt.Sprintf("must be greater than %v", limit)
	case *kind.ExclusiveMaximum:
		limit, _ := k.Want.Float64()
		return fmt.Sprintf("must be less than %v", limit)
	case *kind.MultipleOf:
		factor, _ := k.Want.Float64()
		return fmt.Sprintf("must be a multiple of %v", factor)
	case *kind.MinItems:
		return fmt.Sprintf("must have at least %d items, not %d", k.Want, k.Got)
	case *kind.MaxItems:
		return fmt.Sprintf("must have at most %d items, not %d", k.Want, k.Got)
	case *kind.MinLength:
		return fmt.Sprintf("must have at least %d characters, not %d", k.Want, k.Got)
	case *kind.MaxLength:
		return fmt.Sprintf("must have at most %d characters, not %d", k.Want, k.Got)
	}
	return ""
}

// choice lists allowed values as JSON.
func choice(values []any) string {
	values = values[:min(len(values), 40)] // shorten would cut the others
	words := make([]string, len(values))
	for i, v := range values {
		text, err := json.Marshal(v)
		if err != nil {
			return "one of the values that the schema allows"
		}
		words[i] = string(text)
	}
	return shorten(strings.Join(words, " or "))
}

func fields(list []string) string {
	if len(list) == 1 {
		return "the field " + names(list)
	}
	return "the fields " + names(list)
}

func names(list []string) string {
	more := ""
	if len(list) > 5 {
		list, more = list[:5], ", …"
	}
	quoted := make([]string, len(list))
	for i, name := range list {
		quoted[i] = strconv.Quote(shorten(name))
	}
	return strings.Join(quoted, ", ") + more
}

// shorten limits the length of quoted text in an error message.
func shorten(s string) string {
	if len(s) <= 160 {
		return s
	}
	cut := 160
	for cut > 0 && !utf8.RuneStart(s[cut]) {
		cut--
	}
	return s[:cut] + "…"
}

// explainSchema is like explain, for a document that is not a valid schema.
func explainSchema(err error, doc any) error {
	var invalid *jsonschema.SchemaValidationError
	var load *jsonschema.LoadURLError
	switch {
	case errors.As(err, &load) || errors.Is(err, errElsewhere):
		return &ValidationError{Reason: "refers to something outside the schema; " + errElsewhere.Error()}
	case errors.As(err, &invalid):
		fault := explain(invalid.Err, doc)
		fault.Reason = strings.Replace(fault.Reason, "violates the schema: ", "", 1)
		return fault
	}
	return &ValidationError{Reason: "can't be used: " + shorten(strings.ReplaceAll(err.Error(), here, ""))}
}

// pathTo writes a location as items[0].price. It needs the value, because a number in the location can be an array
// index or a field name.
func pathTo(location []string, v any) string {
	path := ""
	for _, token := range location {
		switch at := v.(type) {
		case []any:
			path += "[" + token + "]"
			v = nil
			if i, err := strconv.Atoi(token); err == nil && i >= 0 && i < len(at) {
				v = at[i]
			}
		case map[string]any:
			path = canonical.JoinPath(path, shorten(token))
			v = at[token]
		}
	}
	return shorten(path)
}
