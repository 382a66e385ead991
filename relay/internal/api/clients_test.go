package api

import (
	"flag"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
)

var rewrite = flag.Bool("rewrite", false, "write the clients' types and methods instead of checking them")

// The clients in TypeScript and Python have the document's types, and a method for each route.
func TestClientsMatchTheDocument(t *testing.T) {
	text, err := document(routes(&Options{}))
	if err != nil {
		t.Fatal(err)
	}
	m := clientModel{named: map[string]*shape{}}
	if err := yaml.UnmarshalWithOptions(text, &m.doc, yaml.UseOrderedMap()); err != nil {
		t.Fatal(err)
	}
	m.addOperations()
	slices.SortFunc(m.shapes, func(a, b *shape) int { return strings.Compare(a.name, b.name) })
	for file, text := range map[string]string{
		"sdk/typescript/src/routes.ts":        typeScriptRoutes(&m),
		"sdk/python/src/edgerelay/_routes.py": pythonRoutes(&m),
	} {
		if *rewrite {
			if err := os.WriteFile("../../../"+file, []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if is, err := os.ReadFile("../../../" + file); err != nil || string(is) != text {
			t.Errorf("%s doesn't match the OpenAPI document: run make reference", file)
		}
	}
}

// clientModel has the operations and types that the clients offer.
type clientModel struct {
	doc        yaml.MapSlice
	operations []operation
	shapes     []*shape // those with a name
	named      map[string]*shape
	input      bool // the current type is sent, not received
}

// operation is a route for which the clients get a method.
type operation struct {
	id, method, path string
	summary, text    string
	variables        []string // of the path
	query, body      *shape   // nil: none
	optional         bool     // query and body may be left out
	upload           bool     // the body is a file
	result           *shape   // of a list: its element
	list             bool
}

// handWritten has the operations without a generated method. The clients have others for publishing and streaming.
// Backups and metrics are for tools: a backup may be larger than the memory.
var handWritten = []string{"publishEvent", "publishBatch", "streamEvents", "backupCluster", "getMetrics"}

// handWrittenTypes are the types that the clients' other methods need.
var handWrittenTypes = []string{"Receipt", "Warning", "Event", "Attempt"}

func (m *clientModel) addOperations() {
	m.input = true
	m.shapeOf(ref("schemas", "NewEvent"), "")
	m.input = false
	for _, name := range handWrittenTypes {
		m.shapeOf(ref("schemas", name), "")
	}
	m.named["Receipt"].fields = append(m.named["Receipt"].fields, m.fieldOf("warnings", yaml.MapSlice{{Key: "schema", Value: ref("schemas", "Warnings")}}, ""))
	for _, item := range member(m.doc, "paths").(yaml.MapSlice) {
		shared, _ := member(item.Value.(yaml.MapSlice), "parameters").([]any)
		for _, o := range item.Value.(yaml.MapSlice) {
			if o.Key == "parameters" {
				continue
			}
			operation := o.Value.(yaml.MapSlice)
			public := member(operation, "security") != nil // health checks and documentation
			if id := member(operation, "operationId").(string); !public && !slices.Contains(handWritten, id) {
				own, _ := member(operation, "parameters").([]any)
				m.addOperation(id, strings.ToUpper(o.Key.(string)), item.Key.(string), operation, slices.Concat(shared, own))
			}
		}
	}
}

var sizeOfBody = regexp.MustCompile(`\s*At most \d+ KiB\.$`)

func (m *clientModel) addOperation(id, method, route string, from yaml.MapSlice, parameters []any) {
	to := operation{id: id, method: method, path: route, optional: true}
	to.summary, _ = member(from, "summary").(string)
	to.text = descriptionOf(from)
	name := strings.ToUpper(id[:1]) + id[1:]
	m.input = true
	query := &shape{kind: recordKind, name: name + "Query"}
	for _, p := range parameters {
		p := m.resolve(p)
		parameter := member(p, "name").(string)
		switch member(p, "in") {
		case "path":
			to.variables = append(to.variables, parameter)
		case "query":
			f := m.fieldOf(parameter, p, name)
			f.required, _ = member(p, "required").(bool)
			switch parameter {
			case "store", "cursor": // the client sends them
				continue
			case "limit":
				f.text = "Maximum number of results. By default all."
			}
			to.optional = to.optional && !f.required
			query.fields = append(query.fields, f)
		}
	}
	switch {
	case len(query.fields) == 1 && query.fields[0].name == "limit":
		query.name = "ListQuery"
		to.query = m.once(query)
	case len(query.fields) > 0:
		to.query = m.keep(query)
	}
	if body := m.resolve(member(from, "requestBody")); body != nil {
		content := member(body, "content").(yaml.MapSlice)
		to.upload = content[0].Key != "application/json"
		to.body = m.shapeOf(member(content[0].Value.(yaml.MapSlice), "schema"), name+"Request")
		required, _ := member(body, "required").(bool)
		to.optional = to.optional && !required
		about := sizeOfBody.ReplaceAllString(descriptionOf(body), "")
		to.text = strings.TrimSpace(strings.TrimSpace(to.text) + "\n\n" + about)
	}
	m.input = false
	responses := member(from, "responses").(yaml.MapSlice)
	content := member(m.resolve(responses[0].Value), "content").(yaml.MapSlice)
	to.result = &shape{kind: "bytes"}
	if content[0].Key == "application/json" {
		schema := member(content[0].Value.(yaml.MapSlice), "schema").(yaml.MapSlice)
		name += "Response"
		if pointer, ok := member(schema, "$ref").(string); ok {
			name = path.Base(pointer)
		}
		properties := member(m.resolve(schema), "properties").(yaml.MapSlice)
		if to.result = m.named[name]; to.result == nil {
			data := member(properties, "data")
			if method == "DELETE" && onlyNames(m.resolve(data)) {
				to.result = &shape{kind: nothingKind}
			} else {
				to.result = m.shapeOf(data, name)
			}
		}
		if to.list = member(properties, "next_cursor") != nil; to.list {
			to.result = to.result.of[0]
		}
	}
	m.operations = append(m.operations, to)
}

// onlyNames reports whether a response to a deletion only repeats what was in the path.
func onlyNames(data yaml.MapSlice) bool {
	properties, _ := member(data, "properties").(yaml.MapSlice)
	return !slices.ContainsFunc(properties, func(p yaml.MapItem) bool { return p.Key != "id" && p.Key != "name" })
}

// The kinds of shapes that are not named like their type in JSON Schema.
const (
	recordKind  = "record"  // an object with known fields
	mappingKind = "mapping" // an object whose values have one type
	unionKind   = "union"
	literalKind = "literal"
	anyKind     = "any"
	nothingKind = "nothing"
	timeKind    = "moment" // a time in a request
)

// shape is a type of the clients.
type shape struct {
	kind   string
	name   string // of records and of some literals
	text   string
	of     []*shape // the elements of an array or mapping; the alternatives of a union
	values []any    // of a literal
	fields []shapeField
}

type shapeField struct {
	name, text string
	required   bool
	shape      *shape
}

func (m *clientModel) resolve(v any) yaml.MapSlice {
	o, _ := v.(yaml.MapSlice)
	for {
		pointer, ok := member(o, "$ref").(string)
		if !ok {
			return o
		}
		var here any = m.doc
		for step := range strings.SplitSeq(strings.TrimPrefix(pointer, "#/"), "/") {
			here = member(here.(yaml.MapSlice), step)
		}
		o = here.(yaml.MapSlice)
	}
}

// keep adds a type that has a name.
func (m *clientModel) keep(s *shape) *shape {
	if m.named[s.name] != nil {
		panic("two types have the name " + s.name)
	}
	m.named[s.name] = s
	m.shapes = append(m.shapes, s)
	return s
}

// once returns the type that already has the name of s, or adds s.
func (m *clientModel) once(s *shape) *shape {
	if known := m.named[s.name]; known != nil {
		return known
	}
	return m.keep(s)
}

// shapeOf returns the type of a schema. name is its name, if it needs one and the document has none.
func (m *clientModel) shapeOf(schema any, name string) *shape {
	o, _ := schema.(yaml.MapSlice)
	pointer, ok := member(o, "$ref").(string)
	if !ok {
		return m.define(o, name, false)
	}
	name = path.Base(pointer)
	if m.named[name] == nil {
		s := m.define(m.resolve(o), name, true)
		if s.kind == recordKind {
			s.text = descriptionOf(m.resolve(o))
		}
		if s.kind != "array" {
			return s
		}
		m.named[name] = s // its elements may have a name
	}
	return m.named[name]
}

func (m *clientModel) define(o yaml.MapSlice, name string, component bool) *shape {
	if parts, ok := member(o, "allOf").([]any); ok {
		return m.merged(o, parts, name, component)
	}
	alternatives, ok := member(o, "anyOf").([]any)
	if !ok && member(o, "type") == nil { // otherwise oneOf says which fields go together
		alternatives, ok = member(o, "oneOf").([]any)
	}
	if ok {
		s := &shape{kind: unionKind}
		for _, a := range alternatives {
			s.of = append(s.of, m.shapeOf(a, name))
		}
		return s
	}
	if values, ok := member(o, "enum").([]any); ok {
		if some, ok := values[len(values)-1].([]any); ok { // a choice of lists: the last one has all elements
			return &shape{kind: "array", of: []*shape{{kind: literalKind, values: some}}}
		}
		s := &shape{kind: literalKind, values: values}
		if component {
			s.name, s.text = name, descriptionOf(o)
			return m.keep(s)
		}
		return s
	}
	if value := member(o, "const"); value != nil {
		return &shape{kind: literalKind, values: []any{value}}
	}
	if types, ok := member(o, "type").([]any); ok { // a type and null
		return &shape{kind: unionKind, of: []*shape{m.typed(o, types[0].(string), name), {kind: "null"}}}
	}
	kind, _ := member(o, "type").(string)
	return m.typed(o, kind, name)
}

func descriptionOf(o yaml.MapSlice) string {
	text, _ := member(o, "description").(string)
	return text
}

func (m *clientModel) typed(o yaml.MapSlice, kind, name string) *shape {
	switch kind {
	case "":
		return &shape{kind: anyKind}
	case "string":
		if m.input && member(o, "format") == "date-time" {
			return &shape{kind: timeKind}
		}
	case "array":
		element := name
		if !strings.HasSuffix(name, "Series") {
			element = strings.TrimSuffix(name, "s")
		}
		return &shape{kind: kind, of: []*shape{m.shapeOf(member(o, "items"), element)}}
	case "object":
		if properties, ok := member(o, "properties").(yaml.MapSlice); ok {
			s := m.keep(&shape{kind: recordKind, name: name})
			required, _ := member(o, "required").([]any)
			for _, p := range properties {
				f := m.fieldOf(p.Key.(string), yaml.MapSlice{{Key: "schema", Value: p.Value}}, name)
				f.required = slices.Contains(required, p.Key)
				s.fields = append(s.fields, f)
			}
			return s
		}
		if values, ok := member(o, "additionalProperties").(yaml.MapSlice); ok {
			return &shape{kind: mappingKind, of: []*shape{m.shapeOf(values, name)}}
		}
	}
	return &shape{kind: kind}
}

// fieldOf returns the field for a property or parameter.
func (m *clientModel) fieldOf(name string, from yaml.MapSlice, owner string) shapeField {
	schema, _ := member(from, "schema").(yaml.MapSlice)
	text := descriptionOf(from)
	if text == "" {
		text = descriptionOf(schema)
	}
	if target := m.resolve(schema); text == "" && member(target, "properties") == nil {
		text = descriptionOf(target) // a record shows its own text
	}
	return shapeField{name: name, text: text, shape: m.shapeOf(schema, owner+camel(name))}
}

func camel(name string) string {
	var b strings.Builder
	for word := range strings.SplitSeq(name, "_") {
		b.WriteString(strings.ToUpper(word[:1]) + word[1:])
	}
	return b.String()
}

// merged returns the type of an allOf: a record with the fields of all parts.
func (m *clientModel) merged(o yaml.MapSlice, parts []any, name string, component bool) *shape {
	if !component { // the first part, of which the others say which fields are always present
		return m.completed(m.shapeOf(parts[0], name), parts[1:])
	}
	var properties yaml.MapSlice
	var required []any
	for _, part := range append(parts, o) {
		target := m.resolve(part)
		some, _ := member(target, "properties").(yaml.MapSlice)
		for _, p := range some {
			if p.Value != true { // otherwise ignored, so that a response can be sent back
				put(&properties, p.Key, p.Value)
			}
		}
		needed, _ := member(target, "required").([]any)
		required = append(required, needed...)
	}
	return m.typed(yaml.MapSlice{{Key: "properties", Value: properties}, {Key: "required", Value: required}}, "object", name)
}

// completed returns a record in which more fields are always present.
func (m *clientModel) completed(base *shape, parts []any) *shape {
	s := &shape{kind: recordKind, name: base.name + "With", fields: slices.Clone(base.fields)}
	for _, part := range parts {
		required, _ := member(part.(yaml.MapSlice), "required").([]any)
		for _, name := range required {
			s.name += camel(name.(string))
			s.fields[slices.IndexFunc(s.fields, func(f shapeField) bool { return f.name == name })].required = true
		}
	}
	if s.name == base.name+"With" {
		return base
	}
	return m.once(s)
}

// wrapped breaks a text at spaces into lines of up to 120 characters that start with prefix.
func wrapped(text, prefix string) string {
	var b strings.Builder
	for i, paragraph := range strings.Split(strings.TrimSpace(text), "\n") {
		if i > 0 {
			b.WriteString("\n")
		}
		line := prefix
		for word := range strings.FieldsSeq(paragraph) {
			if line != prefix && len(line)+1+len(word) > 120 {
				b.WriteString(line + "\n")
				line = prefix
			}
			if line != prefix {
				line += " "
			}
			line += word
		}
		b.WriteString(strings.TrimRight(line, " "))
	}
	return b.String()
}
