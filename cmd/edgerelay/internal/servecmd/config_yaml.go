package servecmd

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
	"go.yaml.in/yaml/v4"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/yamlfile"
)

// member is the value of a key in a configuration file.
type member struct {
	key    string
	line   int // of the key
	value  *yaml.Node
	merged bool // it is below the key <<
}

// readMembers returns the members of a configuration file.
func readMembers(text []byte) ([]member, error) {
	documents, wrong := yamlfile.Parse(text)
	if wrong != nil {
		return nil, notYAML(wrong.Line, wrong.Remedy+" ("+wrong.Reason+")")
	}

	switch documents = slices.DeleteFunc(documents, yamlfile.IsNull); len(documents) {
	case 0:
		return nil, nil
	case 1:
		return membersOf(documents[0])
	}
	return nil, fmt.Errorf("line %d starts a second document; remove the --- before it", documents[1].Line)
}

// membersOf returns the members of a mapping in their order, including those that it merges with <<.
func membersOf(mapping *yaml.Node) ([]member, error) {
	if mapping.Kind != yaml.MappingNode {
		remedy := cmp.Or(yamlfile.PastedCharacter(mapping), "write a key, a colon, a space and the value")
		return nil, notYAML(mapping.Line, remedy)
	}

	var members []member
	lines := map[string]int{}
	for pair := range slices.Chunk(mapping.Content, 2) {
		key := pair[0]
		value := pair[1]
		if remedy := yamlfile.PastedCharacter(key); remedy != "" {
			return nil, notYAML(key.Line, remedy)
		}
		if first, repeated := lines[key.Value]; repeated {
			return nil, notYAML(key.Line, fmt.Sprintf("%s is already set in line %d; remove one", key.Value, first))
		}
		lines[key.Value] = key.Line

		// The check refuses {{name}} from a template, and a mapping that contains itself.
		if value.Kind != yaml.ScalarNode && value.Decode(new(any)) != nil {
			return nil, notYAML(key.Line, "give "+key.Value+" a plain value, or put the value in single quotes")
		}
		if key.ShortTag() != "!!merge" {
			members = append(members, member{key: key.Value, line: key.Line, value: value})
			continue
		}

		merged, err := membersOf(yamlfile.Resolve(value))
		if err != nil {
			return nil, err
		}
		for _, m := range merged {
			m.merged = true
			members = append(members, m)
		}
	}
	return members, nil
}

func notYAML(line int, remedy string) error {
	return fmt.Errorf(`line %d is not YAML as in "http-addr: 127.0.0.1:8080": %s`, line, remedy)
}

// isNested reports whether the value is a mapping, or a list of several items for a flag that takes one path.
func (m member) isNested(f *kong.Flag) bool {
	n := yamlfile.Resolve(m.value)
	return n.Kind == yaml.MappingNode || len(n.Content) > 1 && isPath(f)
}

// flagText returns the value in the format of its flag. A number that stands alone after the key of a text flag keeps
// its spelling, because node 007 and node 7 are different.
func (m member) flagText(f *kong.Flag) string {
	n := m.value
	isNumber := n.Tag == "!!int" || n.Tag == "!!float"
	standsAlone := !m.merged && n.Anchor == "" && n.Style&yaml.TaggedStyle == 0
	if isNumber && standsAlone && f.Target.Kind() == reflect.String {
		return n.Value
	}

	n = yamlfile.Resolve(n)
	if f.Target.CanInt() && leadingZeros.MatchString(n.Value) { // the library would read an octal number
		return n.Value
	}
	if n.Kind != yaml.SequenceNode {
		return valueText(n)
	}

	items := make([]string, len(n.Content))
	for i, item := range n.Content {
		items[i] = valueText(item)
	}
	return strings.Join(items, ",")
}

// valueText returns a value as a flag takes it, such as 1000 for 1_000.
func valueText(n *yaml.Node) string {
	n = yamlfile.Resolve(n)

	// The library would also rewrite names such as 2025-01-16, 1e3 and 089.
	isName := n.Tag == "!!timestamp" || n.Tag == "!!float" && !strings.Contains(n.Value, ".")
	var value any
	if isName || n.Decode(&value) != nil {
		return n.Value
	}
	return fmt.Sprint(value)
}

// needsQuotes reports whether YAML would read a text without quotes as something else.
func needsQuotes(text string) bool {
	written, err := yaml.Marshal(text)
	return err != nil || string(written) != text+"\n"
}
