package yamlfile

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
)

// Text from web pages and word processors has these characters. YAML takes them for letters.
const (
	zeroWidth = `\x{200b}\x{2060}\x{feff}`
	invisible = `[\x{a0}\x{2000}-\x{200a}\x{200e}\x{202a}\x{202c}\x{202f}\x{3000}` + zeroWidth + `]`
)

var (
	anyInvisible = regexp.MustCompile(invisible)

	// invisibleInSyntax matches such a character in the indentation, or next to the colon of a key.
	invisibleInSyntax = regexp.MustCompile(`^[ -]*(?:[\w-]+: *)?` + invisible + `|^[ \w-]+` + invisible + `:`)
	invisibleInValue  = regexp.MustCompile(invisible + `(?:#|$)|[` + zeroWidth + `]`)
	typographicQuotes = regexp.MustCompile(`^[“„”‘].*[”“’"']$`)
	tightComment      = regexp.MustCompile(`^\s+#[^\s#]`)
)

// replaceInvisible returns the remedy for the first invisible character of a text.
func replaceInvisible(text string) string {
	r, _ := utf8.DecodeRuneInString(anyInvisible.FindString(text))
	if unicode.IsSpace(r) {
		return fmt.Sprintf("replace the no-break or typographic space (%U) with a plain space", r)
	}
	return fmt.Sprintf("remove the invisible zero-width character (%U)", r)
}

// PastedCharacter returns the remedy for a key or value that has invisible characters or typographic quotes in the
// place of YAML's syntax, or "". A text in plain quotes may have any character.
func PastedCharacter(n *yaml.Node) string {
	isASCII := utf8.RuneCountInString(n.Value) == len(n.Value)

	switch {
	case n.Style != 0 || isASCII:
		return ""
	case invisibleInSyntax.MatchString(n.Value) || invisibleInValue.MatchString(n.Value):
		return replaceInvisible(n.Value) + ", or put the text in single quotes"
	case typographicQuotes.MatchString(n.Value):
		return "replace the typographic quotes with plain ones, or put the text in single quotes"
	}
	return ""
}

// DroppedText returns the remedy for a value of which YAML has probably taken a part for a comment, an anchor or a
// tag, or "". line is the line of the value. The remedy doesn't repeat the value, which may be a secret.
func DroppedText(n *yaml.Node, line []rune) string {
	const remedy = "put the value in single quotes, because "

	rest := line[min(n.Column-1+utf8.RuneCountInString(n.Value), len(line)):]
	rest = rest[:min(len(rest), 40)]
	isUnknownTag := !strings.HasPrefix(n.Tag, "!!") || n.Value == "" && n.Tag != "!!null" && n.Tag != "!!str"

	switch {
	case n.Kind != yaml.ScalarNode:
		return ""
	case isUnknownTag:
		return remedy + "it starts with !"
	case n.Style == 0 && n.Value == "" && n.Anchor != "":
		return remedy + "it starts with &"
	case n.Style == 0 && tightComment.MatchString(string(rest)):
		return remedy + "# starts a comment; if it is a comment, add a space after #"
	}
	return ""
}
