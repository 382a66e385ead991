package canonical

import (
	"cmp"
	"slices"
)

// Text is a JSON value with an outline: the offsets of arrays and objects in it that are known to be canonical. Readers
// skip those without looking at them. The outline need not be complete, and Text{Bytes: b} has none.
type Text struct {
	Bytes []byte

	spans []Span // ascending by Start
	base  uint32 // the offset in spans that is the start of Bytes
}

// Span is the position of an array or object. End is the offset behind its closing bracket.
type Span struct{ Start, End uint32 }

// Limits of an outline.
const (
	minSpanBytes = 32 // a shorter value is read as quickly as it is looked up
	maxSpanDepth = 6
	maxSpans     = 1024
)

// Outline reads a value as far as it is easy to tell that it is canonical, and returns it with an outline of that part.
// The outline has no value with a number that a double can't represent.
func Outline(src []byte) Text { return Text{Bytes: src, spans: AppendOutline(nil, src)} }

// AppendOutline appends the outline that Outline finds, ascending by Start.
func AppendOutline(spans []Span, src []byte) []Span {
	p := parsers.Get().(*parser)
	defer parsers.Put(p)

	p.src = src
	p.outline(0)
	p.src = nil // do not retain the caller's memory
	return append(spans, p.spans...)
}

// outline sets p.spans to the outline of the value at an offset.
func (p *parser) outline(at int) {
	p.keys = p.keys[:0]
	p.spans = p.spans[:0]

	p.outlining = true
	_, ok := p.unchangedValue(at, MaxDepth)
	p.outlining = false

	if !ok {
		p.spans = slices.DeleteFunc(p.spans, func(s Span) bool { return s.End == 0 })
	}
}

// unchangedContainer is unchangedValue for an array or object. It adds the value to the outline.
func (p *parser) unchangedContainer(at, depth int) (end int, ok bool) {
	index := len(p.spans)
	listed := p.outlining && depth > MaxDepth-maxSpanDepth && index < maxSpans
	if listed {
		p.spans = append(p.spans, Span{Start: uint32(at)})
	}

	if p.src[at] == '{' {
		end, ok = p.unchangedObject(at, depth-1)
	} else {
		end, ok = p.unchangedArray(at, depth-1)
	}

	switch {
	case !listed || !ok:
	case end-at < minSpanBytes:
		p.spans = p.spans[:index]
	default:
		p.spans[index].End = uint32(end)
	}
	return end, ok
}

// IsCanonical reports whether the outline shows that the whole text is canonical.
func (t Text) IsCanonical() bool {
	end, ok := t.knownEnd(0)
	return ok && end == len(t.Bytes)
}

// Clone returns the text with a copy of its bytes.
func (t Text) Clone() Text {
	t.Bytes = slices.Clone(t.Bytes)
	return t
}

// ValueEnd does the same as the function ValueEnd.
func (t Text) ValueEnd(at int) int {
	if end, ok := t.knownEnd(at); ok {
		return end
	}
	return ValueEnd(t.Bytes, at)
}

// knownEnd returns the end of the value at an offset, if the outline has it.
func (t Text) knownEnd(at int) (end int, ok bool) {
	if c := byteAt(t.Bytes, at); c != '{' && c != '[' {
		return 0, false
	}

	byStart := func(s Span, start uint32) int { return cmp.Compare(s.Start, start) }
	i, ok := slices.BinarySearchFunc(t.spans, t.base+uint32(at), byStart)
	if !ok {
		return 0, false
	}
	return int(t.spans[i].End - t.base), true
}

// part returns a value in the text, with its share of the outline.
func (t Text) part(start, end int) Text {
	return Text{Bytes: t.Bytes[start:end], spans: t.spans, base: t.base + uint32(start)}
}

// EachOutlinedElement is EachElement with an outline of each element.
func EachOutlinedElement(src []byte, fn func(Text) error) error {
	return walk(Text{Bytes: src}, '[', ']', func(p *parser) error {
		start := p.at
		p.outline(start)
		rest := Text{Bytes: src[start:], spans: slices.Clone(p.spans), base: uint32(start)}

		if length, ok := rest.knownEnd(0); ok {
			p.at += length
		} else if err := p.skip(); err != nil {
			return err
		}
		return fn(rest.part(0, p.at-start))
	})
}
