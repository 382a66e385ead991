package yamlfile

import (
	"fmt"
	"regexp"
	"strings"
	"unicode/utf16"

	"go.yaml.in/yaml/v3"
)

// The parser takes private-use characters for letters. They exist only between the repairs and restore.
const (
	filler  = "\uE000"
	standIn = 0xF0000 // added to a character that the parser refuses, or takes for the end of a line
)

// repairs rewrite forms that the parser refuses, although most of them are valid YAML 1.2. Line numbers don't change.
var repairs = []struct {
	from *regexp.Regexp
	to   string
}{
	{regexp.MustCompile(`([\[,\s])(:\S)`), "${1}" + filler + "${2}"},           // a leading colon, as in [::1/128]
	{regexp.MustCompile(`(\\\\)|\\(/)`), "${1}${2}"},                           // JSON's escaped slash
	{regexp.MustCompile(`(?m)^%.*`), ""},                                       // a directive, such as %YAML 1.2
	{regexp.MustCompile(`(?m)^[ \t]*(#.*)?\r?$`), ""},                          // tabs in a line without content
	{regexp.MustCompile(`(?m)^( +| *- *)\t+`), "${1} "},                        // tabs after the indentation
	{regexp.MustCompile(`(?m)(:\s*\n)(\[|[\w/"']\S*[^\s:]\r?$)`), "${1} ${2}"}, // a value below its key, not indented

	{regexp.MustCompile(`(?m)^([\w-]+: +)([,}])`), "${1}" + filler + "${2}"}, // punctuation starts a value
	{regexp.MustCompile(`\A(\s*)\.\.\.(\s)`), "${1}${2}"},                    // an end before the first document
	{regexp.MustCompile(`(?m)^\.\.\.(\s)`), "---${1}"},                       // a document without a start, after an end
}

var (
	anchor        = regexp.MustCompile(`(?m)^ *(?:[\w<-]+:|-) +&(\S+)`)
	anchorOrAlias = regexp.MustCompile(`[&*][^\s,\]}]+`)
	surrogatePair = regexp.MustCompile(`\\\\|(?i:\\ud[89ab][\da-f]{2}\\ud[c-f][\da-f]{2})`) // or an escaped backslash

	// refused matches control characters, and the question mark, which the parser refuses in [a?b].
	refused = regexp.MustCompile(`[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\x{2028}\x{2029}\x{fffe}\x{ffff}?]`)
)

// ParseLeniently does the same as Parse, but also accepts some unusual forms that existing configuration files of
// nodes may have. It doesn't change the meaning of a text that Parse accepts.
func ParseLeniently(text []byte) ([]*yaml.Node, *Mistake) {
	if documents, err := decodeAll(text); err == nil {
		return documents, nil
	}

	repaired := string(text)
	for _, r := range repairs {
		repaired = r.from.ReplaceAllString(repaired, r.to)
	}
	repaired = renameAnchors(repaired)
	repaired = surrogatePair.ReplaceAllStringFunc(repaired, joinSurrogates)
	repaired = refused.ReplaceAllStringFunc(repaired, func(c string) string { return string(standIn + []rune(c)[0]) })

	documents, mistake := Parse([]byte(repaired))
	restore(documents)
	return documents, mistake
}

// renameAnchors spells the names of anchors in hexadecimal, because the parser refuses names such as eu.west.
func renameAnchors(text string) string {
	unusual := map[string]bool{}
	for _, match := range anchor.FindAllStringSubmatch(text, -1) {
		_, err := decodeAll([]byte("&" + match[1] + " value"))
		unusual[match[1]] = err != nil
	}

	return anchorOrAlias.ReplaceAllStringFunc(text, func(use string) string {
		if !unusual[use[1:]] {
			return use
		}
		return fmt.Sprintf("%c%x", use[0], use[1:])
	})
}

// joinSurrogates returns the character that JSON writes as two escapes, such as an emoji.
func joinSurrogates(escapes string) string {
	var high, low rune
	if _, err := fmt.Sscanf(escapes, `\u%x\u%x`, &high, &low); err != nil {
		return escapes
	}
	return string(utf16.DecodeRune(high, low))
}

// restore removes the private-use characters of the repairs from the values.
func restore(nodes []*yaml.Node) {
	original := func(r rune) rune {
		if r >= standIn {
			return r - standIn
		}
		return r
	}

	for _, n := range nodes {
		n.Value = strings.Map(original, strings.ReplaceAll(n.Value, filler, ""))
		restore(n.Content)
	}
}
