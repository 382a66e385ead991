package main

import (
	"fmt"
	"path"
	"slices"

	"github.com/omnisales/edgerelay/relay/internal/api/openapi"
)

// Draft 7 is the one that all editors know.
const applySchemaStart = `{
  "$schema": "http://json-schema.org/draft-07/schema#",
  "$comment": "Generated from the description of edgerelay's API. Do not edit.",
  "title": "A file for edgerelay apply",
  "type": ["object", "null"],
  "additionalProperties": false,
  "patternProperties": {"^x-": {"description": "Ignored. A place for YAML anchors."}},
  "properties": {
    "settings": {"$ref": "#/definitions/StoreSettings"},
    "event_types": {"type": ["array", "null"], "items": {"$ref": "#/definitions/PlannedEventType"}},
    "inbound": {"type": ["array", "null"], "items": {"$ref": "#/definitions/PlannedInbound"}},
    "webhooks": {"type": ["array", "null"], "items": {"$ref": "#/definitions/NewWebhook"}}
  },
  "definitions": {
    "Reference": {"type": "string", "pattern": "\\$\\{.+\\}"}`

// applySchema returns the JSON Schema of the files for edgerelay apply.
func applySchema(doc *openapi.Object) (string, error) {
	schemas := doc.At("components", "schemas").Clone()

	// Draft 7 has no unevaluatedProperties, so one object must have all fields.
	webhook := schemas.At("Settings").Merge(schemas.At("NewWebhook"))
	webhook.Delete("allOf", "unevaluatedProperties")
	webhook.Set("additionalProperties", false)
	webhook.At("properties").Delete("since") // not a setting
	schemas.Set("NewWebhook", webhook)

	text := applySchemaStart
	d := definitions{names: []string{"StoreSettings", "PlannedEventType", "PlannedInbound", "NewWebhook"}}
	for i := 0; i < len(d.names); i++ { // convert adds names
		definition, err := d.convert(schemas.At(d.names[i])).MarshalJSON()
		if err != nil {
			return "", err
		}
		text += fmt.Sprintf(",\n    %q: %s", d.names[i], definition)
	}
	return text + "\n  }\n}\n", nil
}

// definitions collects the schemas of the API that the schema for apply refers to.
type definitions struct{ names []string }

// convert returns a schema that also allows a reference, such as ${NAME}, wherever the API restricts a single value.
func (d *definitions) convert(schema *openapi.Object) *openapi.Object {
	schema = schema.Clone()
	if schema.Has("$ref") {
		name := path.Base(schema.Text("$ref"))
		schema.Set("$ref", "#/definitions/"+name)
		if !slices.Contains(d.names, name) {
			d.names = append(d.names, name)
		}
	}

	for name, property := range schema.At("properties").Children() {
		schema.At("properties").Set(name, d.convert(property))
	}
	if schema.Has("items") {
		schema.Set("items", d.convert(schema.At("items")))
	}
	if schema.Has("anyOf") {
		var alternatives []any
		for _, alternative := range schema.Objects("anyOf") {
			alternatives = append(alternatives, d.convert(alternative))
		}
		schema.Set("anyOf", alternatives)
	}

	if !restrictsValue(schema) {
		return schema
	}
	reference := new(openapi.Object).Set("$ref", "#/definitions/Reference")
	return new(openapi.Object).Set("anyOf", []any{schema, reference})
}

func restrictsValue(schema *openapi.Object) bool {
	for _, kind := range []any{"integer", "number", "boolean"} {
		if schema.Text("type") == kind || slices.Contains(schema.List("type"), kind) {
			return true
		}
	}
	return schema.Has("pattern") || schema.Has("enum")
}
