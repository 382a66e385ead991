package applycmd_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v3"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

var rewrite = flag.Bool("rewrite", false, "write edgerelay.schema.json")

// Draft 7 is the one that all editors know.
const schemaStart = `{
  "$schema": "http://json-schema.org/draft-07/schema#",
  "$comment": "Generated from the description of edgerelay's API. Do not edit.",
  "title": "A file for edgerelay apply",
  "type": ["object", "null"],
  "additionalProperties": false,
  "patternProperties": {"^x-": {"description": "Ignored. A place for YAML anchors."}},
  "properties": {
    "settings": {"$ref": "#/definitions/StoreSettings"},
    "event_types": {"type": ["array", "null"], "items": {"$ref": "#/definitions/PlannedEventType"}},
    "webhooks": {"type": ["array", "null"], "items": {"$ref": "#/definitions/NewWebhook"}}
  },
  "definitions": {
    "Reference": {"type": "string", "pattern": "\\$\\{.+\\}"}`

// deriveSchema returns the schema of the files. It allows a reference wherever the API restricts a single value.
func deriveSchema(t *testing.T, api map[string]object) string {
	webhook := api["Settings"]
	maps.Copy(webhook["properties"].(object), api["NewWebhook"]["properties"].(object))
	webhook["required"], webhook["additionalProperties"] = api["NewWebhook"]["required"], false
	api["NewWebhook"] = webhook
	names := []string{"StoreSettings", "PlannedEventType", "NewWebhook"}
	var convert func(v any) any
	convert = func(v any) any {
		s, ok := v.(object)
		if !ok {
			return v
		}
		if ref, ok := s["$ref"].(string); ok {
			if s["$ref"] = "#/definitions/" + path.Base(ref); !slices.Contains(names, path.Base(ref)) {
				names = append(names, path.Base(ref))
			}
		}
		properties, _ := s["properties"].(object)
		for _, key := range slices.Sorted(maps.Keys(properties)) {
			properties[key] = convert(properties[key])
		}
		choices, _ := s["anyOf"].([]any)
		for i := range choices {
			choices[i] = convert(choices[i])
		}
		if s["items"] != nil {
			s["items"] = convert(s["items"])
		}
		has := func(name string) bool { return strings.Contains(fmt.Sprint(s["type"]), name) }
		if s["pattern"] == nil && s["enum"] == nil && !has("integer") && !has("number") && !has("boolean") {
			return s
		}
		return object{"anyOf": []any{s, object{"$ref": "#/definitions/Reference"}}}
	}
	text := schemaStart
	for i := 0; i < len(names); i++ {
		text += fmt.Sprintf(",\n    %q: %s", names[i], toJSON(t, convert(api[names[i]])))
	}
	return text + "\n  }\n}\n"
}

func toJSON(t *testing.T, v any) string {
	text, err := json.Marshal(v)
	must(t, err)
	return string(text)
}

func TestSchemaMatchesTheAPI(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var document struct {
			Components struct{ Schemas map[string]object }
		}
		_, text := n.Fetch(t, "GET", "/api/openapi.json", "")
		must(t, json.Unmarshal([]byte(text), &document))
		if want := deriveSchema(t, document.Components.Schemas); *rewrite {
			must(t, os.WriteFile("edgerelay.schema.json", []byte(want), 0o666))
		} else if export(t, n)["edgerelay.schema.json"] != want {
			t.Error("edgerelay.schema.json is outdated: run make reference")
		}
	})
}

// validate checks a file as an editor does.
func validate(t *testing.T, text string) error {
	schema, err := jsonschema.NewCompiler().Compile("edgerelay.schema.json")
	must(t, err)
	var value any
	must(t, yaml.Unmarshal([]byte(text), &value))
	return schema.Validate(value)
}

func TestSchemaAllowsReferencesAndFindsMistakes(t *testing.T) {
	for line, valid := range map[string]bool{
		"max_in_flight: ${N}": true, "secret: ${file:secret}": true, "retry: {preset: 1h}": true,
		"max_in_flight: many": false, "filtre: a": false, "retry: {preset: 2h}": false,
	} {
		if err := validate(t, orders+"    "+line); (err == nil) != valid {
			t.Errorf("%s: %v", line, err)
		}
	}
}
