package applycmd

import (
	"bytes"
	"cmp"
	"fmt"
	"reflect"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/yamlfile"
	"github.com/omnisales/edgerelay/sdk/client"
)

var bareColor = regexp.MustCompile(`\bcolor: +#[0-9a-fA-F]{6}\b`)

// parseYAML returns the documents of a file.
func parseYAML(file string, text []byte) ([]*yaml.Node, error) {
	documents, mistake := yamlfile.Parse(text)
	if mistake != nil {
		return nil, place{file, mistake.Line}.errorf("invalid YAML (%s); %s", mistake.Reason, mistake.Remedy)
	}

	for _, d := range documents {
		for _, n := range append([]*yaml.Node{d}, d.Content...) {
			if remedy := yamlfile.PastedCharacter(n); remedy != "" {
				return nil, place{file, n.Line}.errorf("%s", remedy)
			}
		}
	}
	return documents, nil
}

// linesWithTraps returns, by number, the lines in which YAML may take a value for a comment, or a negation for a tag.
func linesWithTraps(text []byte) map[int][]rune {
	lines := map[int][]rune{}
	for i, line := range bytes.Split(text, []byte("\n")) {
		if bytes.ContainsAny(line, "!#") {
			lines[i+1] = bytes.Runes(line)
		}
	}
	return lines
}

// isCut reports whether YAML has silently dropped the start of a value in such a line.
func isCut(n *yaml.Node, line []rune) bool {
	rest := line[min(n.Column-1, len(line)):]
	start := strings.TrimSpace(string(rest[:min(len(rest), 40)]))
	if strings.HasPrefix(start, "#") {
		return bareColor.MatchString(string(line))
	}
	return strings.HasPrefix(start, "!") && !strings.HasPrefix(start, "!!") || !strings.HasPrefix(n.ShortTag(), "!!")
}

// freeText matches the fields that people read.
var freeText = regexp.MustCompile(`\.(name|title|description)$`)

// checkTraps returns an error for a key or value that YAML reads differently than it looks. If the writer may have
// meant it that way, it only adds a warning. t is the type of the value, or of the mapping that has the key.
func (r *reader) checkTraps(n *yaml.Node, t reflect.Type, field string) error {
	pasted := yamlfile.PastedCharacter(n)
	remedy := pasted
	if t.Kind() == reflect.String || t == anyType {
		remedy = cmp.Or(pasted, yamlfile.DroppedText(n, r.lines[n.Line]))
	}
	if remedy == "" {
		return nil
	}

	mayBeMeant := t == anyType || freeText.MatchString(field) || pasted == "" && n.Value != ""
	if !mayBeMeant {
		return r.at(n).errorf("%s", remedy)
	}

	r.vars.noticed = append(r.vars.noticed, client.Warning{Message: fmt.Sprintf("%s: %s", r.at(n), remedy)})
	return nil
}

// textOf returns the text of a mapping's member, or "".
func textOf(mapping *yaml.Node, key string) string {
	for i := 1; i < len(mapping.Content); i += 2 {
		if mapping.Content[i-1].Value == key {
			return yamlfile.Resolve(mapping.Content[i]).Value
		}
	}
	return ""
}
