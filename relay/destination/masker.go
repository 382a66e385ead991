package destination

import (
	"bytes"
	"encoding/base64"
	"html"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/relay"
)

const (
	// minSecret is the length of the shortest value that is masked, in bytes. Shorter ones occur in any text.
	minSecret = 4
	// minEmbedded is the length from which a value is also masked inside of a longer word.
	minEmbedded = 8
	// maxSecrets bounds the cost of a search. Whole values come first, so only parts of values can be left out.
	maxSecrets = 128
	// maxLayers is how many encodings are undone, as for a URL in the query of a URL in an HTML page.
	maxLayers = 3
	// maxCut is the longest start of a secret that is looked for at the end of a truncated body.
	maxCut = 256
)

// Masker replaces secrets in what a receiver answers, because receivers repeat parts of requests, as in "Cannot POST
// /hooks/TOKEN". It ignores the case of ASCII letters, and sees through percent-encoding and the escapes of HTML and
// JSON. The zero value masks nothing.
type Masker struct {
	secrets [][]byte // folded
}

// NewMasker returns the Masker for everything that the API masks in a webhook's request. open decrypts a field. A field
// that can't be decrypted is left out.
func NewMasker(w *relay.Webhook, open func(field string, s relay.Sealed) ([]byte, error)) Masker {
	values := MaskedParts(w.URL)
	add := func(field string, s *relay.Sealed) (value string) {
		if s != nil {
			plain, _ := open(field, *s)
			value = string(plain)
			values = append(values, value)
		}
		return value
	}
	add("secret", &w.Secret)
	add("secret", w.NextSecret)
	if w.Signature != nil {
		add("signature.secret", w.Signature.Secret)
	}
	if w.Auth != nil {
		both := w.Auth.User + ":" + add("auth.secret", &w.Auth.Secret)
		values = append(values, base64.StdEncoding.EncodeToString([]byte(both)))
		values = append(values, MaskedParts(w.Auth.TokenURL)...)
	}
	for name, sealed := range w.Headers {
		add("header:"+name, &sealed)
	}
	return Masker{}.With(values...)
}

// MaskedParts returns the parts of a URL that MaskURL replaces.
func MaskedParts(address string) []string {
	path, query, _ := strings.Cut(address, "?")
	_, token := splitToken(path)
	first, _, _ := strings.Cut(token, "/")
	parts := []string{token, first, query}
	for segment := range strings.SplitSeq(token, "/") {
		if isToken(segment) && len(parts) < 8 {
			parts = append(parts, segment)
		}
	}
	return parts
}

// With returns a Masker that also replaces some values, and their parts: the token after a scheme such as Bearer, and
// the values in a query or a cookie.
func (m Masker) With(values ...string) Masker {
	m.secrets = slices.Clip(m.secrets)
	limit := len(m.secrets) + maxSecrets
	add := func(value string) {
		text := []byte(strings.TrimSpace(value))
		for n, more := 0, true; more && n <= maxLayers && len(m.secrets) < limit; n++ {
			secret := fold(text)
			known := slices.ContainsFunc(m.secrets, func(s []byte) bool { return bytes.Equal(s, secret) })
			if len(secret) >= minSecret && !known && !slices.Contains([]string{"true", "false", "null"}, string(secret)) {
				m.secrets = append(m.secrets, secret)
			}
			text, _, more = unescape(text, nil)
		}
	}
	for _, value := range values {
		add(value)
	}
	parts := 0
	for _, value := range values {
		for part := range strings.FieldsFuncSeq(value, func(r rune) bool { return r == '&' || r == ';' }) {
			if parts++; parts > maxSecrets {
				return m
			}
			add(part)
			add(part[strings.LastIndexByte(part, ' ')+1:])
			if _, after, ok := strings.Cut(part, "="); ok {
				add(strings.Trim(after, `"`))
			}
		}
	}
	return m
}

