package commandtest_test

import (
	"encoding/json"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v4"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func toJSON(t *testing.T, v any) string {
	text, err := json.Marshal(v)
	must(t, err)
	return string(text)
}

func TestExportWritesTheSchema(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		want := servertest.ReadFile(t, "cmd/edgerelay/internal/applycmd/edgerelay.schema.json")
		if got := export(t, servertest.Start(t))["edgerelay.schema.json"]; got != want {
			t.Errorf("the exported schema is %.200q", got)
		}
	})
}

// validate checks a file as an editor does.
func validate(t *testing.T, text string) error {
	schema, err := jsonschema.NewCompiler().Compile("../applycmd/edgerelay.schema.json")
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
