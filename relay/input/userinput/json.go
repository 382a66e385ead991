package userinput

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// SyntaxError says what in a text is not JSON, and how to correct it.
type SyntaxError struct {
	Line    int // from 1
	Message string
}

func (e *SyntaxError) Error() string { return fmt.Sprintf("line %d %s", e.Line, e.Message) }

// CheckJSON returns why text is not one JSON value, a *SyntaxError, or nil.
func CheckJSON(text []byte) error {
	if e := syntaxError(text); e != nil {
		return e
	}
	return nil
}

func syntaxError(text []byte) *SyntaxError {
	if len(text) == 0 {
		return &SyntaxError{1, "is empty"}
	}
	if at := notUTF8(text); at >= 0 {
		return &SyntaxError{lineAt(text, at), fmt.Sprintf("has the byte 0x%X, which is not UTF-8: save the file as UTF-8", text[at])}
	}
	var value json.RawMessage
	var syntax *json.SyntaxError
	if !errors.As(json.Unmarshal(text, &value), &syntax) {
		return nil
	}
	at := int(syntax.Offset) - 1 // the last byte of the character that does not fit
	if strings.HasPrefix(syntax.Error(), "unexpected end") {
		at = len(text)
	}
	at = min(max(at, 0), len(text))
	for at < len(text) && !utf8.RuneStart(text[at]) {
		at--
	}

	return &SyntaxError{Line: lineAt(text, at), Message: misfit(text, at)}
}

const curlyQuotes = "“”„‟‘’‚‛«»″′"

// misfit says why the character at a place of text is not JSON there.
func misfit(text []byte, at int) string {
	before := bytes.TrimRight(text[:at], " \t\r\n")
	last := byte(0)
	if len(before) > 0 {
		last = before[len(before)-1]
	}
	if at == len(text) {
		return "ends too early: a quote, } or ] is missing, or a part of the text"
	}
	c, _ := utf8.DecodeRune(text[at:])
	switch {
	case text[at] == '\n' || text[at] == '\r':
		return `has a string without its closing quote ". Write \n for a line break within a string`
	case text[at] == '\t':
		return `has a tab within a string: write \t`
	case at > 0 && text[at-1] == '\\' && c != '\'':
		return fmt.Sprintf(`has a backslash before %q: write \\ for a backslash`, c)
	case c == '\'' || c == '`':
		return fmt.Sprintf(`has the quote %c: JSON needs double quotes "`, c)
	case strings.ContainsRune(curlyQuotes, c):
		return fmt.Sprintf(`has the curly quote %c: JSON needs straight double quotes "`, c)
	case c == 0:
		return "has a zero byte: save the file as UTF-8"
	case last == ',' && (c == '}' || c == ']'):
		return fmt.Sprintf("has a comma too many before %c: delete the comma", c)
	case c == '/' || c == '#':
		return "has a comment: JSON has none, delete it"
	case last == ',' && unicode.IsDigit(c) && len(before) > 1 && unicode.IsDigit(rune(before[len(before)-2])):
		return "has a number with a decimal comma: write a point"
	case last == '0' && unicode.IsDigit(c):
		return "has a number that begins with 0: delete the 0, or write the number in double quotes"
	case isWord(c):
		return misplacedWord(text, at)
	case endsValue(last) && (c == '"' || c == '{' || c == '['):
		return fmt.Sprintf("lacks a comma or a closing bracket before %c", c)
	}
	return fmt.Sprintf("has %q where JSON does not allow it", c)
}

func endsValue(c byte) bool { return c == '"' || c == '}' || c == ']' || isWord(rune(c)) }

func isWord(r rune) bool { return r == '_' || r == '$' || unicode.IsLetter(r) || unicode.IsDigit(r) }

// misplacedWord says what is wrong with the word around a place of text.
func misplacedWord(text []byte, at int) string {
	start := bytes.LastIndexFunc(text[:at], func(r rune) bool { return !isWord(r) }) + 1
	word := text[start:]
	if end := bytes.IndexFunc(word, func(r rune) bool { return !isWord(r) }); end >= 0 {
		word = word[:end]
	}
	switch strings.ToLower(string(word)) {
	case "true", "false":
		return fmt.Sprintf("has %s: JSON has %s", word, bytes.ToLower(word))
	case "none", "nil", "null", "undefined", "nan", "infinity":
		return fmt.Sprintf("has %s: JSON has null", word)
	}
	return fmt.Sprintf("has %.40q without double quotes", word)
}
