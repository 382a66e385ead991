package main

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay/internal/api/openapi"
)

// keep adds a type that has a name.
func (r *reader) keep(s *shape) *shape {
	if r.named[s.name] != nil {
		r.errs = append(r.errs, fmt.Errorf("two types have the name %s", s.name))
	}

	r.named[s.name] = s
	r.shapes = append(r.shapes, s)
	return s
}

// once returns the type that already has the name of s, or adds s.
func (r *reader) once(s *shape) *shape {
	if known := r.named[s.name]; known != nil {
		return known
	}
	return r.keep(s)
}

// shapeOf returns the type of a schema. name is its name, if it needs one and the document has none.
func (r *reader) shapeOf(schema *openapi.Object, name string) *shape {
	alternatives := schema.Objects("anyOf")
	if alternatives == nil && !schema.Has("type") { // otherwise oneOf says which fields go together
		alternatives = schema.Objects("oneOf")
	}

	switch {
	case schema.Has("$ref"):
		return r.component(r.doc.Resolve(schema), path.Base(schema.Text("$ref")))

	case schema.Has("allOf"): // the first part, of which the others say which fields are always present
		parts := schema.Objects("allOf")
		return r.completed(r.shapeOf(parts[0], name), parts[1:])

	case alternatives != nil:
		union := &shape{kind: unionKind}
		for _, alternative := range alternatives {
			union.of = append(union.of, r.shapeOf(alternative, name))
		}
		return union

	case schema.Has("enum"):
		values := schema.List("enum")
		if elements, ok := values[len(values)-1].([]any); ok { // a choice of lists: the last one has all elements
			return &shape{kind: "array", of: []*shape{{kind: literalKind, values: elements}}}
		}
		return &shape{kind: literalKind, values: values}

	case schema.Has("const"):
		return &shape{kind: literalKind, values: []any{schema.Get("const")}}

	case schema.List("type") != nil: // a type and null
		kind := schema.List("type")[0].(string)
		return &shape{kind: unionKind, of: []*shape{r.typed(schema, kind, name), {kind: "null"}}}
	}
	return r.typed(schema, schema.Text("type"), name)
}

// component returns the type of a schema that has a name in the document.
func (r *reader) component(schema *openapi.Object, name string) *shape {
	if known := r.named[name]; known != nil {
		return known
	}

	var s *shape
	if schema.Has("allOf") {
		s = r.merged(schema, name)
	} else {
		s = r.shapeOf(schema, name)
	}
	s.text = schema.Text("description")

	switch s.kind {
	case literalKind:
		s.name = name
		r.keep(s)
	case "array":
		r.named[name] = s // its elements may have a name
	}
	return s
}

func (r *reader) typed(schema *openapi.Object, kind, name string) *shape {
	switch kind {
	case "":
		return &shape{kind: anyKind}

	case "string":
		if r.input && schema.Text("format") == "date-time" {
			return &shape{kind: timeKind}
		}

	case "array":
		element := name
		if !strings.HasSuffix(name, "Series") {
			element = strings.TrimSuffix(name, "s")
		}
		return &shape{kind: kind, of: []*shape{r.shapeOf(schema.At("items"), element)}}

	case "object":
		if schema.Has("properties") {
			return r.record(schema.At("properties"), schema.List("required"), name)
		}
		if values := schema.At("additionalProperties"); values != nil {
			return &shape{kind: mappingKind, of: []*shape{r.shapeOf(values, name)}}
		}
	}
	return &shape{kind: kind}
}

// record returns the type of an object. It leaves out properties whose schema is true, because the API ignores them.
func (r *reader) record(properties *openapi.Object, required []any, name string) *shape {
	s := r.keep(&shape{kind: recordKind, name: name})
	for key, schema := range properties.Children() {
		field := r.fieldOf(key, schema, name)
		field.required = slices.Contains(required, any(key))
		s.fields = append(s.fields, field)
	}
	return s
}

// fieldOf returns the field for a property or parameter.
func (r *reader) fieldOf(name string, schema *openapi.Object, owner string) shapeField {
	text := schema.Text("description")
	if target := r.doc.Resolve(schema); text == "" && !target.Has("properties") {
		text = target.Text("description") // a record shows its own text
	}
	return shapeField{name: name, text: text, shape: r.shapeOf(schema, owner+openapi.TypeName(name))}
}

// merged returns a record with the fields of all parts of an allOf.
func (r *reader) merged(schema *openapi.Object, name string) *shape {
	properties := new(openapi.Object)
	var required []any
	for _, part := range append(schema.Objects("allOf"), schema) {
		part = r.doc.Resolve(part)
		properties.Merge(part.At("properties"))
		required = append(required, part.List("required")...)
	}
	return r.record(properties, required, name)
}

// completed returns a record in which more fields are always present.
func (r *reader) completed(base *shape, parts []*openapi.Object) *shape {
	var required []any
	for _, part := range parts {
		required = append(required, part.List("required")...)
	}
	if len(required) == 0 {
		return base
	}

	s := &shape{kind: recordKind, name: base.name + "With", fields: slices.Clone(base.fields)}
	for i, field := range s.fields {
		if slices.Contains(required, any(field.name)) {
			s.name += openapi.TypeName(field.name)
			s.fields[i].required = true
		}
	}
	return r.once(s)
}
