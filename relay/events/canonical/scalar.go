package canonical

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"math"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

const lowerHex = "0123456789abcdef"

// AppendString appends s as a JSON string. Bytes that are not valid UTF-8 become U+FFFD.
func AppendString(dst []byte, s string) []byte {
	dst = append(dst, '"')
	for _, r := range s {
		dst = appendRune(dst, r)
	}
	return append(dst, '"')
}

// appendRune escapes r as in QuoteJSONString. A surrogate passed to it is a lone one.
func appendRune(dst []byte, r rune) []byte {
	switch {
	case r == '"' || r == '\\':
		return append(dst, '\\', byte(r))
	case r >= ' ' && !utf16.IsSurrogate(r):
		return utf8.AppendRune(dst, r)
	case r == '\b':
		return append(dst, `\b`...)
	case r == '\f':
		return append(dst, `\f`...)
	case r == '\n':
		return append(dst, `\n`...)
	case r == '\r':
		return append(dst, `\r`...)
	case r == '\t':
		return append(dst, `\t`...)
	}
	return append(dst, '\\', 'u', lowerHex[r>>12&15], lowerHex[r>>8&15], lowerHex[r>>4&15], lowerHex[r&15])
}

// plain has the bytes that need no escaping in a string.
var plain = func() (t [256]bool) {
	for c := range t {
		t[c] = c >= ' ' && c != '"' && c != '\\' && c < utf8.RuneSelf
	}
	return t
}()

func (p *parser) str() error {
	start, at := p.at, p.at+1 // the input from start to at is not in out yet
	for {
		for at < len(p.src) && plain[p.src[at]] {
			at++
		}
		if at < len(p.src) && p.src[at] == '"' {
			p.out = append(p.out, p.src[start:at+1]...)
			p.at = at + 1
			return nil
		}
		switch p.at = at; {
		case at >= len(p.src):
			return p.malformed("the closing quote of a string is missing")
		case p.src[at] == '\\':
			p.out = append(p.out, p.src[start:at]...)
			if err := p.escape(); err != nil {
				return err
			}
			start, at = p.at, p.at
		case p.src[at] < ' ':
			return p.fail("is not valid JSON: " + controlCharacter(p.src[at]))
		default:
			r, size := utf8.DecodeRune(p.src[at:])
			if r == utf8.RuneError && size == 1 {
				return p.fail("is not valid UTF-8")
			}
			at += size
		}
	}
}

// controlCharacter says how to write a control character in a string.
func controlCharacter(c byte) string {
	escaped := appendRune(nil, rune(c))
	if c == '\n' || c == '\r' {
		return "write a line break in a string as " + string(escaped)
	}
	return "write this control character in a string as " + string(escaped)
}

func (p *parser) escape() error {
	if p.at+1 >= len(p.src) {
		return p.malformed("the closing quote of a string is missing")
	}
	short := bytes.IndexByte([]byte(`"\/bfnrt`), p.src[p.at+1])
	if short >= 0 {
		p.out = appendRune(p.out, rune("\"\\/\b\f\n\r\t"[short]))
		p.at += 2
		return nil
	}
	r, ok := p.unit(p.at)
	if !ok {
		return p.fail(`is not valid JSON: write a backslash in a string as \\`)
	}
	p.at += 6
	if utf16.IsSurrogate(r) {
		if low, ok := p.unit(p.at); ok {
			if pair := utf16.DecodeRune(r, low); pair != utf8.RuneError {
				p.at += 6
				r = pair
			}
		}
	}
	p.out = appendRune(p.out, r)
	return nil
}

// unit returns the UTF-16 code unit of the \uxxxx escape at an offset.
func (p *parser) unit(at int) (rune, bool) {
	if len(p.src)-at < 6 || p.src[at] != '\\' || p.src[at+1] != 'u' {
		return 0, false
	}
	r := rune(0)
	for _, c := range p.src[at+2 : at+6] {
		switch {
		case c >= '0' && c <= '9':
			r = r<<4 | rune(c-'0')
		case c|0x20 >= 'a' && c|0x20 <= 'f':
			r = r<<4 | rune(c|0x20-'a'+10)
		default:
			return 0, false
		}
	}
	return r, true
}

var errLoneSurrogate = errors.New("has a key with half a character (a lone surrogate)")

// HasLoneSurrogate reports whether JSON in canonical form has half of a surrogate pair, which a Go string cannot hold.
func HasLoneSurrogate(text []byte) bool {
	for i := 0; i < len(text); i++ {
		if text[i] != '\\' {
			continue
		}

		i++ // the escaped character may be another backslash
		if bytes.HasPrefix(text[i:], []byte("ud")) {
			return true
		}
	}
	return false
}

// unquote returns the value of a canonical JSON string.
func unquote(quoted []byte) (string, error) {
	inner := quoted[1 : len(quoted)-1]
	if bytes.IndexByte(inner, '\\') < 0 {
		return string(inner), nil
	}
	if HasLoneSurrogate(inner) {
		return "", errLoneSurrogate
	}
	var s string
	err := json.Unmarshal(quoted, &s)
	return s, err
}

