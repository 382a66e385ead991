package content

import (
	"bytes"
	"regexp"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

const byteOrderMark = "\ufeff"

// Text returns a body in UTF-8, and whether it is text. Invalid bytes become U+FFFD. It removes byte order marks from
// both ends, because PHP prints one for each file that has one.
func Text(contentType string, body []byte) (text string, isText bool) {
	decoded, valid := charsetOf(contentType, body).decode(body)
	text = strings.Trim(strings.ToValidUTF8(string(decoded), "\ufffd"), byteOrderMark)
	return text, valid || !strings.ContainsFunc(text, isControl)
}

// charset is the encoding that a message names for some bytes. The zero value is UTF-8, which needs no name.
type charset struct {
	encoding  encoding.Encoding // nil: UTF-8
	isUnknown bool              // the message names only charsets that no registry has
}

var (
	charsetParameter = regexp.MustCompile(`(?i)charset *= *["']?([\w:.-]+)`)
	// markupCharset matches in an XML declaration or a meta element.
	markupCharset = regexp.MustCompile(`(?i)<(?:\?xml|meta)[^<>]*(?:encoding|charset)\s*=\s*["']?([\w:.-]+)`)
)

// charsetOf returns the charset of a Content-Type, or else that of the body's declaration (RFC 7303, 3.2).
func charsetOf(contentType string, body []byte) charset {
	return firstCharset(charsetInHeader(contentType), charsetInMarkup(body))
}

// charsetInHeader returns the name in a Content-Type, or "".
func charsetInHeader(contentType string) string {
	if match := charsetParameter.FindStringSubmatch(contentType); match != nil {
		return match[1]
	}
	return ""
}

// charsetInMarkup returns the name that XML or HTML declares, or "".
func charsetInMarkup(body []byte) string {
	const headBytes = 1024
	head := bytes.TrimSpace(body[:min(len(body), headBytes)])
	if !bytes.HasPrefix(head, []byte("<")) {
		return ""
	}

	// A declaration that can be read as ASCII is not in UTF-16, although .NET often writes that.
	match := markupCharset.FindSubmatch(head)
	if match == nil || bytes.HasPrefix(bytes.ToLower(match[1]), []byte("utf-16")) {
		return ""
	}
	return string(match[1])
}

// registeredNames replaces the names of Python and Java that no registry has.
var registeredNames = strings.NewReplacer("cp932", "windows-31j", "cp949", "windows-949", "iso8859_", "iso-8859-")

// firstCharset returns the charset of the first name that is known.
func firstCharset(names ...string) (c charset) {
	for _, name := range names {
		if name == "" {
			continue
		}

		name = registeredNames.Replace(strings.ToLower(name))
		found, err := htmlindex.Get(name)
		if err != nil {
			found, _ = ianaindex.IANA.Encoding(name) // nil if it is unknown there too
		}

		switch found {
		case nil, encoding.Replacement:
			c.isUnknown = true
		case unicode.UTF8:
			return charset{}
		default:
			return charset{encoding: found}
		}
	}
	return c
}

// decode returns b in UTF-8, and whether b is valid in the charset. A byte order mark overrides the charset.
func (c charset) decode(b []byte) (text []byte, valid bool) {
	if c.encoding == nil && utf8.Valid(b) {
		return bytes.TrimPrefix(b, []byte(byteOrderMark)), true
	}

	var decoder transform.Transformer = transform.Nop
	if c.encoding != nil {
		decoder = c.encoding.NewDecoder()
	}
	text, _, err := transform.Bytes(unicode.BOMOverride(decoder), b)

	// A decoder has no error for invalid bytes, but writes U+FFFD.
	replacement := []byte("\ufffd")
	return text, err == nil && utf8.Valid(text) && bytes.Count(text, replacement) <= bytes.Count(b, replacement)
}

// whyInvalid says why decode has failed. It continues a subject such as "the body", and quotes nothing of the message.
func (c charset) whyInvalid() string {
	switch {
	case c.encoding != nil:
		name, _ := ianaindex.MIME.Name(c.encoding) // all encodings of the two indexes have one
		return "is not valid " + name + ", the charset that the request names"
	case c.isUnknown:
		return "is not valid UTF-8, and the request names a charset that is unknown"
	}
	return "is not valid UTF-8, and the request names no other charset"
}
