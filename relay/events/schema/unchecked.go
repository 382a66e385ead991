package schema

import (
	"maps"
	"slices"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// Unchecked is a pattern that is valid, but is left out of checks.
type Unchecked struct {
	Pattern string
	Reason  string // such as "it has a lookbehind"
}

// String says that the pattern is not checked, and why.
func (u Unchecked) String() string {
	return "the pattern " + shorten(u.Pattern) + " is not checked, because " + u.Reason +
		"; data that doesn't match it is accepted"
}

// leaveOutUnchecked removes the patterns that can't be matched from a schema, and returns them sorted. Without its
// pattern a subschema accepts more, and keywords such as not turn that into accepting less. So these keywords are
// loosened too, and data that the whole schema accepts stays valid.
func leaveOutUnchecked(root *jsonschema.Schema) (list []Unchecked) {
	reasons := map[string]string{}
	unchecked := func(re jsonschema.Regexp) bool {
		p, ok := re.(*countedPattern)
		if ok = ok && p.unchecked != ""; ok {
			reasons[p.source] = p.unchecked
		}
		return ok
	}
	var changed []*jsonschema.Schema
	parents := map[*jsonschema.Schema][]*jsonschema.Schema{root: nil}
	for found := []*jsonschema.Schema{root}; len(found) > 0; found = found[1:] {
		s := found[0]
		if unchecked(s.Pattern) {
			s.Pattern, changed = nil, append(changed, s)
		}
		for re := range s.PatternProperties {
			if unchecked(re) {
				delete(s.PatternProperties, re)
				s.AdditionalProperties, changed = nil, append(changed, s)
			}
		}
		for _, child := range slices.Concat(same(s), members(s), present(s.If, s.Then, s.Else)) {
			if _, seen := parents[child]; !seen {
				found = append(found, child)
			}
			parents[child] = append(parents[child], s)
		}
	}
	loose := map[*jsonschema.Schema]bool{}
	for ; len(changed) > 0; changed = changed[1:] {
		if s := changed[0]; !loose[s] {
			loose[s], changed = true, append(changed, parents[s]...)
		}
	}
	for s := range loose {
		loosen(s, loose)
	}
	for _, text := range slices.Sorted(maps.Keys(reasons)) {
		list = append(list, Unchecked{text, reasons[text]})
	}
	return list
}

// loosen removes the keywords of a schema that could refuse a value because a loose subschema accepts it.
func loosen(s *jsonschema.Schema, loose map[*jsonschema.Schema]bool) {
	s.UnevaluatedProperties, s.UnevaluatedItems = nil, nil
	if loose[s.Not] {
		s.Not = nil
	}
	if loose[s.If] {
		s.If, s.Then, s.Else = nil, nil, nil
	}
	if loose[s.Contains] {
		s.MaxContains = nil
	}
	if slices.ContainsFunc(s.OneOf, func(one *jsonschema.Schema) bool { return loose[one] }) {
		anyOf := &jsonschema.Schema{Location: s.Location, DraftVersion: s.DraftVersion, AnyOf: s.OneOf}
		s.AllOf, s.OneOf = append(s.AllOf, anyOf), nil
	}
}
