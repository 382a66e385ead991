package yamlfile

import (
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

// filler is a private-use character, which the parser takes for a letter. It is removed from the parsed values.
const filler = "\uE000"

// repairs rewrite forms that the parser refuses, although most of them are valid YAML 1.2. Line numbers don't change.
var repairs = []struct {
	from *regexp.Regexp
	to   string
}{
	{regexp.MustCompile(`([\[,\s])(:\S)`), "${1}" + filler + "${2}"},           // a leading colon, as in [::1/128]
	{regexp.MustCompile(`(\\\\)|\\(/)`), "${1}${2}"},                           // JSON's escaped slash
	{regexp.MustCompile(`(?m)^%.*`), ""},                                       // a directive, such as %YAML 1.2
	{regexp.MustCompile(`(?ms)(^\w.*?)^\.\.\.\s.*`), "${1}"},                   // text after the end of the document
	{regexp.MustCompile(`(?m)^[ \t]*(#.*)?\r?$`), ""},                          // tabs in a line without content
	{regexp.MustCompile(`(?m)^( +| *- *)\t+`), "${1} "},                        // tabs after the indentation
	{regexp.MustCompile(`(?m)(:\s*\n)(\[|[\w/"']\S*[^\s:]\r?$)`), "${1} ${2}"}, // a value below its key, not indented

	// A control character in a comment, as after a wrong conversion of the encoding.
	{regexp.MustCompile(`[ \t]#.*[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\x{2028}\x{2029}].*`), ""},
}

// ParseLeniently does the same as Parse, but also accepts some unusual forms that existing configuration files of
// nodes may have. It doesn't change the meaning of a text that Parse accepts.
func ParseLeniently(text []byte) ([]*yaml.Node, *Mistake) {
	if documents, err := decodeAll(text); err == nil {
		return documents, nil
	}

	for _, r := range repairs {
		text = r.from.ReplaceAll(text, []byte(r.to))
	}

	documents, mistake := Parse(text)
	removeFiller(documents)
	return documents, mistake
}

func removeFiller(nodes []*yaml.Node) {
	for _, n := range nodes {
		n.Value = strings.ReplaceAll(n.Value, filler, "")
		removeFiller(n.Content)
	}
}
