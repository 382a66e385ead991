package web

import (
	"bytes"
	"mime"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
)

// TextOf returns a logged body as text, and false if it is not text. It removes incomplete characters at both ends,
// because the gateway and receivers truncate long bodies.
func TextOf(body []byte, contentType string) (string, bool) {
	if utf8.Valid(body) {
		return string(body), true
	}
	if isLatin1(charsetOf(contentType)) {
		text, err := charmap.Windows1252.NewDecoder().Bytes(body)
		return string(text), err == nil
	}
	whole := trimHalves(body)
	if len(whole) == 0 || !utf8.Valid(whole) || bytes.IndexByte(whole, 0) >= 0 {
		return "", false
	}
	return string(whole), true
}

// trimHalves removes incomplete UTF-8 characters at both ends.
func trimHalves(b []byte) []byte {
	for range utf8.UTFMax - 1 {
		if len(b) > 0 && !utf8.RuneStart(b[0]) {
			b = b[1:]
		}
	}
	for i := len(b) - 1; i >= max(0, len(b)-utf8.UTFMax+1); i-- {
		if utf8.RuneStart(b[i]) {
			if !utf8.FullRune(b[i:]) {
				return b[:i]
			}
			break
		}
	}
	return b
}

// charsetOf returns the charset of a Content-Type in lower case, or "".
func charsetOf(contentType string) string {
	_, parameters, _ := mime.ParseMediaType(contentType) // nil if they are malformed
	return strings.ToLower(strings.Trim(parameters["charset"], `'" `))
}

// isUTF8 reports whether a charset is UTF-8 under any of its common names, or ASCII, which is a subset.
func isUTF8(charset string) bool {
	return slices.Contains([]string{"utf-8", "utf8", "utf_8", "us-ascii", "ascii"}, charset)
}

// isLatin1 reports whether a charset must be decoded as Windows-1252, as browsers do (WHATWG Encoding, 4.2).
func isLatin1(charset string) bool {
	names := []string{"iso-8859-1", "iso8859-1", "iso_8859-1", "latin1", "latin-1", "windows-1252", "cp1252"}
	return slices.Contains(names, charset)
}
