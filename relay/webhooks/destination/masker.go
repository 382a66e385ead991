package destination

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"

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
	sets []*secretSet
}

// secretSet has folded secrets.
type secretSet struct {
	byStart map[[minPassword]byte][][]byte
	// positions has for each byte a bit for each position in a start at which it occurs. It saves most lookups.
	positions [256]uint8
}

func (s *secretSet) add(secret []byte) {
	start := [minPassword]byte(secret)
	s.byStart[start] = append(s.byStart[start], secret)
	for i, c := range start {
		s.positions[c] |= 1 << i
	}
}

// startingWith returns the secrets that have the same start as a text.
func (s *secretSet) startingWith(text []byte) [][]byte {
	p := &s.positions
	if p[text[0]]&(p[text[1]]>>1)&(p[text[2]]>>2)&(p[text[3]]>>3)&1 == 0 {
		return nil
	}
	return s.byStart[[minPassword]byte(text)]
}

// NewMasker returns the Masker for everything that the API masks in a webhook's request. open decrypts a field. A field
// that can't be decrypted is left out.
func NewMasker(w *relay.Webhook, open Opener) Masker {
	passwords, headers := secretsOf(w, open)

	values := MaskedParts(w.URL)
	if w.Auth != nil {
		values = append(values, MaskedParts(w.Auth.TokenURL)...)
	}
	for _, header := range headers {
		values = append(values, header[1])
	}
	for _, plugin := range w.Plugins {
		values = append(values, ConfigValues(plugin.Config)...)
	}
	return Masker{}.with(passwords, values)
}

// Opener decrypts a field of a webhook.
type Opener func(field string, s relay.Sealed) ([]byte, error)

// secretsOf returns the encrypted fields of a webhook.
func secretsOf(w *relay.Webhook, open Opener) (passwords []string, headers [][2]string) {
	plain := func(field string, s *relay.Sealed) string {
		if s == nil {
			return ""
		}
		value, _ := open(field, *s)
		return string(value)
	}
	passwords = []string{plain("secret", &w.Secret), plain("secret", w.NextSecret)}
	if w.Signature != nil {
		passwords = append(passwords, plain("signature.secret", w.Signature.Secret))
	}
	if w.Auth != nil {
		password := plain(relay.FieldAuthSecret, &w.Auth.Secret)
		passwords = append(passwords, password, base64.StdEncoding.EncodeToString([]byte(w.Auth.User+":"+password)))
		passwords = append(passwords, plain(relay.FieldRefreshToken, w.Auth.RefreshToken))
	}
	for name, sealed := range w.Headers {
		headers = append(headers, [2]string{name, plain("header:"+name, &sealed)})
	}
	return passwords, headers
}

// ConfigValues returns the string values of a plugin's config, at any depth. Of a text with spaces it returns only the
// long words, as in "Bearer TOKEN". Such a text is usually meant to be shown, for example as the reason for a drop.
func ConfigValues(config []byte) (values []string) {
	for _, field := range configFields(config) {
		values = append(values, field[1])
	}
	return values
}

// configFields returns ConfigValues, each with the name of its field.
func configFields(config []byte) (fields [][2]string) {
	var walk func(name string, v any)
	walk = func(name string, v any) {
		switch v := v.(type) {
		case string:
			for word := range strings.SplitSeq(v, " ") {
				if word == v || len(word) >= 2*minSecret {
					fields = append(fields, [2]string{name, word})
				}
			}
		case []any:
			for _, item := range v {
				walk(name, item)
			}
		case map[string]any:
			for name, member := range v {
				walk(name, member)
			}
		}
	}

	var root any
	_ = json.Unmarshal(config, &root) // it is valid or missing
	walk("", root)
	return fields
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
	set := &secretSet{byStart: map[[minPassword]byte][][]byte{}}
	known := map[string]bool{}
	add := func(value string, shortest int) {
		text := []byte(strings.TrimSpace(value))
		for n, more := 0, true; more && n <= maxLayers && len(text) >= shortest && !known[string(text)]; n++ {
			known[string(text)] = true
			set.add(fold(text))
			text, _, more = unescape(text)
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
	if len(set.byStart) > 0 {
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

// Bytes is Text for bytes. It returns its argument if that has no secret.
func (m Masker) Bytes(text []byte) []byte { return m.mask(text, false) }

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
	var ends []int       // by position in text: the end of the longest secret that starts there
	var undone []escapes // what has made layer of text
	layer, work := text, workPerByte*len(text)
	for n, more := 0, len(text) >= minPassword; more && n <= maxLayers; n++ {
		folded := fold(layer)
		for _, set := range m.sets {
			work = set.find(folded, cut, work, func(start, end int) {
				if ends == nil {
					ends = make([]int, len(text))
				}
				start = origin(undone, start)
				ends[start] = max(ends[start], origin(undone, end))
			})
		}
		if work < 0 {
			return []byte(Mask)
		}

		var last escapes
		layer, last, more = unescape(layer)
		undone = append(undone, last)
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
func (s *secretSet) find(text []byte, cut bool, work int, found func(start, end int)) int {
	inWord := func(i int) bool {
		return i >= 0 && i < len(text) && (text[i] >= 'a' && text[i] <= 'z' || text[i] >= '0' && text[i] <= '9')
	}
	for start := 0; start+minPassword <= len(text); start++ {
		for _, secret := range s.startingWith(text[start:]) {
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
