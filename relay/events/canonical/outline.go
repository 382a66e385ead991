package canonical

import (
	"cmp"
	"slices"
	"sync"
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

// Outline returns the canonical form of a value with an outline, in new memory. If the quick pass gives up, it returns
// src without an outline. So a text with an outline is valid, and has no number that a double can't represent.
func Outline(src []byte) Text {
	text, end, ok := outlineAt(src, skipSpace(src, 0))
	if !ok || skipSpace(src, end) < len(src) {
		return Text{Bytes: src}
	}
	return text
}

// outliners have a buffer in out, which the other parsers get from their callers.
var outliners = sync.Pool{New: func() any { return &parser{depth: MaxDepth, outlining: true} }}

// outlineAt is Outline for the value at an offset. It also returns the offset behind the value.
func outlineAt(src []byte, at int) (text Text, end int, ok bool) {
	p := outliners.Get().(*parser)
	defer outliners.Put(p)

	p.readOnly = false
	if !p.outline(src, at) {
		return Text{}, at, false
	}
	return Text{Bytes: slices.Clone(p.out), spans: slices.Clone(p.spans)}, p.at, true
}

// AppendOutline appends an outline of src itself, ascending by Start. It reads src as far as it is easy to tell that it
// is canonical.
func AppendOutline(spans []Span, src []byte) []Span {
	p := outliners.Get().(*parser)
	defer outliners.Put(p)

	p.readOnly = true
	p.outline(src, 0)
	return append(spans, slices.DeleteFunc(p.spans, func(s Span) bool { return s.End == 0 })...)
}

// outline is tryQuick for the value at an offset, with empty out and spans.
func (p *parser) outline(src []byte, at int) bool {
	p.src = src
	p.at = at
	p.gaveUpAt = 0
	p.out = p.out[:0]
	p.spans = p.spans[:0]

	ok := p.tryQuick()
	p.src = nil // do not retain the caller's memory
	return ok
}

// outputOffset returns where the quick pass puts the input at an offset, which it has just reached.
func (p *parser) outputOffset(at int) int { return len(p.out) + at - p.copied }

// quickContainer is quickValue for an array or object. It adds the value to the outline.
func (p *parser) quickContainer(at, depth int) (end int, ok bool) {
	start := p.outputOffset(at)
	index := len(p.spans)
	listed := p.outlining && depth > MaxDepth-maxSpanDepth && index < maxSpans
	if listed {
		p.spans = append(p.spans, Span{Start: uint32(start)})
	}

	if p.src[at] == '{' {
		end, ok = p.quickObject(at, depth-1)
	} else {
		end, ok = p.quickArray(at, depth-1)
	}

	switch {
	case !listed || !ok:
	case p.outputOffset(end)-start < minSpanBytes:
		p.spans = p.spans[:index]
	default:
		p.spans[index].End = uint32(p.outputOffset(end))
	}
	return end, ok
}

// IsCanonical reports whether the outline shows that the whole text is canonical.
func (t Text) IsCanonical() bool {
	end, ok := t.knownEnd(0)
	return ok && end == len(t.Bytes)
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

// EachOutlinedElement is like EachElement, but passes each array or object through Outline.
func EachOutlinedElement(src []byte, fn func(Text) error) error {
	return walk(Text{Bytes: src}, '[', ']', func(p *parser) error {
		start := p.at
		if c := byteAt(src, start); c == '{' || c == '[' {
			if text, end, ok := outlineAt(src, start); ok {
				p.at = end
				return fn(text)
			}
		}

		if err := p.skip(); err != nil {
			return err
		}
		return fn(Text{Bytes: src[start:p.at]})
	})
}
