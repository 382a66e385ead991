// Package content reads the body of an HTTP message as its sender meant it: decompressed, by its charset, and with the
// fields of its form.
package content

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/relay/events/canonical"
)

// Content is a body as the data of an event.
type Content struct {
	Data     []byte   // a canonical JSON object
	Wrapped  bool     // the body is a list, a text or another value, so it is the field body of Data
	InBase64 bool     // the body is not text, so it is the field body_base64 of Data
	Broken   bool     // the body should have fields, but they can't be read
	Warnings []string // they quote nothing of the body

	// Undecoded says why Data has text as bytes in Base64, or is "". It quotes nothing of the body.
	Undecoded string
}

// Value returns the body as a JSON value, which need not be an object.
func (c *Content) Value() []byte {
	if c.Wrapped {
		return c.Data[len(`{"body":`) : len(c.Data)-len(`}`)]
	}
	return c.Data
}

const (
	formType      = "application/x-www-form-urlencoded"
	multipartType = "multipart/form-data"
)

var usualTypes = []string{"application/json", "application/json; charset=utf-8"}

// Read returns the content of any body. The result doesn't refer to body.
func Read(contentType string, body []byte) *Content {
	// Nearly every body is a JSON object in UTF-8, which needs only one pass.
	if slices.Contains(usualTypes, contentType) && bytes.HasPrefix(body, []byte("{")) {
		if data := canonicalOrNil(body); data != nil {
			return &Content{Data: data}
		}
	}

	if len(trim(body)) == 0 {
		return &Content{Data: []byte("{}")}
	}

	mediaType := mediaTypeOf(contentType)
	if mediaType == multipartType {
		if c := readMultipart(contentType, body); c != nil {
			return c
		}
	}

	set := charsetOf(contentType, body)
	text, valid := set.decode(body)
	trimmed := trim(text)

	// JSON comes before a form, because curl and others label it as one.
	if valid {
		if c := readJSON(trimmed); c != nil {
			return c
		}
	}

	// Only UTF-16 has zeros. It encodes the whole form, whose escapes are then in UTF-8.
	switch isForm := strings.HasPrefix(mediaType, formType) && isForm(trimmed); {
	case isForm && !hasZero(body):
		return readForm(trim(body), charsetInHeader(contentType))
	case isForm && valid && !hasZero(text):
		return readForm(trimmed, "")
	}

	shouldHaveFields := mediaType == multipartType || isJSONType(mediaType) ||
		!strings.Contains(mediaType, "json") && fieldsStart.Match(trimmed) // application/x-ndjson is meant to be text

	var c *Content
	switch {
	case !shouldHaveFields && !textType.MatchString(mediaType):
		c = wrapBinary(body)
	case !valid:
		c = wrapUndecoded(body, "the body "+set.whyInvalid())
	case hasZero(text):
		c = wrapUndecoded(body, "the body has zero bytes, as UTF-16 without a byte order mark or charset has")
	default:
		c = wrapText(text)
	}

	c.Broken = shouldHaveFields
	if mediaType == multipartType {
		c.warn("the multipart form is incomplete")
	}
	return c
}

func hasZero(b []byte) bool { return bytes.IndexByte(b, 0) >= 0 }

// fieldsStart matches the start of JSON with objects, or of a form, whatever their label says. If each alternative
// had its own ^, package regexp would read the whole body.
var fieldsStart = regexp.MustCompile(`^(?:(\[\s*)?\{\s*"|[\w%.\[\]-]+=[^\s&]*&[\w%.\[\]-]+=)`)

func isJSONType(mediaType string) bool {
	return mediaType == "application/json" || strings.HasSuffix(mediaType, "+json")
}

func trim(text []byte) []byte { return bytes.TrimSpace(bytes.TrimPrefix(text, []byte(byteOrderMark))) }

func (c *Content) warn(warning string) *Content {
	c.Warnings = append(c.Warnings, warning)
	return c
}

func wrapText(text []byte) *Content {
	data := append(canonical.AppendString([]byte(`{"body":`), string(text)), '}')
	return (&Content{Data: data, Wrapped: true}).warn("the body is not JSON, so the event has it as text in data.body")
}

// wrapBinary returns a body whose media type is not one of text. It keeps the exact bytes.
func wrapBinary(body []byte) *Content {
	if utf8.Valid(body) {
		return wrapText(body)
	}

	c := &Content{Data: inBase64(body), InBase64: true}
	return c.warn("the body is not text, so the event has it in data.body_base64")
}

// wrapUndecoded returns a body that should be text, but can't be decoded.
func wrapUndecoded(body []byte, why string) *Content {
	c := &Content{Data: inBase64(body), InBase64: true, Undecoded: why}
	return c.warn(why + ", so the event has it in data.body_base64")
}

func inBase64(body []byte) []byte {
	return append(base64.StdEncoding.AppendEncode([]byte(`{"body_base64":"`), body), `"}`...)
}

func mediaTypeOf(contentType string) string {
	mediaType, _, _ := strings.Cut(contentType, ";")
	return strings.ToLower(strings.TrimSpace(mediaType))
}

// textType matches the media types of text, and a missing one.
var textType = regexp.MustCompile(`^$|^text/|[/+]xml$|json$|^application/(csv|edi.*|x-www-form-urlencoded)$`)

// readJSON returns nil if a text in UTF-8 is not JSON.
func readJSON(text []byte) *Content {
	isObject := bytes.HasPrefix(text, []byte("{"))
	if !isObject {
		if !json.Valid(text) {
			return nil
		}
		text = slices.Concat([]byte(`{"body":`), text, []byte("}"))
	}
	if data := canonicalOrNil(text); data != nil {
		return &Content{Data: data, Wrapped: !isObject}
	}

	var value any
	lenient := json.NewDecoder(bytes.NewReader(text))
	lenient.UseNumber()
	if !json.Valid(text) || lenient.Decode(&value) != nil {
		return nil
	}
	data := Encode(value)
	if data == nil {
		return nil
	}
	return (&Content{Data: data, Wrapped: !isObject}).warn("the body has a key twice; the event has its last value")
}

// Encode returns a value as canonical JSON, or nil if it has no such form.
func Encode(value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		return nil
	}
	return canonicalOrNil(text)
}

func canonicalOrNil(text []byte) []byte {
	data, _, err := canonical.AppendNested(make([]byte, 0, len(text)), text)
	if err != nil {
		return nil
	}
	return data
}
