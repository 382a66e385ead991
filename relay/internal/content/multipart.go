package content

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"io"
	"mime"
	"mime/quotedprintable"
	"regexp"
	"strings"
)

// part is a part of a multipart form.
type part struct {
	name, filename, contentType string
	body                        []byte
}

// readMultipart returns nil if the body is not a complete multipart form.
func readMultipart(contentType string, body []byte) *Content {
	parts, complete := splitParts(body, boundaryOf(contentType, body))
	if !complete {
		return nil
	}

	var inField string
	var charsetByName map[string]string
	for _, p := range parts {
		switch {
		case namesCharset(p.name):
			inField = string(p.body)
		case p.name == "charsets": // SendGrid's Inbound Parse
			_ = json.Unmarshal(p.body, &charsetByName) // any other value names none
		}
	}
	inHeader := charsetInHeader(contentType)

	f := newForm(firstCharset(inHeader, inField))
	for _, p := range parts {
		isText := p.filename == "" && (len(p.body) == 0 || textType.MatchString(mediaTypeOf(p.contentType)))
		if isText {
			f.addText(p, firstCharset(charsetInHeader(p.contentType), charsetByName[p.name], inHeader, inField))
		} else {
			f.addFile(p)
		}
	}
	return f.content()
}

// splitParts reports false if the closing boundary is missing. It doesn't use multipart.Reader, which gives up on all
// parts if one file name has a control character.
func splitParts(body []byte, boundary string) (parts []part, complete bool) {
	delimiter := "--" + boundary
	start := -1 // of the current part
	offset := 0

	for line := range bytes.Lines(body) {
		rest, hasDelimiter := bytes.CutPrefix(line, []byte(delimiter))
		isLast := hasDelimiter && string(bytes.TrimSpace(rest)) == "--"
		isDelimiter := isLast || hasDelimiter && len(bytes.TrimSpace(rest)) == 0

		if isDelimiter && start >= 0 {
			parts = append(parts, readPart(body[start:offset]))
		}
		if isLast {
			return parts, true
		}

		offset += len(line)
		if isDelimiter {
			start = offset
		}
	}
	return nil, false
}

var (
	headerEnd  = regexp.MustCompile(`(^|\n)\r?\n`)
	headerLine = regexp.MustCompile(`^([\w-]+):(.*)`)
)

// readPart reads the bytes between two boundaries.
func readPart(raw []byte) part {
	head := raw
	body := []byte{}
	if at := headerEnd.FindIndex(raw); at != nil {
		head = raw[:at[0]]
		body = raw[at[1]:]
	}

	// The last line break belongs to the boundary.
	body = bytes.TrimSuffix(bytes.TrimSuffix(body, []byte("\n")), []byte("\r"))

	header := readPartHeader(string(head))
	names := dispositionParameters(header("content-disposition"))
	return part{
		name:        browserEscapes.Replace(names["name"]),
		filename:    browserEscapes.Replace(names["filename"]),
		contentType: header("content-type"),
		body:        decodeTransfer(body, header("content-transfer-encoding")),
	}
}

// browserEscapes undoes what the HTML Standard escapes in the names of fields and files.
var browserEscapes = strings.NewReplacer("%22", `"`, "%0D", "\r", "%0A", "\n")

// readPartHeader returns a function that gets a value by its name in lower case. A line without a name continues the
// previous one.
func readPartHeader(head string) func(name string) string {
	lines := map[string][]string{}
	name := ""
	for line := range strings.Lines(head) {
		if match := headerLine.FindStringSubmatch(line); match != nil {
			name = strings.ToLower(match[1])
			line = match[2]
			delete(lines, name)
		}
		lines[name] = append(lines[name], strings.TrimSpace(line))
	}
	return func(name string) string { return strings.Join(lines[name], " ") }
}

// looseParameter ends a quoted value only at a quote before a semicolon or the end, and any other value at a semicolon.
var looseParameter = regexp.MustCompile(`(\w+) *= *(?:"(.*?)" *(?:;|$)|([^;]*))`)

// dispositionParameters also reads the values that mime.ParseMediaType refuses. Senders leave out quotes, and don't
// escape a quote or a backslash.
func dispositionParameters(disposition string) map[string]string {
	if _, parameters, err := mime.ParseMediaType(disposition); err == nil {
		return parameters
	}

	const maxParameters = 10
	parameters := map[string]string{}
	for _, match := range looseParameter.FindAllStringSubmatch(disposition, maxParameters) {
		if name := strings.ToLower(match[1]); parameters[name] == "" {
			parameters[name] = match[2] + strings.TrimSpace(match[3])
		}
	}
	return parameters
}

// decodeTransfer undoes a Content-Transfer-Encoding. A body that is not valid in it stays as it was sent.
func decodeTransfer(body []byte, transferEncoding string) []byte {
	var decoder io.Reader
	switch strings.ToLower(transferEncoding) {
	case "base64":
		decoder = base64.NewDecoder(base64.StdEncoding, bytes.NewReader(body))
	case "quoted-printable":
		decoder = quotedprintable.NewReader(bytes.NewReader(body))
	default:
		return body
	}

	decoded, err := io.ReadAll(decoder)
	if err != nil {
		return body
	}
	return decoded
}

var boundaryParameter = regexp.MustCompile(`(?i)boundary *= *"?([^";]+)`)

// boundaryOf prefers the body's first line, because people set a Content-Type without the boundary of their client.
func boundaryOf(contentType string, body []byte) string {
	line, _, _ := bytes.Cut(bytes.TrimSpace(body), []byte("\n"))
	first := strings.TrimPrefix(string(bytes.TrimSpace(line)), "--")

	match := boundaryParameter.FindStringSubmatch(contentType)
	if match != nil && !bytes.Contains(body, []byte("--"+first+"--")) {
		return strings.TrimSpace(match[1])
	}
	return first
}
