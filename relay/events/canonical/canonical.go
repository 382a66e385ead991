// Package canonical writes JSON as ECMAScript does: the output equals JSON.stringify(JSON.parse(x)) (ECMA-262, 25.5).
// So a receiver that parses a body, writes it again and hashes the result gets the bytes that were signed.
//
// The output is compact, and strings are escaped as in QuoteJSONString. Keys that are array indices (0 to 2³²-2) come
// first, in ascending order; other keys keep their order. Numbers are written as in Number::toString. Numbers that a
// double cannot represent exactly, and whole numbers of more than 21 digits, keep their digits and are reported.
// Duplicate keys, invalid UTF-8, a byte order mark and nesting deeper than 512 are errors. The package keeps no state,
// and takes time linear in the input.
package canonical

import (
	"bytes"
	"slices"
	"strconv"
	"sync"
)

// MaxDepth is the maximum nesting of arrays and objects.
const MaxDepth = 512

// maxInexact limits the number of reported paths.
const maxInexact = 16

// Error describes what is wrong with the input, and where.
type Error struct {
	Offset int    // in bytes
	Path   string // such as items[2].price; "" for the whole value
	Reason string // continues a sentence that starts with Path, such as "is not valid JSON: …"
}

// DuplicateKey is the Reason of an Error about a key that occurs twice in an object. Path names the key.
const DuplicateKey = "is given twice"

// Error returns the end of a sentence that starts with the name of the whole input.
func (e *Error) Error() string {
	at := "at byte " + strconv.Itoa(e.Offset)
	switch {
	case e.Reason == DuplicateKey:
		return "has the key " + e.Path + " twice (" + at + ")"
	case e.Path != "":
		at = "in " + e.Path + ", " + at
	}
	return e.Reason + " (" + at + ")"
}

// JoinPath returns the path of a value whose path is given in two parts, such as "data" and "items[0]".
func JoinPath(a, b string) string {
	if a == "" || b == "" || b[0] == '[' {
		return a + b
	}
	return a + "." + b
}

// Append appends the canonical form of src, one JSON value, to dst. inexact has the paths, at most 16, of numbers that
// a double cannot represent exactly. The error is an *Error.
func Append(dst, src []byte) (out []byte, inexact []string, err error) {
	return appendWithin(dst, src, MaxDepth)
}

// AppendNested is like Append, for a value that becomes part of an object. The object uses up one of the MaxDepth
// levels.
func AppendNested(dst, src []byte) (out []byte, inexact []string, err error) {
	return appendWithin(dst, src, MaxDepth-1)
}

func appendWithin(dst, src []byte, depth int) (out []byte, inexact []string, err error) {
	p := parsers.Get().(*parser)
	defer parsers.Put(p)
	p.src, p.at, p.out, p.inexact, p.depth, p.gaveUpAt = src, 0, dst, nil, depth, 0
	err = p.document()
	out, inexact = p.out, p.inexact
	p.src, p.out, p.inexact = nil, nil, nil // do not retain the caller's memory
	if err != nil {
		return dst, nil, err
	}
	return out, inexact, nil
}

var parsers = sync.Pool{New: func() any { return new(parser) }}

// frame is an array or object that is being parsed.
type frame struct {
	object   bool
	index    int // of the current element
	key, end int // position of the current field's key in out, with quotes
}

// field is the position of an object's field in out.
type field struct {
	start, key, end int   // start and end of the field; key is the end of its key, with quotes
	index           int64 // the key as an array index, or -1
}

type parser struct {
	src     []byte
	at      int
	out     []byte
	inexact []string
	depth   int // maximum number of frames
	frames  []frame
	fields  []field // fields of all open objects, as a stack
	frames0 [16]frame
	first   [32]field

	// The quick pass uses these.
	gaveUpAt int      // offset at which it gave up last
	copied   int      // the input from here on is not in out yet
	keys     []uint64 // hashes of the keys of all open objects, as a stack
	readOnly bool     // it gives up at text that would change

	outlining bool   // the quick pass adds to spans
	spans     []Span // positions in the output; End is 0 while a value is open
}

func (p *parser) fail(reason string) error {
	return &Error{Offset: p.at, Path: p.path(), Reason: reason}
}

// malformed is like fail, for a syntax error. hint says how to fix it, unless the next character reveals a more likely
// cause.
func (p *parser) malformed(hint string) error {
	if cause := p.cause(); cause != "" {
		hint = cause
	}
	return p.fail("is not valid JSON: " + hint)
}

