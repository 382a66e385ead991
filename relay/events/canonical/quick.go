package canonical

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"strings"
	"unicode/utf8"
)

// The functions in this file are the quick pass, which reads ordinary JSON several times faster than the parser. Most
// text is canonical already, so they write nothing until they meet white space or a scalar that changes. The input
// before it is then copied in one piece.
//
// Each takes the offset of a value, and returns the offset behind it and true. If the value is invalid or unusual, it
// returns the offset that it has reached and false. The parser then decides, so only the parser reports errors and
// inexact numbers, and reorders keys.

// maxQuickKeys limits the keys of an object in the quick pass, because each is compared with all earlier ones.
const maxQuickKeys = 128

// tryQuick writes the value at p.at with the quick pass, and reports whether it did. It does not look again at text in
// which it has given up, so the time stays linear.
func (p *parser) tryQuick() bool {
	start := p.at
	if start < p.gaveUpAt {
		return false
	}

	written := len(p.out)
	p.keys = p.keys[:0]
	p.copied = start
	end, ok := p.quickValue(start, p.depth-len(p.frames))
	if !ok {
		p.gaveUpAt = end
		p.at = start
		p.out = p.out[:written]
		return false
	}

	if !p.readOnly {
		p.out = append(p.out, p.src[p.copied:end]...)
	}
	p.at = end
	return true
}

// quickValue reads a value with at most depth levels, and the white space before it.
func (p *parser) quickValue(at, depth int) (end int, ok bool) {
	src := p.src
	c := byteAt(src, at)
	if c <= ' ' {
		at, c = p.dropSpace(at)
	}

	switch {
	case c == '"':
		if end, _, ok = unchangedString(src, at); ok {
			return end, true
		}
		return p.rewriteScalar(at)
	case isDigit(c) || c == '-':
		if end, kept := shortNumber(src, at); kept == end {
			return end, true
		}
		return p.rewriteScalar(at)
	case (c == '{' || c == '[') && depth > 0:
		return p.quickContainer(at, depth)
	}
	for _, word := range [...]string{"null", "true", "false"} {
		if end = at + len(word); end <= len(src) && string(src[at:end]) == word {
			return end, true
		}
	}
	return at, false
}

// dropSpace leaves any white space at an offset out of the output. It returns the next offset and its byte.
func (p *parser) dropSpace(at int) (next int, c byte) {
	if p.readOnly {
		return at, byteAt(p.src, at)
	}

	p.out = append(p.out, p.src[p.copied:at]...)
	p.copied = skipSpace(p.src, at)
	return p.copied, byteAt(p.src, p.copied)
}

// rewriteScalar has the parser write the string or number at an offset.
func (p *parser) rewriteScalar(at int) (end int, ok bool) {
	if p.readOnly {
		return at, false
	}

	p.out = append(p.out, p.src[p.copied:at]...)
	p.at = at
	reported := len(p.inexact)
	err := p.value()
	p.copied = p.at

	ok = err == nil && len(p.inexact) == reported
	p.inexact = p.inexact[:reported] // the path is wrong, because the quick pass keeps no frames
	return p.at, ok
}

func (p *parser) quickArray(at, depth int) (end int, ok bool) {
	at++
	c := byteAt(p.src, at)
	if c <= ' ' {
		at, c = p.dropSpace(at)
	}
	if c == ']' {
		return at + 1, true
	}

	for ; ; at++ {
		if at, ok = p.quickValue(at, depth); !ok {
			return at, false
		}
		if c = byteAt(p.src, at); c <= ' ' {
			at, c = p.dropSpace(at)
		}
		if c != ',' {
			return at + 1, c == ']'
		}
	}
}

