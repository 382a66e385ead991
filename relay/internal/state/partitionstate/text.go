package partitionstate

import (
	"bytes"
	"encoding/binary"
	"slices"
	"unicode"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/relay/events/canonical"
)

// TextMatcher finds a text in the data of events, ignoring case. It is not safe for concurrent use.
type TextMatcher struct {
	text  []byte   // in lower case
	forms [][]byte // the text as given, and as escaped in a JSON string
	lower []byte   // the last data in lower case; kept for its memory
}

// NewTextMatcher returns a TextMatcher for a text, which must be valid UTF-8.
func NewTextMatcher(text string) *TextMatcher {
	m := &TextMatcher{text: bytes.ToLower([]byte(text))}
	m.forms = append(m.forms, m.text)
	if quoted := canonical.AppendString(nil, string(m.text)); len(quoted) != len(m.text)+2 {
		m.forms = append(m.forms, quoted[1:len(quoted)-1])
	}
	return m
}

// In reports whether data contains the text.
func (m *TextMatcher) In(data []byte) bool {
	m.lower = appendLower(m.lower[:0], data)
	return slices.ContainsFunc(m.forms, func(form []byte) bool { return bytes.Contains(m.lower, form) })
}

// Is reports whether s is the text.
func (m *TextMatcher) Is(s string) bool {
	if len(s) == 0 {
		return false
	}
	m.lower = appendLower(m.lower[:0], []byte(s))
	return bytes.Equal(m.lower, m.text)
}

// appendLower appends what bytes.ToLower(s) returns. It allocates nothing if dst is large enough, and converts eight
// ASCII characters at a time.
func appendLower(dst, s []byte) []byte {
	const each = 0x0101010101010101 // a multiple of it has the same value in each of its eight bytes
	dst = slices.Grow(dst, len(s))
	for len(s) > 0 {
		if len(s) >= 8 {
			if x := binary.LittleEndian.Uint64(s); x&(0x80*each) == 0 {
				fromA, afterZ := x+(0x80-'A')*each, x+(0x80-'Z'-1)*each // their highest bits tell; no byte overflows
				upper := fromA &^ afterZ & (0x80 * each)
				dst, s = binary.LittleEndian.AppendUint64(dst, x|upper>>2), s[8:] // 0x80>>2 is 'a'-'A'
				continue
			}
		}
		r, size := utf8.DecodeRune(s)
		dst, s = utf8.AppendRune(dst, unicode.ToLower(r)), s[size:]
	}
	return dst
}
