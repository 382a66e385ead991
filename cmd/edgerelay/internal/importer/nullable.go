package importer

import (
	"bytes"
	"encoding/json"
	"slices"
)

// withNullable returns a schema in which OpenAPI's "nullable": true, which JSON Schema ignores, allows null.
func withNullable(source json.RawMessage) json.RawMessage {
	var doc any
	d := json.NewDecoder(bytes.NewReader(source))
	d.UseNumber()
	if !bytes.Contains(source, []byte(`"nullable"`)) || d.Decode(&doc) != nil {
		return source
	}
	allowNull(doc)
	text, _ := json.Marshal(doc) // it was decoded from JSON
	return text
}

// allowNull changes a schema or a list of schemas in place.
func allowNull(v any) {
	list, _ := v.([]any)
	for _, element := range list {
		allowNull(element)
	}
	s, _ := v.(map[string]any)
	for key, value := range s {
		switch key {
		case "const", "enum", "default", "example", "examples": // data
		case "properties", "patternProperties", "definitions", "$defs": // their keys are not keywords
			named, _ := value.(map[string]any)
			for _, sub := range named {
				allowNull(sub)
			}
		default:
			allowNull(value)
		}
	}
	if s["nullable"] != true {
		return
	}
	if name, ok := s["type"].(string); ok {
		s["type"] = []any{name}
	}
	for key, null := range map[string]any{"type": "null", "enum": nil} {
		if list, ok := s[key].([]any); ok && !slices.Contains(list, null) {
			s[key] = append(list, null)
		}
	}
	others := map[string]any{} // the other keywords that can refuse null
	for _, key := range []string{"$ref", "allOf", "anyOf", "oneOf", "not", "const"} {
		if value, ok := s[key]; ok {
			others[key] = value
			delete(s, key)
		}
	}
	if len(others) > 0 {
		s["anyOf"] = []any{others, map[string]any{"type": "null"}}
	}
}
