package schema

import (
	"maps"
	"math/big"
	"slices"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// maxApplied is how many subschemas may apply to one value. A schema above it is rejected, because hardly any data
// could be checked within the limit of cost.
const maxApplied = 20_000

// subschema has what the cost of a check needs to know about a part of a schema.
type subschema struct {
	always  []*jsonschema.Schema // the result of same
	applied float64              // how many subschemas apply to a value with this one; 0 while that is counted
	lookUps float64              // of field names, for each object
	// numberBits is the size of the numbers that a number is compared with, or 0 if its value doesn't matter.
	numberBits                  int
	enum, unique, format, regex bool // the keywords that read a whole value
}

// subschemas has all parts of a schema.
type subschemas map[*jsonschema.Schema]*subschema

// collect returns the parts of a schema, and replaces their comparisons.
func collect(root *jsonschema.Schema) (subschemas, *ValidationError) {
	all := subschemas{}
	for found := []*jsonschema.Schema{root}; len(found) > 0; found = found[1:] {
		if fault := all.visit(found[0], &found); fault != nil {
			return nil, fault
		}
	}
	return all, nil
}

// visit adds a subschema with those that apply to the same value. It appends those of elements and fields to found.
func (all subschemas) visit(s *jsonschema.Schema, found *[]*jsonschema.Schema) *ValidationError {
	if known := all[s]; known != nil {
		if known.applied == 0 {
			return &ValidationError{Reason: "refers to itself ($ref) without going deeper into the data"}
		}
		return nil
	}
	if s.DynamicRef != nil || s.RecursiveRef != nil {
		return &ValidationError{Reason: "uses $dynamicRef or $recursiveRef, which are not supported; use $ref"}
	}
	all[s] = describe(s)
	replaceComparisons(s)
	applied := 1.0
	for _, other := range append(present(s.If, s.Then, s.Else), all[s].always...) {
		if fault := all.visit(other, found); fault != nil {
			return fault
		}
		applied += all[other].applied
	}
	all[s].applied, *found = applied, append(*found, members(s)...)
	return nil
}

func describe(s *jsonschema.Schema) *subschema {
	d := &subschema{
		always: same(s), enum: s.Enum != nil || s.Const != nil, unique: s.UniqueItems,
		format: s.Format != nil, regex: s.Format != nil && s.Format.Name == "regex",
	}
	count := func(names ...string) {
		for _, name := range names {
			d.lookUps += 1 + float64(len(name))/256
		}
	}
	count(s.Required...)
	for name, required := range s.DependentRequired {
		count(name)
		count(required...)
	}
	for name, dependency := range s.Dependencies {
		required, _ := dependency.([]string)
		count(name)
		count(required...)
	}
	for name := range s.DependentSchemas {
		count(name)
	}
	for _, n := range []*big.Rat{s.Minimum, s.Maximum, s.ExclusiveMinimum, s.ExclusiveMaximum, s.MultipleOf} {
		if n != nil {
			d.numberBits += n.Num().BitLen() + n.Denom().BitLen()
		}
	}
	if s.Types != nil && slices.Contains(s.Types.ToStrings(), "integer") {
		d.numberBits++
	}
	return d
}

func asSchema(v any) *jsonschema.Schema {
	s, _ := v.(*jsonschema.Schema)
	return s
}

// same returns the subschemas that apply to the value itself, except if, then and else.
func same(s *jsonschema.Schema) []*jsonschema.Schema {
	list := present(s.Ref, s.Not)
	list = append(append(append(list, s.AllOf...), s.AnyOf...), s.OneOf...)
	list = slices.AppendSeq(list, maps.Values(s.DependentSchemas))
	for _, other := range s.Dependencies {
		list = append(list, present(asSchema(other))...)
	}
	return list
}

// members returns the subschemas that apply to elements, fields and their names.
func members(s *jsonschema.Schema) []*jsonschema.Schema {
	list := present(asSchema(s.AdditionalProperties), s.UnevaluatedProperties, s.PropertyNames, asSchema(s.Items), asSchema(s.AdditionalItems), s.Items2020, s.Contains, s.UnevaluatedItems)
	items, _ := s.Items.([]*jsonschema.Schema)
	list = append(append(list, items...), s.PrefixItems...)
	list = slices.AppendSeq(list, maps.Values(s.Properties))
	list = slices.AppendSeq(list, maps.Values(s.PatternProperties))
	return list
}

func present(list ...*jsonschema.Schema) (out []*jsonschema.Schema) {
	for _, s := range list {
		if s != nil {
			out = append(out, s)
		}
	}
	return out
}
