package applycmd

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/yamlfile"
	"github.com/omnisales/edgerelay/relay/events/canonical"
)

// editor returns the YAML of a field, such as auth.password or plugins.0.name, or nil to leave the field out. It calls
// nodeOf for a value that it doesn't change.
type editor func(path string, raw []byte) (*yaml.Node, error)

func unedited(path string, raw []byte) (*yaml.Node, error) { return nodeOf(path, raw, unedited) }

// nodeOf turns JSON into YAML. edit makes the members and elements.
func nodeOf(path string, raw []byte, edit editor) (*yaml.Node, error) {
	switch raw[0] {
	case '{':
		return mappingOf(path, raw, edit)
	case '[':
		return sequenceOf(path, raw, edit)
	case '"':
		text, err := stringOf(path, raw)
		return textNode(escape(text)), err
	}
	return &yaml.Node{Kind: yaml.ScalarNode, Value: string(raw)}, nil
}

func mappingOf(path string, raw []byte, edit editor) (*yaml.Node, error) {
	n := &yaml.Node{Kind: yaml.MappingNode}
	err := canonical.EachMember(raw, func(key string, raw []byte) error {
		value, err := edit(childPath(path, key), raw)
		if value != nil {
			n.Content = append(n.Content, textNode(key), value)
		}
		return err
	})
	return n, withPath(path, err)
}

func sequenceOf(path string, raw []byte, edit editor) (*yaml.Node, error) {
	n := &yaml.Node{Kind: yaml.SequenceNode}
	fitsOnALine := len(raw) <= 80 && !bytes.ContainsRune(raw, '{')
	if fitsOnALine {
		n.Style = yaml.FlowStyle
	}

	err := canonical.EachElement(raw, func(raw []byte) error {
		element, err := edit(childPath(path, strconv.Itoa(len(n.Content))), raw)
		n.Content = append(n.Content, element)
		return err
	})
	return n, withPath(path, err)
}

// stringOf returns the text of a JSON string, and "" for other values.
func stringOf(path string, raw []byte) (text string, err error) {
	if raw[0] != '"' {
		return "", nil
	}

	raw, _, err = canonical.Append(nil, raw)
	if err != nil {
		return "", withPath(path, err)
	}
	if canonical.HasLoneSurrogate(raw) {
		return "", notWritable(path, "has half a character (a lone surrogate)")
	}

	err = json.Unmarshal(raw, &text)
	return text, err
}

func childPath(path, name string) string {
	if path == "" {
		return name
	}
	return path + "." + name
}

// withPath names the field in an error of the JSON parser. It returns other errors unchanged.
func withPath(path string, err error) error {
	if e, ok := errors.AsType[*canonical.Error](err); ok {
		return notWritable(canonical.JoinPath(path, e.Path), e.Reason)
	}
	return err
}

func notWritable(path, reason string) error {
	return fmt.Errorf("the stored field %q %s, so it can't be written as YAML; correct it on the node", path, reason)
}

// misread matches texts that would not be read back in the style that the encoder chooses.
var misread = regexp.MustCompile(`^(\s|<<$|-?\d[\d.eE+-]*$)|[\x{85}\x{2028}\x{2029}]|\n\n$`)

func textNode(s string) *yaml.Node {
	n := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: s}
	if misread.MatchString(s) || booleans[strings.ToLower(s)] != "" || yamlfile.PastedCharacter(n) != "" {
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
