package main

import (
	"fmt"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/omnisales/edgerelay/relay/internal/api/openapi"
)

func TestPlainSettingMustBeOneThatGeneratedCodeCanKeep(t *testing.T) {
	for schema, want := range map[string]string{
		`{type: boolean, default: false}`:                     "",
		`{type: integer, minimum: 1, maximum: 9, default: 5}`: "",
		`{type: string, enum: [a, b], default: a}`:            "",
		`{type: boolean}`:                                     "has no default",
		`{type: boolean, default: true}`:                      "",
		`{type: integer, minimum: 0, maximum: 9, default: 5}`: "must have the default 0",
		`{type: string, default: ''}`:                         "has no limits",
		`{type: string, maxLength: 9, pattern: a}`:            "because of pattern",
		`{type: string, maxLength: 9, x-secret: text}`:        "because of x-secret",
		`{type: string, x-secret: true}`:                      "unknown x-secret",
		`{type: object}`:                                      "because of its type",
	} {
		added := openapi.Field{Path: "added", Schema: new(openapi.Object)}
		if err := yaml.Unmarshal([]byte(schema), added.Schema); err != nil {
			t.Fatal(err)
		}

		_, err := writeSettings([]openapi.Setting{{Field: added, Customers: "none"}})
		if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %q", schema, err, want)
		}
	}
}

func TestPlainObjectNeedsPartsThatGeneratedCodeCanKeep(t *testing.T) {
	parse := func(path, schema string) openapi.Field {
		f := openapi.Field{Path: path, Schema: new(openapi.Object)}
		if err := yaml.Unmarshal([]byte(schema), f.Schema); err != nil {
			t.Fatal(err)
		}
		return f
	}

	const optional, required = `{type: object, default: null}`, `{type: object, default: null, required: [a]}`
	for _, c := range []struct{ object, part, want string }{
		{required, `{type: integer, minimum: 1, maximum: 9}`, ""},
		{required, `{type: integer, minimum: 0, maximum: 9}`, "whether added.a is missing"},
		{required, `{type: string}`, "has no limits at added.a"},
		{required, `{type: string, maxLength: 9, x-secret: text}`, "because of x-secret"},
		{optional, `{type: string, maxLength: 9}`, "has no default at added.a"},
		{optional, `{type: boolean, default: true}`, "can't be turned on"},
		{`{type: object, required: [a]}`, `{type: string, maxLength: 9}`, "must have the default null"},
	} {
		added := parse("added", c.object)
		added.Nullable = true
		added.Parts = []openapi.Field{parse("added.a", c.part)}
		added.Parts[0].Required = added.Schema.Has("required")

		_, err := writeSettings([]openapi.Setting{{Field: added, Customers: "none"}})
		if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