// quickObject gives up at a key that may be an array index or changes, and at two keys with the same hash.
func (p *parser) quickObject(at, depth int) (end int, ok bool) {
	src := p.src
	first := len(p.keys)
	for n := range maxQuickKeys {
		at++
		c := byteAt(src, at)
		if c <= ' ' {
			at, c = p.dropSpace(at)
		}
		if c != '"' || isDigit(byteAt(src, at+1)) {
			return at + 1, c == '}' && n == 0
		}

		var hash uint64
		at, hash, ok = unchangedString(src, at)
		if c = byteAt(src, at); ok && c <= ' ' {
			at, c = p.dropSpace(at)
		}
		if !ok || c != ':' || slices.Contains(p.keys[first:], hash) {
			break
		}
		p.keys = append(p.keys, hash)

		if at, ok = p.quickValue(at+1, depth); !ok {
			break
		}
		if c = byteAt(src, at); c <= ' ' {
			at, c = p.dropSpace(at)
		}
		if c != ',' {
			p.keys = p.keys[:first]
			return at + 1, c == '}'
		}
	}
	return at, false
}

// unchangedString also returns a hash of the string. It reads eight bytes at a time, and gives up at a \u escape.
func unchangedString(src []byte, at int) (end int, hash uint64, ok bool) {
	const ones, highBits, prime = 0x0101010101010101, 0x8080808080808080, 0x9e3779b97f4a7c15
	for at++; ; {
		var word uint64
		if rest := src[at:]; len(rest) >= 8 {
			word = binary.LittleEndian.Uint64(rest)
		} else {
			for i, c := range rest {
				word |= uint64(c) << (8 * i)
			}
		}
		// The lowest bit that is set belongs to the first byte that is not plain. The zeros behind src are not plain.
		special := (word | (word - ' '*ones) | ((word ^ '"'*ones) - ones) | ((word ^ '\\'*ones) - ones)) & highBits
		hash = (hash + word&(special^(special-1))) * prime
		if special == 0 {
			at += 8
			continue
		}
		at += bits.TrailingZeros64(special) / 8
		switch c := byteAt(src, at); {
		case c == '"':
			return at + 1, hash, true
		case c == '\\' && strings.IndexByte(`"\bfnrt`, byteAt(src, at+1)) >= 0:
			at += 2
		case c < utf8.RuneSelf:
			return at, 0, false
		}
		for byteAt(src, at) >= utf8.RuneSelf {
			r, size := utf8.DecodeRune(src[at:])
			if size == 1 {
				return at, 0, false
			}
			at += size
			hash = (hash + uint64(r)) * prime
		}
	}
}

// shortNumber recognizes numbers that ECMAScript writes with the same digits, as src[at:kept]. Only zeros at the end of
// a fraction are dropped. These numbers have no exponent, and at most the 15 digits that a double keeps exactly. They
// are not -0, and not between 0 and 0.000001. For other text, kept is -1.
func shortNumber(src []byte, at int) (end, kept int) {
	negative := src[at] == '-'
	if negative {
		at++
	}
	point := skipDigits(src, at)
	digits := point - at
	zero := byteAt(src, at) == '0'
	ok := digits == 1 || digits > 1 && !zero

	end = point
	kept = point
	if byteAt(src, point) == '.' {
		end = skipDigits(src, point+1)
		digits += end - point - 1
		tiny := zero && end-point > 6 && string(src[point+1:point+7]) == "000000"
		ok = ok && end > point+1 && !tiny
		for kept = end; kept > point && (src[kept-1] == '0' || src[kept-1] == '.'); {
			kept--
		}
	}

	minusZero := negative && zero && kept == point
	if !ok || minusZero || digits > 15 || byteAt(src, end)|0x20 == 'e' {
		return end, -1
	}
	return end, kept
}

// skipSpace returns the offset behind any white space. It passes an indentation eight spaces at a time.
func skipSpace(src []byte, at int) int {
	const spaces = 0x2020202020202020

	for isSpace(byteAt(src, at)) {
		at++
		if rest := src[at:]; len(rest) >= 8 {
			at += bits.TrailingZeros64(binary.LittleEndian.Uint64(rest)^spaces) / 8
		}
	}
	return at
}

func isSpace(c byte) bool { return c <= ' ' && (c == ' ' || c == '\n' || c == '\r' || c == '\t') }

func skipDigits(src []byte, at int) int {
	for isDigit(byteAt(src, at)) {
		at++
	}
	return at
}

func isDigit(c byte) bool { return c-'0' < 10 }

// byteAt returns the byte at an offset, or 0 behind the end.
func byteAt(src []byte, at int) byte {
	if uint(at) < uint(len(src)) {
		return src[at]
	}
	return 0
}
