package schema

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Patterns of JSON Schema have the syntax of JavaScript. This file rewrites them for Go's parser. What only Go knows,
// such as (?i) and [[:alpha:]], keeps its meaning.

// The names of the groups that stand for lookaheads in a parsed pattern.
const (
	lookahead         = "ahead"
	negativeLookahead = "not_ahead"
)

// The characters of \s and \S in JavaScript. Go's \s has only ASCII. Neither can start or end a range in a class.
const (
	spaces    = `\s\v\xa0\x{1680}\x{2000}-\x{200a}\x{2028}\x{2029}\x{202f}\x{205f}\x{3000}\x{feff}-\x{feff}`
	nonSpaces = `\d\x00-\x08\x0e-\x1f!-\x9f\xa1-\x{167f}\x{1681}-\x{1fff}\x{200b}-\x{2027}\x{202a}-\x{202e}` +
		`\x{2030}-\x{205e}\x{2060}-\x{2fff}\x{3001}-\x{fefe}\x{ff00}-\x{10ffff}`
)

var (
	// token matches an escape sequence, the start of a group or class, or a class such as [:alpha:].
	token = regexp.MustCompile(`(?s)\\(?:u[dD][89abAB][[:xdigit:]]{2}\\u[dD][c-fC-F][[:xdigit:]]{2}|u[[:xdigit:]]{4}|` +
		`u\{[[:xdigit:]]+\}|[pP]\{\w+=|c[A-Za-z]|[1-9]\d*|Q.*?(?:\\E|$)|.)|` +
		`\(\?(?:<?[=!]|P?<[\pL\pN_$]+>)|\[:\^?[a-z]+:\]|\[\^?\]?|\]`)
	// restOfClass matches what follows [] or [^] if the ] is a member of the class, as in Go and Python.
	restOfClass = regexp.MustCompile(`^(?:\\.|[^\[\]\\])*\[?\]`)
)

// parsePattern parses a regular expression. If it can't be matched here, unsupported names the reason.
func parsePattern(text string) (parsed *syntax.Regexp, unsupported string, err error) {
	t := translator{groups: strings.Count(text, "(")}
	parsed, err = syntax.Parse(t.translate(text), syntax.Perl)
	var e *syntax.Error
	if !errors.As(err, &e) {
		return parsed, t.unsupported, err
	}
	var least, most int
	switch n, _ := fmt.Sscanf(e.Expr, "{%d,%d}", &least, &most); {
	case e.Code == syntax.ErrInvalidRepeatSize && (n < 2 || least <= most), e.Code == syntax.ErrLarge:
		return nil, tooLarge, nil
	case e.Code == syntax.ErrInvalidEscape,
		e.Code == syntax.ErrInvalidPerlOp && strings.ContainsAny(e.Expr, "Pux"), // as in patterns of Python and Rust
		e.Code == syntax.ErrInvalidCharRange && strings.HasPrefix(strings.ToLower(e.Expr), `\p`):
		return nil, "it has " + shorten(e.Expr), nil
	}
	return nil, "", errors.New(e.Code.String()) // e.Expr would quote the rewritten pattern
}

// translator rewrites one pattern.
type translator struct {
	groups      int // at most
	inClass     bool
	unsupported string
}

func (t *translator) translate(text string) string {
	var out strings.Builder
	for {
		at := token.FindStringIndex(text)
		if at == nil {
			return out.String() + text
		}
		out.WriteString(text[:at[0]])
		out.WriteString(t.rewrite(text[at[0]:at[1]], text[at[1]:]))
		text = text[at[1]:]
	}
}

// rewrite returns a token in Go's syntax. rest is the text after it.
func (t *translator) rewrite(s, rest string) string {
	switch {
	case s[0] == '\\':
		return t.escape(s)
	case t.inClass:
		t.inClass = s[len(s)-1] != ']' || strings.HasPrefix(s, "[:")
	case s == "[]" && !restOfClass.MatchString(rest):
		return `[^\x00-\x{10ffff}]`
	case s == "[^]" && !restOfClass.MatchString(rest):
		return `(?s:.)`
	case s[0] == '[':
		t.inClass = !strings.HasPrefix(s, "[:")
	case s == "(?=":
		return "(?P<" + lookahead + ">"
	case s == "(?!":
		return "(?P<" + negativeLookahead + ">"
	case s == "(?<=" || s == "(?<!":
		t.unsupported = "it has a lookbehind"
		return "("
	case s[0] == '(':
		return "("
	}
	return s
}

func (t *translator) escape(s string) string {
	class := func(ranges string) string {
		if t.inClass {
			return ranges
		}
		return "[" + ranges + "]"
	}
	switch c := s[1]; {
	case c == 's':
		return class(spaces)
	case c == 'S':
		return class(nonSpaces)
	case c == 'b' && t.inClass:
		return `\x08`
	case c == 'c' && len(s) == 3:
		return fmt.Sprintf(`\x%02x`, s[2]%32)
	case c == 'u' && len(s) > 2:
		return t.character(s)
	case c >= '1' && c <= '9' && !t.inClass:
		if n, _ := strconv.Atoi(s[1:]); n <= t.groups { // or else it is an octal number
			t.unsupported = "it has a backreference"
			return "x"
		}
	case c >= utf8.RuneSelf:
		return s[1:]
	case (c == 'p' || c == 'P') && len(s) > 2:
		switch s[3 : len(s)-1] {
		case "Script", "sc", "General_Category", "gc":
			return s[:3]
		}
	}
	return s
}

// character rewrites \u{1f600}, \u00e9, or a surrogate pair.
func (t *translator) character(s string) string {
	first, second, isPair := strings.Cut(strings.Trim(s[2:], "{}"), `\u`)
	code, _ := strconv.ParseInt(first, 16, 32)
	if low, _ := strconv.ParseInt(second, 16, 32); isPair {
		code = int64(utf16.DecodeRune(rune(code), rune(low)))
	} else if utf16.IsSurrogate(rune(code)) {
		t.unsupported = "it has half of a surrogate pair"
	}
	return fmt.Sprintf(`\x{%x}`, code)
}
