package content

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"html"
	"strings"

	"golang.org/x/text/encoding/charmap"

	"github.com/omnisales/edgerelay/relay/events/canonical"
)

const (
	// maxUnpacked limits what is decompressed of one event. It is more than the largest body of a request.
	maxUnpacked = 8 << 20
	// maxUnpackDepth reaches a file in a multipart form that is stored in Base64.
	maxUnpackDepth = 2
)

var (
	textBody      = []byte(`{"body":"`)
	base64Field   = []byte(`_base64":"`)
	escapedAtSign = []byte("%40")
)

// Unpack returns what canonical data has in an encoded form, as a canonical list, or nil if it has nothing like that.
// It reads a body that is stored as text or in Base64, the files of a form, and texts with an escaped @.
func Unpack(data []byte) []byte {
	var u unpacker
	u.unpackStrings(data, 1)
	if u.list == nil {
		return nil
	}

	u.list[0] = '['
	return append(u.list, ']')
}

type unpacker struct {
	list         []byte // each value follows a comma
	decompressed int    // bytes, and a fixed amount for each try
}

func (u *unpacker) unpackStrings(data []byte, depth int) {
	isText := bytes.HasPrefix(data, textBody)
	if !isText && !bytes.Contains(data, escapedAtSign) && !bytes.Contains(data, base64Field) {
		return
	}

	for end := 0; ; {
		skipped := bytes.IndexByte(data[end:], '"')
		if skipped < 0 {
			return
		}
		start := end + skipped
		end = canonical.ClosingQuote(data, start) + 1

		switch literal := data[start:end]; {
		case bytes.HasSuffix(data[:start+1], base64Field):
			if raw, err := base64.StdEncoding.AppendDecode(nil, literal[1:len(literal)-1]); err == nil {
				u.unpackBody(raw, depth)
			}
		case isText && start == len(textBody)-1, bytes.Contains(literal, escapedAtSign):
			var text string
			_ = json.Unmarshal(literal, &text) // canonical data is valid
			u.unpackPlain([]byte(text), depth)
		}
	}
}

// unpackBody adds the readings of a body that may be compressed.
func (u *unpacker) unpackBody(body []byte, depth int) {
	const costOfTry = 16 << 10

	for _, coding := range []string{"deflate", "br"} {
		if u.decompressed >= maxUnpacked {
			break
		}

		plain, err := Decompress(body, coding, maxUnpacked-u.decompressed)
		u.decompressed += costOfTry + len(plain)
		if err == nil && len(plain) > 0 && !bytes.Equal(plain, body) {
			u.unpackPlain(plain, depth)
			break
		}
	}
	u.unpackPlain(body, depth)
}

// unpackPlain adds all likely readings of a body, because its headers are not stored.
func (u *unpacker) unpackPlain(body []byte, depth int) {
	texts := likelyTexts(body)
	for _, text := range texts {
		u.unpackText(text)
	}

	c := Read(formType, []byte(texts[0]))
	if bytes.HasPrefix(bytes.TrimSpace(body), []byte("--")) {
		c = Read(multipartType, body)
	}
	if bytes.HasPrefix(c.Data, textBody) || bytes.HasPrefix(c.Data, []byte(`{"body_base64"`)) {
		return
	}

	u.list = append(append(u.list, ','), c.Data...)
	if depth < maxUnpackDepth {
		u.unpackStrings(c.Data, depth+1)
	}
}

// unpackText adds a text, also without the escapes of forms and of markup.
func (u *unpacker) unpackText(text string) {
	u.add(text)
	if unescaped := Unescape(strings.ReplaceAll(text, "+", "%2B")); unescaped != text {
		for _, text := range likelyTexts([]byte(unescaped)) {
			u.add(text)
		}
	}
	if strings.HasPrefix(strings.TrimSpace(text), "<") {
		for piece := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '<' || r == '>' }) {
			u.add(html.UnescapeString(piece))
		}
	}
}

// likelyTexts returns at least one reading of some bytes. Unlike Read, it guesses, because an erasure must find a value
// also in a body that could not be decoded.
func likelyTexts(b []byte) []string {
	text, valid := charsetOf("", b).decode(b)
	if valid && !hasZero(text) {
		return []string{string(text)}
	}

	// Without their zeros, the Latin letters of UTF-16 and UTF-32 are those of windows-1252.
	latin, _ := charset{encoding: charmap.Windows1252}.decode(bytes.ReplaceAll(b, []byte{0}, nil))
	return []string{string(latin), strings.ToValidUTF8(string(text), "")}
}

func (u *unpacker) add(text string) { u.list = canonical.AppendString(append(u.list, ','), text) }
