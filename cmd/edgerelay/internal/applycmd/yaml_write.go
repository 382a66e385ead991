package applycmd

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/omnisales/edgerelay/relay/canonical"
)

// editor returns the YAML of a field, such as auth.password or plugins.0.name, or nil to leave the field out. It calls
// nodeOf for a value that it doesn't change.
type editor func(path string, raw []byte) *yaml.Node

func unedited(path string, raw []byte) *yaml.Node { return nodeOf(path, raw, unedited) }

// nodeOf turns valid JSON into YAML. edit makes the members and elements.
func nodeOf(path string, raw []byte, edit editor) *yaml.Node {
	if path != "" {
		path += "."
	}
	n := &yaml.Node{Kind: yaml.ScalarNode}
	switch raw[0] {
	case '{':
		n.Kind = yaml.MappingNode
		_ = canonical.EachMember(raw, func(key string, raw []byte) error {
			if value := edit(path+key, raw); value != nil {
				n.Content = append(n.Content, textNode(key), value)
			}
			return nil
		})
	case '[':
		if n.Kind = yaml.SequenceNode; len(raw) <= 80 && !bytes.ContainsRune(raw, '{') {
			n.Style = yaml.FlowStyle
		}
		_ = canonical.EachElement(raw, func(raw []byte) error {
			n.Content = append(n.Content, edit(fmt.Sprint(path, len(n.Content)), raw))
			return nil
		})
	case '"':
		return textNode(escape(stringOf(raw)))
	default:
		n.Value = string(raw)
	}
	return n
}

// stringOf returns the text of a JSON string, and "" for other values.
func stringOf(raw []byte) (s string) {
	_ = json.Unmarshal(raw, &s)
	return s
}

// misread matches texts that would not be read back in the style that the encoder chooses.
var misread = regexp.MustCompile(`^(\s|<<$|-?\d[\d.eE+-]*$)|[\x{85}\x{2028}\x{2029}]|\n\n$`)

func textNode(s string) *yaml.Node {
	n := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: s}
	if misread.MatchString(s) || booleans[strings.ToLower(s)] != "" {
		n.Style = yaml.DoubleQuotedStyle
	}
	return n
}

// encodeSection returns a file with one key. Empty lines separate the entries of a list.
func encodeSection(key string, value *yaml.Node) ([]byte, error) {
	b := bytes.NewBufferString("# yaml-language-server: $schema=" + schemaFile + "\n")
	e := yaml.NewEncoder(b)
	e.SetIndent(2)
	if err := e.Encode(map[string]*yaml.Node{key: value}); err != nil {
		return nil, err
	}
	err := e.Close()
	text := bytes.ReplaceAll(b.Bytes(), []byte("\n  - "), []byte("\n\n  - "))
	return bytes.Replace(text, []byte(key+":\n\n"), []byte(key+":\n"), 1), err
}
