package applycmd

import (
	"bytes"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/yamlfile"
)

var bareColor = regexp.MustCompile(`\bcolor: +#[0-9a-fA-F]{6}\b`)

// parseYAML returns the documents of a file.
func parseYAML(file string, text []byte) ([]*yaml.Node, error) {
	documents, mistake := yamlfile.Parse(text)
	if mistake != nil {
		return nil, place{file, mistake.Line}.errorf("invalid YAML (%s); %s", mistake.Reason, mistake.Remedy)
	}
	return documents, nil
}

// linesWithTraps returns, by number, the lines in which YAML may take a color for a comment, or a negation for a tag.
func linesWithTraps(text []byte) map[int][]rune {
	lines := map[int][]rune{}
	for i, line := range bytes.Split(text, []byte("\n")) {
		if bytes.ContainsRune(line, '!') || bareColor.Match(line) {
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

// textOf returns the text of a mapping's member, or "".
func textOf(mapping *yaml.Node, key string) string {
	for i := 1; i < len(mapping.Content); i += 2 {
		if mapping.Content[i-1].Value == key {
			return yamlfile.Resolve(mapping.Content[i]).Value
		}
	}
	return ""
}
