// Package typescript turns a TypeScript or JavaScript file and its imports into one script.
package typescript

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/evanw/esbuild/pkg/api"

	"github.com/omnisales/edgerelay/plugins/javascript"
)

// Strip returns the JavaScript of a TypeScript file. It removes types and does not check them. Statements keep their
// lines, so that the line of an error is the same in both files. Strip reads no other file.
func Strip(file string, source []byte) ([]byte, error) {
	if !utf8.Valid(source) { // esbuild would replace the invalid bytes
		return nil, fmt.Errorf("%s: %w", file, errEncoding)
	}
	r := api.Transform(string(source), api.TransformOptions{
		Loader: api.LoaderTS, Sourcefile: file, Target: api.ES2023, TsconfigRaw: "{}",
		MinifyWhitespace: true, LegalComments: api.LegalCommentsNone, Charset: api.CharsetUTF8,
		Sourcemap: api.SourceMapExternal, SourcesContent: api.SourcesContentExclude,
	})
	if len(r.Errors) > 0 {
		return nil, errorOf(r.Errors[0])
	}

	_, mappings, err := parseSourceMap(r.Map)
	if err != nil {
		return nil, err
	}
	return align(string(r.Code), mappings, nil), nil
}

func errorOf(m api.Message) error {
	if m.Location == nil {
		return errors.New(m.Text)
	}
	return fmt.Errorf("%s:%d:%d: %s", m.Location.File, m.Location.Line, m.Location.Column+1, m.Text)
}

// mapping says where a token of the output stands in a source. Lines and columns start at 0, and columns count UTF-16
// units.
type mapping struct{ line, column, source, sourceLine, sourceColumn int }

// align moves the code's tokens to their lines in the source, and to their columns if there is room. sources has the
// files of a bundle, and is nil for a single file.
func align(code string, mappings []mapping, sources []string) []byte {
	out := layout{sources: sources, source: -1, keepsColumns: true}
	var line, column int // in code
	for at, c := range code {
		for len(mappings) > 0 && mappings[0].line == line && mappings[0].column == column {
			if mayBreak(code[:at], code[at:]) {
				out.moveToLine(mappings[0])
			}
			out.moveToColumn(mappings[0])
			mappings = mappings[1:]
		}

		out.write(c)
		column += utf16.RuneLen(c)
		if c == '\n' || c == '\u2028' || c == '\u2029' { // in a template
			line++
			column = 0
		}
	}
	return out.text.Bytes()
}

// layout is the output of align.
type layout struct {
	text    bytes.Buffer
	sources []string

	source, line, column int  // the place that the end of text stands for
	keepsColumns         bool // false in libraries and data, to save room
}

// maxEmptyLines is about the length of a source comment, which replaces a longer gap.
const maxEmptyLines = 60

func (l *layout) moveToLine(m mapping) {
	gap := m.sourceLine - l.line
	jumps := m.source != l.source || gap < 0 || gap > maxEmptyLines

	switch {
	case jumps && l.sources != nil:
		file := l.sources[m.source]
		l.text.WriteString("\n" + javascript.SourceComment(file, m.sourceLine+1))
		l.source = m.source
		l.keepsColumns = !javascript.IsLibrary(file) && !strings.HasSuffix(file, ".json")
	case gap > 0:
		l.text.WriteString(strings.Repeat("\n", gap))
	default:
		return
	}

	l.line = m.sourceLine
	l.column = 0
}

func (l *layout) moveToColumn(m mapping) {
	if l.keepsColumns && m.sourceLine == l.line && m.sourceColumn > l.column {
		l.text.WriteString(strings.Repeat(" ", m.sourceColumn-l.column))
		l.column = m.sourceColumn
	}
}

func (l *layout) write(c rune) {
	l.text.WriteRune(c)
	l.column += utf16.RuneLen(c)
	if c == '\n' {
		l.line++
		l.column = 0
	}
}

// sameLineWords are the words that mean something else if a line break follows.
var sameLineWords = []string{"return", "throw", "break", "continue", "yield", "async", "using", "accessor"}

// mayBreak reports whether a line break between two tokens leaves the meaning of the code unchanged.
func mayBreak(before, after string) bool {
	before, after = strings.TrimRight(before, " "), strings.TrimLeft(after, " ")
	if strings.HasPrefix(after, "++") || strings.HasPrefix(after, "--") {
		// The operator must stay on the line of an operand that precedes it.
		return before == "" || strings.ContainsAny(before[len(before)-1:], ";{}(),>")
	}
	endsWith := func(word string) bool { return strings.HasSuffix(before, word) }
	return !strings.HasPrefix(after, "=>") && !slices.ContainsFunc(sameLineWords, endsWith)
}

func parseSourceMap(text []byte) (sources []string, mappings []mapping, err error) {
	var m struct {
		Sources  []string
		Mappings string
	}
	if err := json.Unmarshal(text, &m); err != nil {
		return nil, nil, err
	}

	for i, source := range m.Sources {
		if file, err := url.PathUnescape(source); err == nil {
			m.Sources[i] = file
		}
	}
	return m.Sources, parseMappings(m.Mappings), nil
}

// parseMappings decodes the mappings of a source map: lines are separated by semicolons, and mappings by commas. A
// mapping has the differences of its column, source, source line and source column to the mapping before it.
func parseMappings(text string) (all []mapping) {
	const digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
	var m mapping
	for line := range strings.SplitSeq(text, ";") {
		m.column = 0
		for segment := range strings.SplitSeq(line, ",") {
			if segment == "" {
				continue
			}
			var fields [5]int // the last one is a name
			for i := 0; i < len(fields) && segment != ""; i++ {
				value, shift := 0, 0
				for segment != "" {
					digit := strings.IndexByte(digits, segment[0])
					segment = segment[1:]
					value |= digit & 31 << shift
					shift += 5
					if digit < 32 {
						break
					}
				}
				// The lowest bit is the sign.
				if fields[i] = value >> 1; value&1 != 0 {
					fields[i] = -fields[i]
				}
			}
			m.column += fields[0]
			m.source += fields[1]
			m.sourceLine += fields[2]
			m.sourceColumn += fields[3]
			// Only templates have several lines, and the start of such a line is text.
			if m.line == 0 || m.column > 0 {
				all = append(all, m)
			}
		}
		m.line++
	}
	return all
}
