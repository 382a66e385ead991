package applycmd

import (
	"bytes"
	"io"
	"regexp"
	"sort"
	"strings"

	"go.yaml.in/yaml/v3"
)

var (
	bareColor = regexp.MustCompile(`\bcolor: +#[0-9a-fA-F]{6}\b`)
	// needsQuotes matches a line with a value that YAML probably takes for syntax.
	needsQuotes = regexp.MustCompile(`[\[{,].*\$\{|[\[ ][*!@%]|: .*: `)
	badIndent   = regexp.MustCompile(`^ *\t|\x{a0}`)
	errorPrefix = regexp.MustCompile(`^yaml: (line \d+: )?`)
)

// parseYAML returns the documents of a file.
func parseYAML(file string, text []byte) ([]*yaml.Node, error) {
	documents, err := decodeAll(text)
	if err == nil {
		return documents, nil
	}
	// The parser often names the start of the surrounding list, or no line. So find the line that causes the error.
	lines := bytes.SplitAfter(text, []byte("\n"))
	i := sort.Search(len(lines)-1, func(i int) bool {
		_, early := decodeAll(bytes.Join(lines[:i+1], nil))
		return early != nil && early.Error() == err.Error()
	})
	remedy := "check the indentation, colons and quotes"
	switch {
	case bytes.Contains(text, []byte("\n<<<<<<< ")):
		remedy = "resolve the merge conflict"
	case badIndent.Match(lines[i]):
		remedy = "replace tabs and no-break spaces with plain spaces"
	case needsQuotes.Match(lines[i]):
		remedy = "put the value in single quotes"
	}
	return nil, place{file, i + 1}.errorf("invalid YAML (%s); %s", errorPrefix.ReplaceAllString(err.Error(), ""), remedy)
}

func decodeAll(text []byte) (documents []*yaml.Node, err error) {
	for d := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var document yaml.Node
		if err := d.Decode(&document); err == io.EOF {
			return documents, nil
		} else if err != nil {
			return nil, err
		}
		documents = append(documents, document.Content...)
	}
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

func isNull(n *yaml.Node) bool { return n.ShortTag() == "!!null" }

// resolve returns the node that an alias stands for, and any other node itself.
func resolve(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

// textOf returns the text of a mapping's member, or "".
func textOf(mapping *yaml.Node, key string) string {
	for i := 1; i < len(mapping.Content); i += 2 {
		if mapping.Content[i-1].Value == key {
			return resolve(mapping.Content[i]).Value
		}
	}
	return ""
}