// cause recognizes syntax of other languages that is invalid in JSON. It returns how to fix it, or "".
func (p *parser) cause() string {
	rest := p.src[min(p.at, len(p.src)):]
	if len(rest) == 0 {
		return ""
	}
	switch c := rest[0]; {
	case c == '\'':
		return "use double quotes, not single quotes"
	case bytes.HasPrefix(rest, []byte("//")), bytes.HasPrefix(rest, []byte("/*")), c == '#':
		return "remove the comment"
	case (c == '}' || c == ']') && p.afterComma():
		return "remove the trailing comma"
	case c == ',' && p.afterComma():
		return "remove the second comma"
	case bytes.HasPrefix(rest, []byte("“")), bytes.HasPrefix(rest, []byte("”")):
		return `use straight double quotes ("), not typographic ones`
	}
	for _, word := range [][2]string{{"True", "true"}, {"False", "false"}, {"None", "null"}, {"undefined", "null"}, {"NaN", "null"}, {"Infinity", "null"}, {"-Infinity", "null"}} {
		if bytes.HasPrefix(rest, []byte(word[0])) {
			return "write " + word[1] + ", not " + word[0]
		}
	}
	return ""
}

// noKey returns the error for a field that does not start with a key.
func (p *parser) noKey() error {
	if p.at >= len(p.src) {
		return p.malformed("the closing } is missing")
	}
	return p.malformed("put the key in double quotes")
}

// noValue returns the error for text that cannot start a value.
func (p *parser) noValue() error {
	switch p.src[p.at] {
	case '}', ']', ',', ':':
		return p.malformed("a value is missing")
	case '+', '.':
		return p.malformed(badNumber)
	}
	return p.malformed("put text in double quotes")
}

const badNumber = "write numbers like 12, -0.5 or 1e3"

// afterComma reports whether the previous character, without white space, is a comma.
func (p *parser) afterComma() bool {
	before := bytes.TrimRight(p.src[:p.at], " \n\r\t")
	return len(before) > 0 && before[len(before)-1] == ','
}

const byteOrderMark = `starts with a byte order mark; save the file as "UTF-8 without BOM"`

func (p *parser) document() error {
	p.frames, p.fields = p.frames0[:0], p.first[:0]
	if bytes.HasPrefix(p.src, []byte("\xef\xbb\xbf")) {
		return p.fail(byteOrderMark)
	}
	p.space()
	if err := p.value(); err != nil {
		return err
	}
	if p.space(); p.at < len(p.src) {
		return p.malformed("remove the text after its end")
	}
	return nil
}

func (p *parser) space() { p.at = skipSpace(p.src, p.at) }

func (p *parser) value() error {
	if p.at >= len(p.src) {
		return p.malformed("a value is missing")
	}
	switch c := p.src[p.at]; {
	case c == '"':
		return p.str()
	case (c == '{' || c == '[') && p.tryQuick():
		return nil
	case c == '{':
		return p.object()
	case c == '[':
		return p.array()
	case c == '-' || c >= '0' && c <= '9':
		return p.number()
	case c == 't':
		return p.literal("true")
	case c == 'f':
		return p.literal("false")
	case c == 'n':
		return p.literal("null")
	}
	return p.noValue()
}

func (p *parser) literal(word string) error {
	if len(p.src)-p.at < len(word) || string(p.src[p.at:p.at+len(word)]) != word {
		return p.noValue()
	}
	p.at += len(word)
	p.out = append(p.out, word...)
	return nil
}

func (p *parser) enter(f frame) error {
	if len(p.frames) == p.depth {
		return p.fail("is nested deeper than " + strconv.Itoa(p.depth) + " levels")
	}
	p.frames = append(p.frames, f)
	return nil
}

func (p *parser) leave() { p.frames = p.frames[:len(p.frames)-1] }

// next reads what follows an element: a comma or the closing bracket.
func (p *parser) next(closing byte) (more bool, err error) {
	p.space()
	if p.at >= len(p.src) {
		return false, p.malformed("the closing " + string(closing) + " is missing")
	}
	switch p.src[p.at] {
	case ',':
		p.at++
		p.out = append(p.out, ',')
		p.space()
		return true, nil
	case closing:
		p.at++
		p.out = append(p.out, closing)
		return false, nil
	}
	return false, p.malformed("a comma or " + string(closing) + " is missing")
}

func (p *parser) empty(closing byte) bool {
	p.space()
	if p.at < len(p.src) && p.src[p.at] == closing {
		p.at++
		p.out = append(p.out, closing)
		return true
	}
	return false
}

