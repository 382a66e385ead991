// Package yamlfile parses YAML that people write, and finds the line and the remedy of a mistake in its syntax.
package yamlfile

import (
	"bytes"
	"io"
	"regexp"
	"slices"
	"sort"
	"strings"

	"go.yaml.in/yaml/v4"
)

var (
	// needsQuotes matches a line with a value that YAML probably takes for syntax.
	needsQuotes = regexp.MustCompile(`[\[{,].*\$\{|[\[ ][*!@%&\x60]|: [|>,?]\S|: .*: |\]:\d`)
	badIndent   = regexp.MustCompile(`^[ -]*\t`)
	anchorName  = regexp.MustCompile(`anchor '.*'`) // it may be a password that starts with *
	errorPrefix = regexp.MustCompile(`^yaml: (line \d+: )?`)
)

// Mistake says why a text is not YAML.
type Mistake struct {
	Line   int
	Reason string // in the parser's words
	Remedy string
}

// Parse returns the documents of a text, or its first mistake.
func Parse(text []byte) ([]*yaml.Node, *Mistake) {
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

	// If the first key lacks its colon or the space after it, the parser reads a text, and fails only at the next key.
	if before, _ := decodeAll(bytes.Join(lines[:i], nil)); len(before) == 1 && before[0].Tag == "!!str" {
		i = min(i, before[0].Line-1)
	}

	// The parser may stumble over an invisible character only in a later line.
	pasted := slices.IndexFunc(lines[:i+1], invisibleInSyntax.Match)
	reason := anchorName.ReplaceAllString(errorPrefix.ReplaceAllString(err.Error(), ""), "anchor")

	remedy := "check the indentation, colons and quotes"
	switch {
	case bytes.Contains(text, []byte("\n<<<<<<< ")):
		remedy = "resolve the merge conflict"
	case pasted >= 0:
		i = pasted
		remedy = replaceInvisible(string(lines[i]))
	case anyInvisible.Match(lines[i]):
		remedy = replaceInvisible(string(lines[i]))
	case bytes.ContainsAny(lines[i], "“”„‘–"):
		remedy = "replace typographic quotes and dashes with plain ones, or put the value in single quotes"
	case bytes.HasPrefix(lines[i], []byte("%")):
		remedy = "remove the line"
	case bytes.HasPrefix(lines[i], []byte("```")):
		remedy = "remove the lines with ``` of Markdown"
	case badIndent.Match(lines[i]):
		remedy = "replace tabs with plain spaces"
	case needsQuotes.Match(lines[i]) || strings.Contains(reason, "escape"):
		remedy = "put the value in single quotes"
	}
	return nil, &Mistake{Line: i + 1, Reason: reason, Remedy: remedy}
}

func decodeAll(text []byte) ([]*yaml.Node, error) {
	var documents []*yaml.Node
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	for {
		var document yaml.Node
		err := decoder.Decode(&document)
		if err == io.EOF {
			return documents, nil
		}
		if err != nil {
			return nil, err
		}

		documents = append(documents, document.Content...)
	}
}

// IsNull reports whether a node has no value.
func IsNull(n *yaml.Node) bool { return n.ShortTag() == "!!null" }

// Resolve returns the node that an alias stands for, and any other node itself.
func Resolve(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}
