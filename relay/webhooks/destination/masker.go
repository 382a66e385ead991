package destination

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"html"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/relay"
)

const (
	// minPassword is the length of the shortest password that is masked, in bytes.
	minPassword = 4
	// minSecret is the same for other values, because short ones occur in ordinary text. From this length on, a value is
	// also masked inside of a longer word.
	minSecret = 8
	// maxParts is how many parts of one value are masked on their own.
	maxParts = 32
	// maxLayers is how many encodings are undone, as for a URL in the query of a URL in an HTML page.
	maxLayers = 3
	// workPerByte bounds the cost of a search, in comparisons of 32 bytes. A text that needs more is masked as a whole.
	workPerByte = 16
	// maxHeaderBytes is how much of a response's headers is kept.
	maxHeaderBytes = 8 << 10
)

// Masker replaces secrets in what a receiver answers, because receivers repeat parts of requests, as in "Cannot POST
// /hooks/TOKEN". It ignores the case of ASCII letters, and sees through percent-encoding and the escapes of HTML and
// JSON. The zero value knows no secrets.
type Masker struct {
	sets []secretSet
}

// secretSet has folded secrets by their first bytes.
type secretSet map[[minPassword]byte][][]byte

// NewMasker returns the Masker for everything that the API masks in a webhook's request. open decrypts a field. A field
// that can't be decrypted is left out.
func NewMasker(w *relay.Webhook, open func(field string, s relay.Sealed) ([]byte, error)) Masker {
	plain := func(field string, s *relay.Sealed) string {
		if s == nil {
			return ""
		}
		value, _ := open(field, *s)
		return string(value)
	}
	values, passwords := MaskedParts(w.URL), []string{plain("secret", &w.Secret), plain("secret", w.NextSecret)}
	if w.Signature != nil {
		passwords = append(passwords, plain("signature.secret", w.Signature.Secret))
	}
	if w.Auth != nil {
		password := plain(relay.FieldAuthSecret, &w.Auth.Secret)
		passwords = append(passwords, password, base64.StdEncoding.EncodeToString([]byte(w.Auth.User+":"+password)))
		passwords = append(passwords, plain(relay.FieldRefreshToken, w.Auth.RefreshToken))
		values = append(values, MaskedParts(w.Auth.TokenURL)...)
	}
	for name, sealed := range w.Headers {
		values = append(values, plain("header:"+name, &sealed))
	}
	for _, plugin := range w.Plugins {
		values = append(values, ConfigValues(plugin.Config)...)
	}
	return Masker{}.with(passwords, values)
}

