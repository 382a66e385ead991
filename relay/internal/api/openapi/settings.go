package openapi

import (
	"cmp"
	"fmt"
	"slices"
)

// Setting is a property of the schema Settings. webhook_settings.yaml explains its keywords.
type Setting struct {
	Field
	Customers string // x-customers
	Response  Field  // as responses have it

	request, response *Object
}

// Field is a setting or a part of one.
type Field struct {
	Path     string  // such as batch.max_events; * stands for any key or index
	Schema   *Object // without references and alternatives, and with one type
	Generate *Object // x-generate
	Nullable bool
	Required bool
	Parts    []Field // of an object with known fields
	Element  *Field  // of a list or a map
}

// forCustomers has the values of x-customers, with what they add to the description of a setting.
var forCustomers = map[string]string{
	"change": "",
	"create": " The key of a portal link can set this only in a new webhook, and doesn't see it.",
	"none":   " The key of a portal link can't set this, and doesn't see it.",
}

// Settings returns the settings of a webhook, in the order of responses.
func Settings() ([]Setting, error) {
	doc, err := readFiles()
	if err != nil {
		return nil, err
	}
	return readSettings(doc)
}

// readSettings also completes the descriptions in doc, and removes the options for the generator from it.
func readSettings(doc *Object) ([]Setting, error) {
	var all []Setting
	for name, schema := range doc.At("components", "schemas", "Settings", "properties").Children() {
		s := Setting{Customers: schema.Text("x-customers"), request: schema}
		note, known := forCustomers[s.Customers]
		if !known {
			return nil, fmt.Errorf("the setting %s doesn't say who may see it: "+
				"set x-customers to change, create or none", name)
		}
		if note != "" {
			schema.Set("description", schema.Text("description")+note)
		}

		s.Field = fieldOf(doc, name, schema)
		removeOptions(schema)
		s.response = s.responseSchema()
		s.Response = fieldOf(doc, name, s.response)
		all = append(all, s)
	}

	for _, schema := range doc.At("components", "schemas").Children() {
		removeOptions(schema)
	}
	return all, nil
}

// removeOptions removes the options for the generator from a schema and its properties.
func removeOptions(schema *Object) {
	schema.Delete("x-generate")
	for _, property := range schema.At("properties").Children() {
		removeOptions(property)
	}
}

func fieldOf(doc *Object, path string, schema *Object) Field {
	flat := flatten(doc, schema)
	f := Field{Path: path, Schema: flat.Object, Generate: flat.At("x-generate"), Nullable: flat.nullable}
	flat.Delete("x-generate")

	for name, property := range flat.At("properties").Children() {
		part := fieldOf(doc, path+"."+name, property)
		part.Required = flat.requires(name)
		f.Parts = append(f.Parts, part)
	}
	if element := cmp.Or(flat.At("items"), flat.At("additionalProperties")); element != nil {
		f.Element = new(fieldOf(doc, path+".*", element))
	}
	return f
}

// responseSchema returns the schema of the setting in responses. In a request, null and "" stand for the default. So a
// response has null only if that is the default.
func (s *Setting) responseSchema() *Object {
	if own := s.Generate.At("response"); own != nil {
		if s.request.Has("description") {
			own.Set("description", s.request.Get("description"))
		}
		return own
	}

	schema := s.request.Clone()
	schema.Delete("default", "x-customers")
	if s.request.Has("default") && s.request.Get("default") == nil {
		removeFrom(schema, "anyOf", func(alternative any) bool { return alternative.(*Object).Has("const") })
		return schema
	}

	if types := schema.List("type"); types != nil {
		schema.Set("type", types[0])
	}
	removeFrom(schema, "enum", func(value any) bool { return value == nil || value == "" })
	return schema
}

// removeFrom removes elements from a member that is an array, if the schema has it.
func removeFrom(schema *Object, key string, remove func(any) bool) {
	if schema.Has(key) {
		schema.Set(key, slices.DeleteFunc(slices.Clone(schema.List(key)), remove))
	}
}

// addToWebhook adds the settings to the schema Webhook, after the id, and their defaults to its example.
func addToWebhook(doc *Object, settings []Setting) {
	webhook := doc.At("components", "schemas", "Webhook")
	created := doc.At("paths", "/api/webhooks", "post", "responses", "201")
	example := created.At("content", "application/json", "example", "data")

	properties := new(Object).Set("id", nil)
	required := webhook.List("required")
	for _, s := range settings {
		properties.Set(s.Path, s.response)
		required = append(required, s.Path)
		if !example.Has(s.Path) {
			example.Set(s.Path, s.request.Get("default"))
		}
	}

	webhook.Set("properties", properties.Merge(webhook.At("properties")))
	webhook.Set("required", required)
}
