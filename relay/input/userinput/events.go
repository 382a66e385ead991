package userinput

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// maxEvent bounds an event's text, so that a file without line ends or closing brackets
// does not fill the memory. A request of the API holds as much.
const maxEvent = 8 << 20

// Event is an event as a file has it. Its text is one line, and not always JSON.
type Event struct {
	Line int // where it begins, from 1
	Text []byte
}

// Events returns the JSON objects of r, which need not be in UTF-8: one a line, over
// several lines, or in arrays. Commas and blank lines between them are skipped.
//
// A line that is not JSON is returned as an event, and the events after it follow. An
// error ends the sequence where the next event can't be told from the rest: in an array,
// in an object of several lines, and at the start, because then the whole file may have
// another form.
func Events(r io.Reader) iter.Seq2[Event, error] {
	return func(yield func(Event, error) bool) {
		s := scanner{in: bufio.NewReaderSize(Decode(r), 64<<10), line: 1}
		for {
			e, err := s.next()
			if err == io.EOF || !yield(e, err) || err != nil {
				return
			}
			s.begun = true
		}
	}
}

type scanner struct {
	in    *bufio.Reader
	line  int
	begun bool   // there was an event
	array int    // the line where the open array begins, or 0
	text  []byte // of the event that is read
}

// next returns the next event, or io.EOF.
func (s *scanner) next() (Event, error) {
	for {
		c, _, err := s.in.ReadRune()
		if err == io.EOF && s.array > 0 {
			return Event{}, fmt.Errorf("the array that begins in line %d has no closing ]: the file may be incomplete", s.array)
		}
		if err != nil {
			return Event{}, err
		}
		switch {
		case c == '\n':
			s.line++
		case isBlank(c) || c == ',' && s.begun:
		case c == '[' && s.array == 0:
			s.array = s.line
		case c == ']' && s.array > 0:
			s.array = 0
		default:
			if err := s.in.UnreadRune(); err != nil {
				return Event{}, err
			}
			if c == '{' {
				return s.object()
			}
			return s.other()
		}
	}
}

var errTooLong = errors.New("is longer than 8 MB: is a closing quote or bracket missing?")

// object reads an object to its closing bracket, or to where it can't go on.
func (s *scanner) object() (Event, error) {
	start := s.line
	s.text = s.text[:0]
	whole, err := s.scan()
	if err != nil {
		return Event{}, fmt.Errorf("the event in line %d %w", start, err)
	}
	if whole && utf8.Valid(s.text) && json.Valid(s.text) {
		if name := s.list(); name != "" {
			return Event{}, fmt.Errorf("line %d has no event, but a list under %q: publish that list alone", start, name)
		}
		// Line ends stand between the values only.
		return Event{start, bytes.ReplaceAll(s.text, []byte("\n"), []byte(" "))}, nil
	}
	if s.begun && s.array == 0 && !bytes.Contains(bytes.TrimSpace(s.text), []byte("\n")) {
		if s.line == start {
			err = s.restOfLine()
		}
		if err != nil {
			return Event{}, fmt.Errorf("the event in line %d %w", start, err)
		}
		return Event{start, bytes.Clone(bytes.TrimSpace(s.text))}, nil
	}
	fault := syntaxError(s.text)
	fault.Line += start - 1
	return Event{}, fault
}

// list returns the key under which the first object has a list of objects in place of an event, or "".
func (s *scanner) list() string {
	var members map[string]json.RawMessage
	if s.begun || json.Unmarshal(s.text, &members) != nil || members["event"] != nil {
		return ""
	}
	for _, key := range slices.Sorted(maps.Keys(members)) {
		if text := bytes.TrimLeft(members[key], "[ \t\r\n"); members[key][0] == '[' && text[0] == '{' {
			return key
		}
	}
	return ""
}

// scan reads an object into s.text. It reports false if the object breaks off: in a
// string at the end of a line, or where another object begins that can't be a part of it.
func (s *scanner) scan() (whole bool, err error) {
	var open []byte
	var last byte // other than blanks
	quoted, escaped := false, false
	for len(s.text) < maxEvent {
		c, err := s.in.ReadByte()
		if err == io.EOF {
			return false, nil
		}
		if err != nil {
			return false, err
		}
		if c == '\n' && quoted || c == '{' && len(open) > 0 && !quoted && !holds(open[len(open)-1], last) {
			if c == '\n' {
				s.text = append(s.text, c) // the message says that the string has no end
			}
			return false, s.in.UnreadByte()
		}
		s.text = append(s.text, c)
		switch {
		case escaped:
			escaped = false
		case quoted:
			escaped, quoted = c == '\\', c != '"'
		case c == '"':
			quoted = true
		case c == '{' || c == '[':
			open = append(open, c)
		case c == '}' || c == ']':
			if open = open[:len(open)-1]; len(open) == 0 {
				return true, nil
			}
		case c == '\n':
			s.line++
		}
		if c > ' ' {
			last = c
		}
	}
	return false, errTooLong
}

// holds reports whether an object can follow the byte last within an open bracket.
func holds(open, last byte) bool {
	if open == '{' {
		return last == ':'
	}
	return last == '[' || last == ','
}

// restOfLine adds what is left of the line to s.text.
func (s *scanner) restOfLine() error {
	for {
		part, err := s.in.ReadSlice('\n')
		s.text = append(s.text, part...)
		switch {
		case len(s.text) > maxEvent:
			return errTooLong
		case err == io.EOF:
			return nil
		case err == nil:
			s.line++
			return nil
		case err != bufio.ErrBufferFull:
			return err
		}
	}
}

// other reads a line that does not begin an object.
func (s *scanner) other() (Event, error) {
	start := s.line
	s.text = s.text[:0]
	if err := s.restOfLine(); err != nil {
		return Event{}, fmt.Errorf("line %d %w", start, err)
	}
	line := bytes.Clone(bytes.TrimSpace(s.text))
	switch {
	case s.array > 0:
		return Event{}, fmt.Errorf("line %d has %.40q in the array where an event {…} is expected", start, line)
	case !s.begun:
		return Event{}, errors.New(form(s.text) + `. Write events as JSON, one a line: {"event":"order.created","data":{"order_id":"ord_789"}}`)
	}
	return Event{start, line}, nil
}

// form names what a file is that begins with a line, but not with an event.
func form(line []byte) string {
	text := strings.TrimSpace(string(line))
	if kind := foreign(line); kind != "" {
		return "it is " + kind + ", not JSON"
	}
	if bytes.IndexByte(line, 0) >= 0 {
		return "it is UTF-16 without a byte order mark, or not text: save it as UTF-8"
	}
	switch {
	case strings.HasPrefix(text, "<"):
		return "it is HTML or XML, not JSON"
	case strings.HasPrefix(text, "//") || strings.HasPrefix(text, "/*") || strings.HasPrefix(text, "#"):
		return "it begins with a comment, and JSON has none: delete it"
	case strings.HasPrefix(text, "```"):
		return "it begins with ``` of Markdown: delete the lines that have it"
	case strings.HasPrefix(text, `"{`):
		return "its JSON stands in quotes, as spreadsheets export it"
	case strings.HasPrefix(text, "---") || strings.HasPrefix(text, "- ") || strings.HasSuffix(text, ":"):
		return "it is YAML, not JSON"
	case strings.ContainsAny(text, ",;\t") && !strings.ContainsAny(text, "{}"):
		return "it is CSV, not JSON"
	case strings.ContainsFunc(text, unicode.IsControl):
		return "it is not text"
	}
	return "it is not JSON"
}