// Response masks the secrets in the response of an attempt.
func (m Masker) Response(d *relay.AttemptDetails) {
	d.ResponseBody = m.mask(d.ResponseBody, d.Truncated)
	for i, h := range d.ResponseHeaders {
		if !strings.EqualFold(h[0], "Content-Type") { // it may equal the header Accept, and it says how to read the body
			d.ResponseHeaders[i][1] = m.Text(h[1])
		}
	}
}

// Text returns a text with its secrets masked.
func (m Masker) Text(text string) string { return string(m.mask([]byte(text), false)) }

// mask returns a text with its secrets masked. If the text was cut, it may end with the start of a secret.
func (m Masker) mask(text []byte, cut bool) []byte {
	if !slices.ContainsFunc(m.secrets, func(s []byte) bool { return cut || len(s) <= len(text) }) {
		return text
	}
	var hidden []bool // by position in text
	var origins []int // positions in text of the bytes of layer, and of its end; nil: the same positions
	layer := text
	for n, more := 0, true; more && n <= maxLayers; n++ {
		m.find(fold(layer), cut, func(start, end int) {
			if hidden == nil {
				hidden = make([]bool, len(text))
			}
			for i := origin(origins, start); i < origin(origins, end); i++ {
				hidden[i] = true
			}
		})
		layer, origins, more = unescape(layer, origins)
	}
	if hidden == nil {
		return text
	}
	var masked []byte
	for i, c := range text {
		if !hidden[i] {
			masked = append(masked, c)
		} else if i == 0 || !hidden[i-1] {
			masked = append(masked, Mask...)
		}
	}
	return masked
}

// find calls found for each secret in a folded text.
func (m Masker) find(text []byte, cut bool, found func(start, end int)) {
	inWord := func(i int) bool {
		return i >= 0 && i < len(text) && (text[i] >= 'a' && text[i] <= 'z' || text[i] >= '0' && text[i] <= '9')
	}
	for _, secret := range m.secrets {
		for end := 0; ; {
			i := bytes.Index(text[end:], secret)
			if i < 0 {
				break
			}
			start := end + i
			if end = start + len(secret); len(secret) >= minEmbedded || !inWord(start-1) && !inWord(end) {
				found(start, end)
			}
		}
		for n := min(len(secret), maxCut); cut && n >= minSecret; n-- {
			if bytes.HasSuffix(text, secret[:n]) {
				found(len(text)-n, len(text))
				break
			}
		}
	}
}

// fold returns a copy of a text with ASCII letters in lower case, and with a space for each +, as in a query.
func fold(text []byte) []byte {
	folded := bytes.Clone(text)
	for i, c := range folded {
		if c >= 'A' && c <= 'Z' {
			folded[i] += 'a' - 'A'
		} else if c == '+' {
			folded[i] = ' '
		}
	}
	return folded
}

func origin(origins []int, i int) int {
	if origins == nil {
		return i
	}
	return origins[i]
}

// unescape undoes one layer of escapes, and reports whether there were any. It maps origins to the new positions.
func unescape(text []byte, origins []int) (plain []byte, moved []int, changed bool) {
	if !bytes.ContainsAny(text, `%&\`) {
		return text, origins, false
	}
	plain, moved = make([]byte, 0, len(text)), make([]int, 0, len(text)+1)
	for i, size := 0, 0; i < len(text); i += size {
		plain, size = appendUnescaped(plain, text[i:])
		for len(moved) < len(plain) {
			moved = append(moved, origin(origins, i))
		}
	}
	return plain, append(moved, origin(origins, len(text))), len(plain) < len(text)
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
	case c == '&':
		entity := text[:bytes.IndexByte(text[:min(len(text), 10)], ';')+1]
		if plain := html.UnescapeString(string(entity)); utf8.RuneCountInString(plain) == 1 {
			return append(dst, plain...), len(entity)
		}
	}
	return append(dst, text[0]), 1
}
