package canonical

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"strings"
	"unicode/utf8"
)

// Most input is canonical already, above all the output of plugins. The functions in this file recognize such text
// without writing anything, several times faster than the parser. Each takes the offset of a value, and returns the
// offset behind it and true. If it is not sure that the value is canonical, it returns the offset that it has reached
// and false. The parser then decides, so only the parser knows how to report errors and to rewrite values.

// maxQuickKeys limits the keys of an object that is recognized here, because each is compared with all earlier ones.
const maxQuickKeys = 128

// copyUnchanged copies the array or object at p.at if it is canonical, and reports whether it did. It does not look
// again at text in which it has given up, so the time stays linear.
func (p *parser) copyUnchanged() bool {
	if p.at < p.gaveUpAt {
		return false
	}
	p.keys = p.keys[:0]
	end, ok := p.unchangedValue(p.at, p.depth-len(p.frames))
	if !ok {
		p.gaveUpAt = end
		return false
	}
	p.out, p.at = append(p.out, p.src[p.at:end]...), end
	return true
}

// unchangedValue recognizes a value with at most depth levels.
func (p *parser) unchangedValue(at, depth int) (end int, ok bool) {
	src := p.src
	switch c := byteAt(src, at); {
	case c == '"':
		end, _, ok = unchangedString(src, at)
		return end, ok
	case isDigit(c) || c == '-':
		return unchangedNumber(src, at)
	case (c == '{' || c == '[') && depth > 0:
		return p.unchangedContainer(at, depth)
	}
	for _, word := range [...]string{"null", "true", "false"} {
		if end = at + len(word); end <= len(src) && string(src[at:end]) == word {
			return end, true
		}
	}
	return at, false
}

func (p *parser) unchangedArray(at, depth int) (end int, ok bool) {
	if byteAt(p.src, at+1) == ']' {
		return at + 2, true
	}
	for {
		if at, ok = p.unchangedValue(at+1, depth); !ok {
			return at, false
		}
		if c := byteAt(p.src, at); c != ',' {
			return at + 1, c == ']'
		}
	}
}

// unchangedObject gives up at a key that may be an array index, and at two keys with the same hash.
func (p *parser) unchangedObject(at, depth int) (end int, ok bool) {
	src, first := p.src, len(p.keys)
	if byteAt(src, at+1) == '}' {
		return at + 2, true
	}
	for range maxQuickKeys {
		if byteAt(src, at+1) != '"' || isDigit(byteAt(src, at+2)) {
			break
		}
		var hash uint64
		at, hash, ok = unchangedString(src, at+1)
		if !ok || byteAt(src, at) != ':' || slices.Contains(p.keys[first:], hash) {
			break
		}
		p.keys = append(p.keys, hash)
		if at, ok = p.unchangedValue(at+1, depth); !ok {
			break
		}
		if c := byteAt(src, at); c != ',' {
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
			at, hash = at+size, (hash+uint64(r))*prime
		}
	}
}

// unchangedNumber recognizes numbers that ECMAScript writes in the same way. They have no exponent, at most the 15
// digits that a double keeps exactly, and no zero at the end of a fraction. They are not -0, and not between 0 and
// 0.000001.
func unchangedNumber(src []byte, at int) (end int, ok bool) {
	negative := src[at] == '-'
	if negative {
		at++
	}
	end = skipDigits(src, at)
	digits, zero := end-at, byteAt(src, at) == '0'
	ok = digits == 1 || digits > 1 && !zero
	if point := end; byteAt(src, point) == '.' {
		end = skipDigits(src, point+1)
		digits += end - point - 1
		tiny := zero && end-point > 6 && string(src[point+1:point+7]) == "000000"
		ok = ok && end > point+1 && src[end-1] != '0' && !tiny
	} else if negative && zero {
		ok = false
	}
	return end, ok && digits <= 15 && byteAt(src, end)|0x20 != 'e'
}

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
