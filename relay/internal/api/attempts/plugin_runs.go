package attempts

import (
	"encoding/json"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// PluginRunJSON is the JSON of a plugin's result in an attempt or a dry run.
type PluginRunJSON struct {
	Name         string            `json:"name"`
	Version      int               `json:"version"`
	Decision     string            `json:"decision"`
	Reason       string            `json:"reason"`
	Logs         []relay.PluginLog `json:"logs"`
	DurationUS   int64             `json:"duration_us"`
	PluginBodies                   // if they were requested
}

// PluginBodies has the input and output of a plugin as canonical JSON. Output is null if the plugin did not change the
// body. A raw output has a type. It is a JSON string if it is UTF-8, and otherwise in OutputBase64.
type PluginBodies struct {
	Input        json.RawMessage `json:"input,omitempty"`
	Output       json.RawMessage `json:"output,omitempty"`
	OutputType   string          `json:"output_type,omitempty"`
	OutputBase64 []byte          `json:"output_base64,omitempty"`
}

// NewPluginRunJSON returns the JSON of a step, without its bodies.
func NewPluginRunJSON(s *relay.PluginStep) PluginRunJSON {
	return PluginRunJSON{
		Name:       s.Name,
		Version:    s.Version,
		Decision:   s.Decision,
		Reason:     s.Reason,
		Logs:       web.OrEmpty(s.Logs),
		DurationUS: s.DurationUS,
	}
}

// NewPluginRunsJSON is NewPluginRunJSON for all steps of a chain.
func NewPluginRunsJSON(steps []relay.PluginStep) []PluginRunJSON {
	items := make([]PluginRunJSON, len(steps))
	for i := range steps {
		items[i] = NewPluginRunJSON(&steps[i])
	}
	return items
}
