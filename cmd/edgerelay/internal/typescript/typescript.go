// Package typescript turns a TypeScript file into JavaScript.
package typescript

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/evanw/esbuild/pkg/api"
)

// Strip returns the JavaScript of a TypeScript file. It removes types and does not check them. Statements keep their
// lines, so that the line of an error is the same in both files. Strip reads no other file.
func Strip(file string, source []byte) ([]byte, error) {
	if !utf8.Valid(source) { // esbuild would replace the invalid bytes
		return nil, fmt.Errorf("%s: the script is not valid UTF-8; save the file as UTF-8", file)
	}
	r := api.Transform(string(source), api.TransformOptions{
		Loader: api.LoaderTS, Sourcefile: file, Target: api.ES2023, TsconfigRaw: "{}",
		MinifyWhitespace: true, LegalComments: api.LegalCommentsNone, Charset: api.CharsetUTF8,
		Sourcemap: api.SourceMapExternal, SourcesContent: api.SourcesContentExclude,
	})
	if len(r.Errors) > 0 {
		e := r.Errors[0]
		if e.Location == nil {
			return nil, errors.New(e.Text)
		}
		return nil, fmt.Errorf("%s:%d:%d: %s", file, e.Location.Line, e.Location.Column+1, e.Text)
	}
	var m struct{ Mappings string }
	if err := json.Unmarshal(r.Map, &m); err != nil {
		return nil, err
	}
	return align(string(r.Code), parseMappings(m.Mappings)), nil
}

// mapping says where a token of the output stands in the source. Lines and columns start at 0, and columns count UTF-16
// units.
type mapping struct{ line, column, sourceLine, sourceColumn int }

// align moves the code's tokens to their lines in the source, and to their columns if there is room.
func align(code string, mappings []mapping) []byte {
	var out strings.Builder
	line, column := 0, 0       // in code
	outLine, outColumn := 0, 0 // in the output
	for at, c := range code {
		for len(mappings) > 0 && mappings[0].line == line && mappings[0].column == column {
			m := mappings[0]
			mappings = mappings[1:]
			if m.sourceLine > outLine && mayBreak(code[:at], code[at:]) {
				out.WriteString(strings.Repeat("\n", m.sourceLine-outLine))
				outLine, outColumn = m.sourceLine, 0
			}
			if m.sourceLine == outLine && m.sourceColumn > outColumn {
				out.WriteString(strings.Repeat(" ", m.sourceColumn-outColumn))
				outColumn = m.sourceColumn
			}
		}
		out.WriteRune(c)
		switch {
		case c == '\n': // in a template
			line, column = line+1, 0
			outLine, outColumn = outLine+1, 0
		case c > 0xffff:
			column, outColumn = column+2, outColumn+2
		default:
			column, outColumn = column+1, outColumn+1
		}
	}
	return []byte(out.String())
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
