package openapi

import (
	"cmp"
	"fmt"
	"slices"
)

// Setting is a property of the schema Settings. webhook_settings.yaml explains its keywords.
type Setting struct {
	Field
	Customers      string  // x-customers
	Generate       *Object // x-generate
	Parts          []Field // the fields inside it, at any depth
	NullInResponse bool

	request, response *Object
}

// Field is a setting or a part of one, as requests have it.
type Field struct {
	Path     string  // such as batch.max_events; * stands for any key or index
	Schema   *Object // without references and alternatives, and with one type
	Nullable bool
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
		s := Setting{Customers: schema.Text("x-customers"), Generate: schema.At("x-generate"), request: schema}
		schema.Delete("x-generate")

		note, known := forCustomers[s.Customers]
		if !known {
			return nil, fmt.Errorf("the setting %s doesn't say who may see it: "+
				"set x-customers to change, create or none", name)
		}
		if note != "" {
			schema.Set("description", schema.Text("description")+note)
		}

		fields := fieldsOf(doc, name, schema)
		s.Field = fields[0]
		s.Parts = fields[1:]
		s.response = s.responseSchema()
		s.NullInResponse = flatten(doc, s.response).nullable
		all = append(all, s)
	}
	return all, nil
}

// fieldsOf returns the field at a path, followed by all fields inside it.
func fieldsOf(doc *Object, path string, schema *Object) []Field {
	flat := flatten(doc, schema)
	fields := []Field{{Path: path, Schema: flat.Object, Nullable: flat.nullable}}

	for name, property := range flat.At("properties").Children() {
		fields = append(fields, fieldsOf(doc, path+"."+name, property)...)
	}
	if element := cmp.Or(flat.At("items"), flat.At("additionalProperties")); element != nil {
		fields = append(fields, fieldsOf(doc, path+".*", element)...)
	}
	return fields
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
