package content

import (
	"bytes"
	"net/url"
	"strconv"
	"strings"
)

// Field is a field of a form or a parameter of a query. Its charset is not decoded yet.
type Field struct{ Name, Value string }

// isForm tells a form from XML and broken JSON, which curl and others label as one.
func isForm(text []byte) bool {
	name, _, hasValue := bytes.Cut(text, []byte("="))
	return hasValue && !bytes.ContainsAny(name, `<{"`)
}

// readForm parses a form by the URL Standard. url.ParseQuery refuses a semicolon and a lone percent sign.
func readForm(text []byte, inHeader string) *Content {
	var fields []Field
	for pair := range strings.SplitSeq(string(text), "&") {
		if name, value, _ := strings.Cut(pair, "="); pair != "" {
			fields = append(fields, Field{Unescape(name), Unescape(value)})
		}
	}
	return ReadFields(fields, inHeader)
}

// ReadFields returns the content of a form. inHeader is the charset of its Content-Type, or "".
func ReadFields(fields []Field, inHeader string) *Content {
	var inField string
	for _, field := range fields {
		if namesCharset(field.Name) {
			inField = field.Value
		}
	}

	f := newForm(firstCharset(inHeader, inField))
	for _, field := range fields {
		f.addText(part{name: field.Name, body: []byte(field.Value)}, f.charset)
	}
	return f.content()
}

// namesCharset reports whether a field has the charset of its form, as browsers and PayPal send it.
func namesCharset(name string) bool { return name == "_charset_" || name == "charset" }

// Unescape decodes a name or a value of a form. Unlike url.QueryUnescape, it keeps an invalid escape.
func Unescape(text string) string {
	text = strings.ReplaceAll(text, "+", " ")
	if !strings.Contains(text, "%") {
		return text
	}

	var decoded strings.Builder
	for i := 0; i < len(text); i++ {
		c := text[i]
		if c == '%' && i+2 < len(text) {
			if n, err := strconv.ParseUint(text[i+1:i+3], 16, 8); err == nil {
				c = byte(n)
				i += 2
			}
		}
		decoded.WriteByte(c)
	}
	return decoded.String()
}

// form collects the texts and files of a form.
type form struct {
	charset   charset // of the names
	values    map[string][]any
	undecoded string // see Content.Undecoded
}

// file is the value of a field that is not text.
type file struct {
	Filename    string `json:"filename"`
	ContentType string `json:"content_type"`
	Content     []byte `json:"content_base64"`
}

func newForm(c charset) *form { return &form{charset: c, values: map[string][]any{}} }

// addText adds a field as text, or as a file if it is not valid in its charset.
func (f *form) addText(p part, c charset) {
	text, valid := c.decode(p.body)
	if !valid {
		f.undecoded = "a field " + c.whyInvalid()
		f.addFile(p)
		return
	}
	f.add(p.name, string(text))
}

func (f *form) addFile(p part) { f.add(p.name, file{f.decodeName(p.filename), p.contentType, p.body}) }

func (f *form) add(name string, value any) {
	name = f.decodeName(name)
	f.values[name] = append(f.values[name], value)
}

// decodeName returns an invalid name with percent escapes, so that its bytes are not lost.
func (f *form) decodeName(name string) string {
	text, valid := f.charset.decode([]byte(name))
	if !valid {
		return url.PathEscape(name)
	}
	return string(text)
}

// content gives a repeated name a list. A form with only the field payload carries JSON, as in GitHub.
func (f *form) content() *Content {
	fields := map[string]any{}
	for name, values := range f.values {
		fields[name] = values
		if len(values) == 1 {
			fields[name] = values[0]
		}
	}

	if payload, ok := fields["payload"].(string); ok && len(fields) == 1 {
		if c := readJSON(bytes.TrimSpace([]byte(payload))); c != nil {
			return c
		}
	}

	c := &Content{Data: Encode(fields), Undecoded: f.undecoded}
	if f.undecoded != "" {
		c.warn(f.undecoded + ", so the event has it as a file")
	}
	return c
}