// number writes a number as ECMAScript does. If a double cannot represent it exactly, or a whole number would get an
// exponent, it keeps its digits.
func (p *parser) number() error {
	start := p.at
	if end, kept := shortNumber(p.src, start); kept >= 0 {
		p.out = append(p.out, p.src[start:kept]...)
		p.at = end
		return nil
	}

	point, exponent, ok := p.scanNumber()
	if !ok {
		return p.malformed(badNumber)
	}
	token := p.src[start:p.at]
	f, err := strconv.ParseFloat(string(token), 64)
	var buf [32]byte
	short := strconv.AppendFloat(buf[:0], f, 'e', -1, 64)
	if err != nil || !sameDecimal(token, short) || point == 0 && !exponent && math.Abs(f) >= 1e21 {
		p.out = append(p.out, token...)
		if len(p.inexact) < maxInexact {
			p.inexact = append(p.inexact, p.path())
		}
		return nil
	}
	p.out = appendNumber(p.out, f, short)
	return nil
}

// scanNumber moves past a number in JSON's grammar. point is the offset of the decimal point in it, 0 if there is none.
func (p *parser) scanNumber() (point int, exponent, ok bool) {
	start := p.at
	digits := func() bool {
		start := p.at
		for p.at < len(p.src) && p.src[p.at] >= '0' && p.src[p.at] <= '9' {
			p.at++
		}
		return p.at > start
	}
	peek := func() byte {
		if p.at < len(p.src) {
			return p.src[p.at]
		}
		return 0
	}
	if peek() == '-' {
		p.at++
	}
	if peek() == '0' {
		p.at++
	} else if !digits() {
		return 0, false, false
	}
	if peek() == '.' {
		point = p.at - start
		p.at++
		if !digits() {
			return 0, false, false
		}
	}
	if c := peek(); c == 'e' || c == 'E' {
		exponent = true
		p.at++
		if c := peek(); c == '+' || c == '-' {
			p.at++
		}
		if !digits() {
			return 0, false, false
		}
	}
	return point, exponent, true
}

// decimal is the number 0.digits × 10^exp. digits has no zeros at either end.
type decimal struct {
	digits []byte
	exp    int
}

// readDecimal parses a JSON number and ignores its sign. An exponent that does not fit into an int is clipped, because
// no double has such an exponent.
func readDecimal(token, buf []byte) decimal {
	d := decimal{digits: buf[:0]}
	i, point := 0, -1
	for ; i < len(token); i++ {
		switch c := token[i]; {
		case c == '-':
		case c == '.':
			point = len(d.digits)
		case c >= '0' && c <= '9':
			d.digits = append(d.digits, c)
		default:
			exp, err := strconv.Atoi(string(token[i+1:]))
			if err != nil && token[i+1] == '-' {
				exp = -1 << 40
			} else if err != nil {
				exp = 1 << 40
			}
			d.exp = exp
			i = len(token)
		}
	}
	if point < 0 {
		point = len(d.digits)
	}
	d.exp += point
	for len(d.digits) > 0 && d.digits[0] == '0' {
		d.digits = d.digits[1:]
		d.exp--
	}
	d.digits = bytes.TrimRight(d.digits, "0")
	if len(d.digits) == 0 {
		d.exp = 0
	}
	return d
}

func sameDecimal(a, b []byte) bool {
	var bufA, bufB [48]byte
	x, y := readDecimal(a, bufA[:]), readDecimal(b, bufB[:])
	return x.exp == y.exp && bytes.Equal(x.digits, y.digits)
}

// Number is the exact value of a JSON number.
type Number struct {
	decimal
	sign int
}

// ParseNumber returns the value of a valid JSON number.
func ParseNumber(token []byte) Number {
	d := readDecimal(token, make([]byte, len(token)))
	if token[0] == '-' {
		return Number{d, -min(len(d.digits), 1)}
	}
	return Number{d, min(len(d.digits), 1)}
}

// Compare is like cmp.Compare. It reads no more digits than the shorter number has.
func (x Number) Compare(y Number) int {
	return cmp.Or(cmp.Compare(x.sign, y.sign), x.sign*cmp.Or(cmp.Compare(x.exp, y.exp), bytes.Compare(x.digits, y.digits)))
}

// appendNumber implements Number::toString (ECMA-262, 6.1.6.1.20) for a finite double. short is its shortest form in
// exponent notation.
func appendNumber(dst []byte, f float64, short []byte) []byte {
	if f == 0 {
		return append(dst, '0')
	}
	if f < 0 {
		dst = append(dst, '-')
	}
	var buf [32]byte
	d := readDecimal(short, buf[:])
	k, n := len(d.digits), d.exp
	switch {
	case k <= n && n <= 21:
		dst = append(dst, d.digits...)
		return append(dst, "00000000000000000000"[:n-k]...)
	case 0 < n && n <= 21:
		dst = append(append(dst, d.digits[:n]...), '.')
		return append(dst, d.digits[n:]...)
	case -6 < n && n <= 0:
		dst = append(append(dst, "0."...), "00000"[:-n]...)
		return append(dst, d.digits...)
	}
	dst = append(dst, d.digits[0])
	if k > 1 {
		dst = append(append(dst, '.'), d.digits[1:]...)
	}
	dst = append(dst, 'e')
	if n > 0 {
		dst = append(dst, '+')
	}
	return strconv.AppendInt(dst, int64(n-1), 10)
}
