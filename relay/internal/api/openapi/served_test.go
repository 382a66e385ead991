package openapi

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

func loadServed(t *testing.T) *Object {
	t.Helper()
	text, err := Served(nil)
	if err != nil {
		t.Fatal(err)
	}

	doc := new(Object)
	if err := yaml.Unmarshal(text, doc); err != nil {
		t.Fatal(err)
	}
	return doc
}

var (
	requests   = []string{"parameters", "requestBody"}
	responses  = []string{"responses"}
	everywhere = slices.Concat(requests, responses)
)

// reachable returns all schemas, and the objects that hold them, in the given parts of all served operations. The key
// is the name of a component, or the way to the object.
func reachable(t *testing.T, parts []string) map[string]*Object {
	t.Helper()
	doc := loadServed(t)
	found := map[string]*Object{}

	var walk func(where string, value any)
	walk = func(where string, value any) {
		list, _ := value.([]any)
		for i, element := range list {
			walk(fmt.Sprint(where, " ", i), element)
		}

		o, _ := value.(*Object)
		if o == nil || found[where] != nil {
			return
		}
		found[where] = o

		for _, key := range o.Keys() {
			switch key {
			case "example", "examples", "propertyNames": // generators make no code from these
			case "$ref":
				if doc.Resolve(o) == nil {
					t.Errorf("%s: the reference has no target", where)
				}
				walk(o.Text(key), doc.Resolve(o))
			case "properties":
				for name, property := range o.At(key).Children() {
					walk(where+" ."+name, property)
				}
			default:
				walk(where+" "+key, o.Get(key))
			}
		}
	}

	for path, item := range doc.At("paths").Children() {
		for _, part := range parts {
			walk(path, item.Get(part))
			for method, operation := range item.Children() {
				walk(method+" "+path+" "+part, operation.Get(part))
			}
		}
	}
	if slices.Contains(parts, "responses") {
		walk("shared responses", doc.At("components", "responses"))
	}

	if len(found) < 300 {
		t.Fatalf("only %d objects found", len(found))
	}
	return found
}

func forbid(t *testing.T, parts []string, keywords ...string) {
	t.Helper()
	for where, schema := range reachable(t, parts) {
		for _, keyword := range keywords {
			if schema.Has(keyword) {
				t.Errorf("%s has %s", where, keyword)
			}
		}
	}
}

func hasType(schema *Object, name string) bool {
	return schema.Text("type") == name || slices.Contains(schema.List("type"), any(name))
}

func TestClientsGetNoDefaultsToSend(t *testing.T) {
	forbid(t, everywhere, "default")
}

func TestIntegersHave64Bits(t *testing.T) {
	for where, schema := range reachable(t, everywhere) {
		if hasType(schema, "integer") && schema.Text("format") != "int64" {
			t.Errorf("%s is not int64", where)
		}
	}
}

func TestResponsesAllowNewFields(t *testing.T) {
	for where, schema := range reachable(t, responses) {
		open := schema.Get("additionalProperties") == true && !schema.Has("unevaluatedProperties")
		if schema.Has("properties") && !open {
			t.Errorf("%s allows no new fields", where)
		}
	}
}

func TestResponsesAllowNewValues(t *testing.T) {
	forbid(t, responses, "enum", "const", "pattern", "minimum", "maximum", "maxLength", "minItems", "maxItems")
}

func TestObjectsHaveNames(t *testing.T) {
	for where, schema := range reachable(t, everywhere) {
		if schema.Has("properties") && strings.Contains(where, " ") {
			t.Errorf("%s has no name", where)
		}
	}
}

func TestTheOnlyAlternativeIsNull(t *testing.T) {
	forbid(t, everywhere, "allOf", "oneOf", "not")

	for where, schema := range reachable(t, everywhere) {
		choices := schema.Objects("anyOf")
		objectOrNull := len(choices) == 2 && choices[0].Has("$ref") && hasType(choices[1], "null")
		if choices != nil && !objectOrNull {
			t.Errorf("%s has alternatives", where)
		}
	}
}

func TestOptionalListsAndMapsStartUnset(t *testing.T) {
	for where, schema := range reachable(t, requests) {
		for name, field := range schema.At("properties").Children() {
			collection := hasType(field, "array") || hasType(field, "object")
			required := slices.Contains(schema.List("required"), any(name))
			unset := hasType(field, "null") || field.Get("x-nullable") == true
			if collection && !required && !unset {
				t.Errorf("%s: a generated model starts with an empty %s", where, name)
			}
		}
	}
}

func TestTimesInParametersArePlainStrings(t *testing.T) {
	for where, holder := range reachable(t, requests) {
		if holder.At("schema").Text("format") == "date-time" {
			t.Errorf("%s has the format date-time", where)
		}
	}
}

func TestServedSchemasKeepWhatReadersNeed(t *testing.T) {
	schemas := loadServed(t).At("components", "schemas")
	for _, c := range []struct {
		schema, field, keyword string
		want                   any
	}{
		{"NewWebhook", "max_retries", "x-default", 3},
		{"WebhookChange", "max_retries", "maximum", 50},
		{"WebhookChange", "filter", "type", []any{"string", "null"}},
		{"NewWebhookAuth", "type", "enum", []any{"basic", "oauth2", "aws", "sasl"}},
		{"Auth", "type", "x-extensible-enum", []any{"basic", "oauth2", "aws", "sasl"}},
	} {
		if got := schemas.At(c.schema, "properties", c.field).Get(c.keyword); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s of %s.%s is %v, want %v", c.keyword, c.schema, c.field, got, c.want)
		}
	}
}
