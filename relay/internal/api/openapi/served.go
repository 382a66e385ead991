package openapi

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Served returns the document for /api/openapi.json. DESIGN.md has the reason for each difference from Exact.
func Served(routes []Route) ([]byte, error) {
	doc, err := assemble(routes)
	if err != nil {
		return nil, err
	}

	c := converter{doc: doc, schemas: new(Object), names: map[use]string{}}
	c.convertRequests() // first, so that a schema for both directions keeps its name in requests
	c.convertResponses()
	if len(c.duplicates) > 0 {
		return nil, fmt.Errorf("different schemas have the same name: %s", strings.Join(c.duplicates, ", "))
	}

	doc.At("components").Set("schemas", c.schemas)
	return doc.MarshalJSON()
}

type direction int

const (
	inRequest direction = iota
	inResponse
)

// use is a named schema of the exact document in one direction.
type use struct {
	component string
	direction direction
}

// converter replaces the schemas of the exact document with the served ones.
type converter struct {
	doc        *Object
	schemas    *Object        // the served schemas that have a name
	names      map[use]string // keys of schemas
	duplicates []string
}

func (c *converter) convertRequests() {
	var parameters []*Object
	for _, parameter := range c.doc.At("components", "parameters").Children() {
		parameters = append(parameters, parameter)
	}

	for _, item := range c.doc.At("paths").Children() {
		parameters = append(parameters, item.Objects("parameters")...)
		for _, operation := range item.Children() {
			parameters = append(parameters, operation.Objects("parameters")...)
			for _, media := range operation.At("requestBody", "content").Children() {
				c.replace(media, "schema", TypeName(operation.Text("operationId"))+"Request", inRequest)
			}
		}
	}

	for _, parameter := range parameters {
		c.replace(parameter, "schema", "", inRequest)
		if schema := parameter.At("schema"); schema.Text("format") == "date-time" {
			schema.Delete("format") // PHP can't put a DateTime into a query
		}
	}
}

func (c *converter) convertResponses() {
	for _, header := range c.doc.At("components", "headers").Children() {
		c.replace(header, "schema", "", inResponse)
	}
	for name, response := range c.doc.At("components", "responses").Children() {
		c.convertResponse(response, name)
	}

	for _, item := range c.doc.At("paths").Children() {
		for _, operation := range item.Children() {
			for _, response := range operation.At("responses").Children() {
				c.convertResponse(response, TypeName(operation.Text("operationId")))
			}
		}
	}
}

func (c *converter) convertResponse(response *Object, name string) {
	for _, header := range response.At("headers").Children() {
		c.replace(header, "schema", "", inResponse)
	}
	for _, media := range response.At("content").Children() {
		c.replace(media, "schema", name+"Response", inResponse)
	}
}

// replace converts a member that is a schema, if the holder has it.
func (c *converter) replace(holder *Object, key, name string, d direction) {
	if schema := holder.At(key); schema != nil {
		holder.Set(key, c.convert(schema, name, d))
	}
}

// convert returns the served form of a schema. An object with fields becomes a reference, and gets the given name
// unless it has one. Everything else is written in place.
func (c *converter) convert(schema *Object, name string, d direction) *Object {
	flat := flatten(c.doc, schema)
	if !flat.Has("properties") {
		return c.convertValue(flat, name, d)
	}

	if flat.component != "" {
		name = c.addComponent(flat.component, d)
	} else {
		c.addObject(flat, name, d)
	}

	ref := Ref("schemas", name)
	if flat.nullable {
		ref = new(Object).Set("anyOf", []any{ref, new(Object).Set("type", "null")})
	}
	if schema.Has("description") {
		ref.Set("description", schema.Get("description"))
	}
	return ref
}

// addComponent converts a named object at its first use, and returns its served name.
func (c *converter) addComponent(component string, d direction) string {
	if name, ok := c.names[use{component, d}]; ok {
		return name
	}

	name := component
	if _, ok := c.names[use{component, inRequest}]; ok {
		name = strings.TrimSuffix(component, "Input") + "Output"
	}

	c.names[use{component, d}] = name
	c.addObject(flatten(c.doc, Ref("schemas", component)), name, d)
	return name
}

func (c *converter) addObject(object flatSchema, name string, d direction) {
	properties := object.At("properties")
	for _, field := range properties.Keys() {
		property := c.convert(properties.At(field), name+TypeName(field), d)
		properties.Set(field, property)

		collection := property.Text("type") == "array" || property.Text("type") == "object"
		if d == inRequest && collection && !object.requires(field) {
			property.Set("x-nullable", true) // otherwise Java sends an empty one
		}
	}

	object.Delete("unevaluatedProperties", "default")
	object.Set("additionalProperties", d == inResponse)

	if c.schemas.Has(name) && !reflect.DeepEqual(c.schemas.At(name), object.Object) {
		c.duplicates = append(c.duplicates, name)
	}
	c.schemas.Set(name, object.Object)
}

// limits are the keywords that a later release may relax.
var limits = []string{
	"minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf", "minLength", "maxLength", "pattern",
	"minItems", "maxItems", "uniqueItems", "maxProperties", "propertyNames",
}

func (c *converter) convertValue(value flatSchema, name string, d direction) *Object {
	if value.component != "" {
		name = value.component
	}
	c.replace(value.Object, "items", name+"Item", d)
	c.replace(value.Object, "additionalProperties", name+"Value", d)

	if value.Text("type") == "integer" {
		value.Set("format", "int64")
	}
	if value.nullable {
		value.Set("type", []any{value.Get("type"), "null"})
	}
	if value.nullable && value.Has("enum") {
		value.Set("enum", slices.Concat(value.List("enum"), []any{nil}))
	}

	rename(value.Object, "default", "x-default")
	if d == inResponse {
		rename(value.Object, "enum", "x-extensible-enum")
		value.Delete(limits...)
	}
	return value.Object
}

func rename(schema *Object, from, to string) {
	if schema.Has(from) {
		schema.Set(to, schema.Get(from))
		schema.Delete(from)
	}
}

// TypeName returns the name of a field or operation as the name of a type: rate_limit becomes RateLimit.
func TypeName(name string) string {
	var b strings.Builder
	for word := range strings.FieldsSeq(strings.ReplaceAll(name, "_", " ")) {
		b.WriteString(strings.ToUpper(word[:1]) + word[1:])
	}
	return b.String()
}
