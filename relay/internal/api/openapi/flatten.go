package openapi

import (
	"path"
	"slices"
)

// flatSchema is a schema without references, allOf, anyOf and oneOf at its top level. It has at most one type.
type flatSchema struct {
	*Object
	nullable  bool
	component string // the name of the schema that it was a reference to, if any
}

// flatten returns a flat copy of a schema of doc. Rules about which fields go together are left out.
func flatten(doc, schema *Object) flatSchema {
	own := schema.Clone()
	own.Delete("$ref", "allOf", "anyOf", "oneOf", "not", "dependentRequired")

	flat := flatSchema{Object: new(Object)}
	alternatives := slices.Concat(schema.Objects("anyOf"), schema.Objects("oneOf"))
	switch {
	case schema.Has("$ref"):
		flat = flatten(doc, doc.Resolve(schema))
		flat.component = path.Base(schema.Text("$ref"))

	case schema.Has("allOf"):
		parts := schema.Objects("allOf")
		flat = flatten(doc, parts[0])
		for _, part := range parts[1:] {
			flat.extend(flatten(doc, part).Object)
		}

	case len(alternatives) > 0 && !schema.Has("type"):
		flat = flatten(doc, alternatives[0])
		for _, alternative := range alternatives[1:] {
			flat.allow(doc, flatten(doc, alternative))
		}
	}

	flat.extend(own)
	flat.settleType()
	return flat
}

// extend adds the keywords and fields of a schema that applies as well.
func (f *flatSchema) extend(part *Object) {
	fields := len(f.At("properties").Keys())
	required := union(f.List("required"), part.List("required"))

	f.Merge(part)
	if len(required) > 0 {
		f.Set("required", required)
	}
	if len(f.At("properties").Keys()) > fields {
		f.component = ""
	}
}

// allow adds an alternative. Two objects become one with the fields of both. Of other types, only the first remains.
func (f *flatSchema) allow(doc *Object, other flatSchema) {
	if other.Text("type") == "null" {
		f.nullable = true
	}
	if !f.Has("properties") || !other.Has("properties") {
		return
	}

	properties := f.At("properties")
	for name, property := range other.At("properties").Children() {
		if !properties.Has(name) {
			properties.Set(name, property)
			continue
		}

		if first := flatten(doc, properties.At(name)); first.Has("enum") {
			values := union(first.List("enum"), flatten(doc, property).List("enum"))
			properties.Set(name, first.Set("enum", values))
		}
	}

	f.keepRequired(other.requires)
	f.component = ""
}

func (f *flatSchema) requires(field string) bool {
	return slices.Contains(f.List("required"), any(field))
}

func (f *flatSchema) keepRequired(keep func(field string) bool) {
	required := slices.DeleteFunc(slices.Clone(f.List("required")), func(field any) bool { return !keep(field.(string)) })

	f.Delete("required")
	if len(required) > 0 {
		f.Set("required", required)
	}
}

// settleType moves null out of the type and the enum, and gives enums and constants a type.
func (f *flatSchema) settleType() {
	if types := f.List("type"); types != nil {
		f.Set("type", types[0])
		f.nullable = slices.Contains(types, "null")
	}
	if f.Has("const") {
		f.Set("enum", []any{f.Get("const")})
		f.Delete("const")
	}
	if !f.Has("enum") {
		return
	}

	var values []any
	for _, value := range f.List("enum") {
		if value == nil {
			f.nullable = true
		} else {
			values = append(values, value)
		}
	}
	f.Set("enum", values)

	switch last := values[len(values)-1].(type) {
	case string:
		f.Set("type", "string")
	case int:
		f.Set("type", "integer")
	case bool:
		f.Set("type", "boolean")
	case []any: // a choice of lists: the last one has all elements
		f.Set("type", "array")
		f.Set("items", new(Object).Set("enum", last))
		f.Delete("enum")
	}
}

func union(a, b []any) []any {
	all := slices.Clone(a)
	for _, value := range b {
		if !slices.Contains(all, value) {
			all = append(all, value)
		}
	}
	return all
}