func (p *parser) array() error {
	if err := p.enter(frame{}); err != nil {
		return err
	}
	p.at++
	p.out = append(p.out, '[')
	for more := !p.empty(']'); more; {
		if err := p.value(); err != nil {
			return err
		}
		var err error
		if more, err = p.next(']'); err != nil {
			return err
		}
		p.frames[len(p.frames)-1].index++
	}
	p.leave()
	return nil
}

func (p *parser) object() error {
	if err := p.enter(frame{object: true}); err != nil {
		return err
	}
	p.at++
	p.out = append(p.out, '{')
	base := len(p.fields)
	reorder := false
	for more := !p.empty('}'); more; {
		m, err := p.member(base)
		if err != nil {
			return err
		}
		if m.index >= 0 && len(p.fields) > base {
			last := p.fields[len(p.fields)-1].index
			reorder = reorder || last < 0 || last > m.index
		}
		p.fields = append(p.fields, m)
		if more, err = p.next('}'); err != nil {
			return err
		}
	}
	members := p.fields[base:]
	if len(members) > maxLinearSearch {
		if err := p.unique(members); err != nil {
			return err
		}
	}
	if reorder {
		p.reorder(members)
	}
	p.fields = p.fields[:base]
	p.leave()
	return nil
}

// maxLinearSearch is the number of fields up to which duplicates are found by comparing all keys.
const maxLinearSearch = 16

func (p *parser) member(base int) (m field, err error) {
	if p.at >= len(p.src) || p.src[p.at] != '"' {
		return m, p.noKey()
	}
	at := p.at
	m.start = len(p.out)
	if err := p.str(); err != nil {
		return m, err
	}
	m.key = len(p.out)
	f := &p.frames[len(p.frames)-1]
	f.key, f.end = m.start, m.key
	key := p.out[m.start:m.key]
	if open := p.fields[base:]; len(open) < maxLinearSearch {
		for _, o := range open {
			if o.key-o.start == len(key) && bytes.Equal(p.out[o.start:o.key], key) {
				p.at = at
				return m, p.fail(DuplicateKey)
			}
		}
	}
	m.index = arrayIndex(key[1 : len(key)-1])
	if p.space(); p.at >= len(p.src) || p.src[p.at] != ':' {
		return m, p.malformed("a colon is missing after the key")
	}
	p.at++
	p.out = append(p.out, ':')
	p.space()
	err = p.value()
	m.end = len(p.out)
	return m, err
}

// unique finds duplicates among many fields by sorting their keys.
func (p *parser) unique(members []field) error {
	keys := make([][]byte, len(members))
	for i, m := range members {
		keys[i] = p.out[m.start:m.key]
	}
	slices.SortFunc(keys, bytes.Compare)
	for i := 1; i < len(keys); i++ {
		if bytes.Equal(keys[i-1], keys[i]) {
			p.leave()
			return p.fail("has the key " + string(keys[i]) + " twice")
		}
	}
	return nil
}

// arrayIndex returns the value of a key that is an array index, and -1 for other keys.
func arrayIndex(key []byte) int64 {
	if len(key) == 0 || len(key) > 10 || key[0] == '0' && len(key) > 1 {
		return -1
	}
	n := int64(0)
	for _, c := range key {
		if c < '0' || c > '9' {
			return -1
		}
		n = n*10 + int64(c-'0')
	}
	if n > 1<<32-2 {
		return -1
	}
	return n
}

// reorder writes an object's fields again, array indices first. The closing brace has already been written.
func (p *parser) reorder(members []field) {
	start := members[0].start
	old := append([]byte(nil), p.out[start:]...)
	slices.SortStableFunc(members, func(a, b field) int {
		switch {
		case a.index >= 0 && b.index >= 0:
			return int(min(max(a.index-b.index, -1), 1))
		case a.index >= 0:
			return -1
		case b.index >= 0:
			return 1
		}
		return 0
	})
	p.out = p.out[:start]
	for i, m := range members {
		if i > 0 {
			p.out = append(p.out, ',')
		}
		p.out = append(p.out, old[m.start-start:m.end-start]...)
	}
	p.out = append(p.out, '}')
}

// path returns the path of the value that is being parsed.
func (p *parser) path() string {
	var b []byte
	for _, f := range p.frames {
		switch {
		case !f.object:
			b = append(strconv.AppendInt(append(b, '['), int64(f.index), 10), ']')
		case f.end > f.key:
			if len(b) > 0 {
				b = append(b, '.')
			}
			b = append(b, p.out[f.key+1:f.end-1]...)
		}
	}
	if len(b) > 200 { // keep error messages short
		return string(bytes.ToValidUTF8(b[:200], nil)) + "…"
	}
	return string(b)
}
