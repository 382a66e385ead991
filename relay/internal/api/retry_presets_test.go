package api

import (
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay/internal/api/webhooks"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
)

// The OpenAPI document names all retry presets.
func TestPresetsAreDescribed(t *testing.T) {
	doc, _ := loadDocument(t)
	d := drift{t, doc}
	want := []any{webhooks.DefaultPreset}
	for _, p := range retry.Presets {
		want = append(want, p.Name)
	}
	if got := d.at("#/components/schemas/RetryInput/properties/preset").(object)["enum"].([]any); !slices.Equal(got, want) {
		t.Errorf("described are %v, there are %v", got, want)
	}
}
