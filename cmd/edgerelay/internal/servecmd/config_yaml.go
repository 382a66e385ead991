package servecmd

import (
	"bytes"
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
	"go.yaml.in/yaml/v3"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/yamlfile"
	"github.com/omnisales/edgerelay/relay/input/userinput"
)

// member is the value of a key in a configuration file.
type member struct {
	key    string
	line   int // of the key
	value  *yaml.Node
	merged bool // it is below the key <<
}

// readDocuments returns the members of each document.
func readDocuments(text []byte) ([][]member, error) {
	content := userinput.Trim(text)
	blanks := text[:bytes.Index(text, content)]

	documents, wrong := yamlfile.ParseLeniently(slices.Concat(blanks, content))
	if wrong != nil || len(bytes.Trim(blanks, " \r\n")) > 0 { // the first line may be the only indented one
		breaks := bytes.Repeat([]byte("\n"), bytes.Count(blanks, []byte("\n")))
		var again *yamlfile.Mistake
		if documents, again = yamlfile.ParseLeniently(slices.Concat(breaks, content)); again != nil {
			wrong = cmp.Or(wrong, again)
			return nil, notYAML(wrong.Line, wrong.Remedy+" ("+wrong.Reason+")")
		}
	}

	all := make([][]member, len(documents))
	for i, document := range documents {
		if yamlfile.IsNull(document) {
			continue
		}

		members, err := membersOf(document)
		if err != nil {
			return nil, err
		}
		all[i] = members
	}
	return all, nil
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
