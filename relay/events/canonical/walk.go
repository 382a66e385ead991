package canonical

import (
	"bytes"
	"slices"
	"unicode/utf8"
)

// EachMember calls fn for each field of the object src, in order, with the unescaped key and the raw value. Duplicate
// keys are an error. The syntax inside a value is not checked; fn must do that. An error from fn ends the iteration and
// is returned unchanged.
func EachMember(src []byte, fn func(key string, raw []byte) error) error {
	return Text{Bytes: src}.EachMember(func(key string, value Text) error { return fn(key, value.Bytes) })
}

// EachMember does the same as the function EachMember. The values keep their outlines.
func (t Text) EachMember(fn func(key string, value Text) error) error {
	var seen [maxLinearSearch]string
	n := 0
	var more map[string]bool
	return walk(t, '{', '}', func(p *parser) error {
		if p.at >= len(p.src) || p.src[p.at] != '"' {
			return p.noKey()
		}
		at := p.at
		p.out = p.out[:0]
		if err := p.str(); err != nil {
			return err
		}
		key, err := unquote(p.out)
		if err != nil {
			return p.fail(err.Error())
		}
		if more[key] || slices.Contains(seen[:min(n, maxLinearSearch)], key) {
			return &Error{Offset: at, Path: key, Reason: DuplicateKey}
		}
		if n < maxLinearSearch {
			seen[n] = key
		} else {
			if more == nil {
				more = map[string]bool{}
			}
			more[key] = true
		}
		n++
		if p.space(); p.at >= len(p.src) || p.src[p.at] != ':' {
			return p.malformed("a colon is missing after the key")
		}
		p.at++
		p.space()
		start := p.at
		if end, ok := t.knownEnd(start); ok {
			p.at = end
		} else if err := p.skip(); err != nil {
			return inField(key, err)
		}
		return fn(key, t.part(start, p.at))
	})
}

// inField adds the key to an error in the value of a field.
func inField(key string, err error) error {
	e, ok := err.(*Error)
	if !ok {
		return err
	}
	return &Error{Offset: e.Offset, Path: key, Reason: e.Reason}
}

// EachElement calls fn for each element of the array src. Otherwise it is like EachMember.
func EachElement(src []byte, fn func(raw []byte) error) error {
	return walk(Text{Bytes: src}, '[', ']', func(p *parser) error {
		start := p.at
		if err := p.skip(); err != nil {
			return err
		}
		return fn(p.src[start:p.at])
	})
}

func walk(t Text, opening, closing byte, each func(p *parser) error) error {
	src := t.Bytes
	p := parsers.Get().(*parser)
	defer func() {
		p.src, p.out = nil, nil // do not retain the caller's memory
		parsers.Put(p)
	}()
	p.src, p.at = src, 0
	p.frames, p.fields = p.frames0[:0], p.first[:0]
	if bytes.HasPrefix(src, []byte("\xef\xbb\xbf")) {
		return p.fail(byteOrderMark)
	}
	if !t.IsCanonical() && !utf8.Valid(src) {
		if _, _, err := Append(nil, src); err != nil {
			return err // this error has the path
		}
		for r, n := utf8.DecodeRune(src); r != utf8.RuneError || n > 1; r, n = utf8.DecodeRune(src[p.at:]) {
			p.at += n
		}
		return p.fail("is not valid UTF-8")
	}
	if p.space(); p.at >= len(src) || src[p.at] != opening {
		return p.fail(map[byte]string{'{': "must be a JSON object", '[': "must be a JSON array"}[opening])
	}
	p.at++
	for more := !p.empty(closing); more; {
		if err := each(p); err != nil {
			return err
		}
		var err error
		if more, err = p.next(closing); err != nil {
			return err
		}
	}
	if p.space(); p.at < len(p.src) {
		return p.malformed("remove the text after its end")
	}
	return nil
}

// skip moves past a value. It looks at brackets and quotes only.
func (p *parser) skip() error {
	start, depth := p.at, 0
	for ; p.at < len(p.src); p.at++ {
		switch c := p.src[p.at]; c {
		case '"':
			if err := p.skipString(); err != nil {
				return err
			}
			if depth == 0 {
				p.at++
				return nil
			}
		case '{', '[':
			if depth++; depth > MaxDepth {
				return p.fail("is nested deeper than 511 levels") // the limit of a field's value; see AppendNested
			}
		case '}', ']':
			if depth == 0 {
				return p.skipped(start)
			}
			if depth--; depth == 0 {
				p.at++
				return nil
			}
		case ',', ' ', '\n', '\r', '\t':
			if depth == 0 {
				return p.skipped(start)
			}
		}
	}
	if depth > 0 {
		return p.malformed("a closing bracket is missing")
	}
	return p.skipped(start)
}

func (p *parser) skipped(start int) error {
	if p.at == start {
		return p.malformed("a value is missing")
	}
	return nil
}

// skipString moves to the closing quote of a string.
func (p *parser) skipString() error {
	p.at = ClosingQuote(p.src, p.at)
	if p.at < len(p.src) {
		return nil
	}
	return p.malformed("the closing quote of a string is missing")
}
