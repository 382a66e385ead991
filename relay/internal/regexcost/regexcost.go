// Package regexcost estimates the cost of regular expressions that users write, without compiling them.
package regexcost

import (
	"regexp"
	"regexp/syntax"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

var (
	ignoresCase = regexp.MustCompile(`\(\?[a-zA-Z-]*i`)
	rangeEnd    = regexp.MustCompile(`-(?:\\x\{([0-9a-fA-F]+)\}|([^\x00-\x7f]))`)
)

// Parsing returns about the most that parsing an expression costs, in units of 0.1 µs. The length alone says little:
// the parser copies and sorts a table for each class such as \pL, and if case is ignored, it visits every character of
// a range such as [b-\x{1e942}].
func Parsing(text string) uint64 {
	cost := 10 + 4*len(text) + 1000*(strings.Count(text, `\p`)+strings.Count(text, `\P`))
	if !ignoresCase.MatchString(text) {
		return uint64(cost)
	}
	cost += 30 * (strings.Count(text, "-") + strings.Count(text, `\`))
	for _, end := range rangeEnd.FindAllStringSubmatch(text, -1) {
		last, _ := utf8.DecodeRuneInString(end[2])
		if end[1] != "" {
			n, _ := strconv.ParseInt(end[1], 16, 32)
			last = rune(n)
		}
		cost += int(min(last, unicode.MaxRune/8)) / 3 // no later character has a case
	}
	return uint64(cost)
}

// Steps estimates the number of instructions that an expression compiles to. With runes, each character of a literal
// and each bound in a class counts too. Without, the result is at most a few times the real number.
func Steps(e *syntax.Regexp, runes bool) uint64 {
	n := uint64(1)
	if runes || e.Op == syntax.OpLiteral {
		n += uint64(len(e.Rune))
	}
	for _, sub := range e.Sub {
		n += Steps(sub, runes)
	}
	if e.Op == syntax.OpRepeat {
		n *= uint64(max(e.Min+1, e.Max))
	}
	return n
}
