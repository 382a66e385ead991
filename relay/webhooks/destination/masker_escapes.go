package destination

import (
	"bytes"
	"html"
	"slices"
	"sort"
	"strconv"
	"strings"
	"unicode/utf8"
)

// escapes are those that unescape has undone, in their order.
type escapes []escape

// escape has the bounds of an escape in the original text, and of what it stands for in the plain text.
type escape struct{ from, to, plainFrom, plainTo int }

// origin returns the position in a text that a position comes from, after layers of escapes were undone.
func origin(layers []escapes, at int) int {
	for _, layer := range slices.Backward(layers) {
		after := sort.Search(len(layer), func(i int) bool { return layer[i].plainFrom > at })
		if after == 0 {
			continue
		}

		if e := layer[after-1]; at < e.plainTo {
			at = e.from
		} else {
			at += e.to - e.plainTo
		}
	}
	return at
}

// unescape undoes one layer of escapes, and reports whether there were any.
func unescape(text []byte) (plain []byte, undone escapes, changed bool) {
	const starts = `%&\`
	if !bytes.ContainsAny(text, starts) {
		return text, nil, false
	}

	plain = make([]byte, 0, len(text))
	for at := 0; ; {
		ordinary := bytes.IndexAny(text[at:], starts)
		if ordinary < 0 {
			return append(plain, text[at:]...), undone, len(undone) > 0
		}
		plain = append(plain, text[at:at+ordinary]...)
		at += ordinary

		plainFrom := len(plain)
		var size int
		plain, size = appendUnescaped(plain, text[at:])
		if size > 1 {
			undone = append(undone, escape{at, at + size, plainFrom, len(plain)})
		}
		at += size
	}
}

// appendUnescaped appends what the first size bytes of a text stand for.
func appendUnescaped(dst, text []byte) (_ []byte, size int) {
	switch c := text[0]; {
	case c == '%' && len(text) >= 3:
		if n, err := strconv.ParseUint(string(text[1:3]), 16, 8); err == nil {
			return append(dst, byte(n)), 3
		}
	case c == '\\' && len(text) >= 6 && text[1] == 'u':
		if n, err := strconv.ParseUint(string(text[2:6]), 16, 16); err == nil {
			return utf8.AppendRune(dst, rune(n)), 6
		}
	case c == '\\' && len(text) >= 2 && strings.IndexByte(`\/"'`, text[1]) >= 0:
		return append(dst, text[1]), 2
	case c == '\\' && len(text) >= 2 && strings.IndexByte("nrt", text[1]) >= 0:
		return append(dst, "\n\r\t"[strings.IndexByte("nrt", text[1])]), 2
	case c == '&':
		entity := text[:bytes.IndexByte(text[:min(len(text), 10)], ';')+1]
		if plain := html.UnescapeString(string(entity)); utf8.RuneCountInString(plain) == 1 {
			return append(dst, plain...), len(entity)
		}
	}
	return append(dst, text[0]), 1
}