// ConfigValues returns the string values of a plugin's config, at any depth. Of a text with spaces it returns only the
// long words, as in "Bearer TOKEN". Such a text is usually meant to be shown, for example as the reason for a drop.
func ConfigValues(config []byte) (values []string) {
	var walk func(any)
	walk = func(v any) {
		switch v := v.(type) {
		case string:
			for word := range strings.SplitSeq(v, " ") {
				if word == v || len(word) >= 2*minSecret {
					values = append(values, word)
				}
			}
		case []any:
			for _, item := range v {
				walk(item)
			}
		case map[string]any:
			for _, member := range v {
				walk(member)
			}
		}
	}
	var root any
	_ = json.Unmarshal(config, &root) // it is valid or missing
	walk(root)
	return values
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
func (m Masker) With(values ...string) Masker { return m.with(nil, values) }

func (m Masker) with(passwords, values []string) Masker {
	set, known := secretSet{}, map[string]bool{}
	add := func(value string, shortest int) {
		text := []byte(strings.TrimSpace(value))
		for n, more := 0, true; more && n <= maxLayers && len(text) >= shortest && !known[string(text)]; n++ {
			known[string(text)] = true
			secret := fold(text)
			set[[minPassword]byte(secret)] = append(set[[minPassword]byte(secret)], secret)
			text, _, more = unescape(text, nil)
		}
	}
	addWithLastWord := func(value string) {
		add(value, minSecret)
		add(value[strings.LastIndexByte(value, ' ')+1:], minSecret)
	}
	for _, password := range passwords {
		add(password, minPassword)
	}
	for _, value := range values {
		addWithLastWord(value)
		parts := 0
		for part := range strings.FieldsFuncSeq(value, func(r rune) bool { return r == '?' || r == '&' || r == ';' }) {
			if len(part) >= minSecret && parts < maxParts {
				parts++
				addWithLastWord(part)
				_, after, _ := strings.Cut(part, "=")
				add(strings.Trim(after, `"`), minSecret)
			}
		}
	}
	if len(set) > 0 {
		m.sets = append(slices.Clip(m.sets), set)
	}
	return m
}

// Response masks the secrets in the response of an attempt. It leaves out headers beyond maxHeaderBytes, and masks a
// compressed body as a whole.
func (m Masker) Response(d *relay.AttemptDetails) {
	kept, room, compressed := d.ResponseHeaders[:0], maxHeaderBytes, false
	for _, h := range d.ResponseHeaders {
		name := strings.ToLower(h[0])
		if name == "content-encoding" || name == "transfer-encoding" {
			for coding := range strings.SplitSeq(strings.ToLower(h[1]), ",") {
				compressed = compressed || !slices.Contains([]string{"", "identity", "chunked"}, strings.TrimSpace(coding))
			}
		}
		if size := len(h[0]) + len(h[1]); size <= room {
			if !slices.Contains([]string{"date", "content-length", "content-type", "content-encoding"}, name) {
				h[1] = m.Text(h[1])
			}
			kept, room = append(kept, h), room-size
		}
	}
	if compressed && len(d.ResponseBody) > 0 {
		d.ResponseBody = []byte(Mask)
	}
	d.ResponseHeaders, d.ResponseBody = kept, m.mask(d.ResponseBody, d.Truncated)
}

// Steps returns a copy of the steps of a plugin chain, with the secrets in their reasons and log lines masked.
func (m Masker) Steps(steps []relay.PluginStep) []relay.PluginStep {
	steps = slices.Clone(steps)
	for i := range steps {
		s := &steps[i]
		s.Reason, s.Logs = m.PluginText(s.Reason), slices.Clone(s.Logs)
		for j := range s.Logs {
			s.Logs[j].Message = m.PluginText(s.Logs[j].Message)
		}
	}
	return steps
}

// PluginText returns a plugin's reason or log line with its secrets masked. One that was cut ends with "…".
func (m Masker) PluginText(text string) string {
	start, cut := strings.CutSuffix(text, "…")
	return string(m.mask([]byte(start), cut)) + text[len(start):]
}

// Text returns a text with its secrets masked.
func (m Masker) Text(text string) string { return string(m.mask([]byte(text), false)) }

// Path returns a plugin's path and query with its secrets masked, and with the parts that MaskURL replaces.
func (m Masker) Path(path string) string {
	masked := m.Text(path)
	if strings.HasPrefix(masked, Mask) {
		masked = path[:1] + masked // "/" or "?"
	}
	return MaskURL(masked)
}

// mask returns a text with its secrets masked. If the text was cut, it may end with the start of a secret.
func (m Masker) mask(text []byte, cut bool) []byte {
	var ends []int    // by position in text: the end of the longest secret that starts there
	var origins []int // positions in text of the bytes of layer, and of its end; nil: the same positions
	layer, work := text, workPerByte*len(text)
	for n, more := 0, len(text) >= minPassword; more && n <= maxLayers; n++ {
		folded := fold(layer)
		for _, set := range m.sets {
			work = set.find(folded, cut, work, func(start, end int) {
				if ends == nil {
					ends = make([]int, len(text))
				}
				start = origin(origins, start)
				ends[start] = max(ends[start], origin(origins, end))
			})
		}
		if work < 0 {
			return []byte(Mask)
		}
		layer, origins, more = unescape(layer, origins)
	}
	if ends == nil {
		return text
	}
	var masked []byte
	end := -1
	for i, c := range text {
		if ends[i] > i && end < i {
			masked = append(masked, Mask...)
		}
		if ends[i] > i {
			end = max(end, ends[i])
		} else if i >= end {
			masked = append(masked, c)
		}
	}
	return masked
}

// find calls found for each secret in a folded text, and returns how much work is left. It gives up below zero.
func (s secretSet) find(text []byte, cut bool, work int, found func(start, end int)) int {
	inWord := func(i int) bool {
		return i >= 0 && i < len(text) && (text[i] >= 'a' && text[i] <= 'z' || text[i] >= '0' && text[i] <= '9')
	}
	for start := 0; start+minPassword <= len(text); start++ {
		for _, secret := range s[[minPassword]byte(text[start:])] {
			n := min(len(secret), len(text)-start)
			if work -= 1 + n/32; work < 0 {
				return work
			}
			if (cut || n == len(secret)) && bytes.HasPrefix(text[start:], secret[:n]) &&
				(len(secret) >= minSecret || !inWord(start-1) && !inWord(start+n)) {
				found(start, start+n)
			}
		}
	}
	return work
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
