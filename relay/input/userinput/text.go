// Package userinput reads what users give to the node and to the client commands: files, in the forms in which
// editors, spreadsheets and shells save them, and values of flags. Its errors name the file or flag.
package userinput

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"unicode"
	"unicode/utf8"

	unicodetext "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// maxFile bounds files that are read as a whole. The API takes at most half of it.
const maxFile = 64 << 20

// Decode returns the text of r in UTF-8, without a byte order mark. Notepad and Excel
// begin UTF-8 with such a mark, and PowerShell's > writes UTF-16.
func Decode(r io.Reader) io.Reader {
	return transform.NewReader(r, unicodetext.BOMOverride(transform.Nop))
}

// Read returns the content of a file, or of standard input where path is "-": text in
// UTF-8 without a byte order mark, anything else as it is. Its errors name the file.
func Read(path string) ([]byte, error) {
	f := os.Stdin
	if path != "-" {
		var err error
		if f, err = os.Open(path); err != nil {
			return nil, err
		}
		defer f.Close()
	}
	b, err := io.ReadAll(io.LimitReader(Decode(f), maxFile+1))
	if err != nil {
		return nil, err
	}
	if len(b) > maxFile {
		return nil, fmt.Errorf("%s is larger than %d MB", Name(path), maxFile>>20)
	}
	return b, nil
}

// ReadText is Read for files that must be text. Blanks around the text are removed.
func ReadText(path string) ([]byte, error) {
	b, err := ReadUntrimmed(path)
	return Trim(b), err
}

// ReadUntrimmed does the same as ReadText, but keeps all blanks.
func ReadUntrimmed(path string) ([]byte, error) {
	b, err := Read(path)
	if err != nil {
		return nil, err
	}
	if err := checkText(b); err != nil {
		return nil, fmt.Errorf("%s %w", Name(path), err)
	}
	return b, nil
}

// Name returns how messages name a file.
func Name(path string) string {
	if path == "-" || path == "" {
		return "the input"
	}
	return path
}

// isBlank reports whether r means nothing at the ends of a text. The byte order mark of
// a file stays in a flag's value that a shell filled from the file.
func isBlank(r rune) bool { return unicode.IsSpace(r) || r == '\ufeff' }

// Trim removes blanks and byte order marks around a text.
func Trim(b []byte) []byte { return bytes.TrimFunc(b, isBlank) }

// TrimString is Trim for a string.
func TrimString(s string) string { return strings.TrimFunc(s, isBlank) }

// checkText returns why b is not text in UTF-8, or nil.
func checkText(b []byte) error {
	if kind := foreign(b); kind != "" {
		return errors.New("is " + kind + ", not a text file")
	}
	if at := bytes.IndexByte(b, 0); at >= 0 {
		return errors.New("is UTF-16 without a byte order mark, or not text: save it as UTF-8")
	}
	if at := notUTF8(b); at >= 0 {
		return fmt.Errorf("is not UTF-8: line %d has the byte 0x%X. Save the file as UTF-8", lineAt(b, at), b[at])
	}
	return nil
}

// notUTF8 returns the place of the first byte that is not UTF-8, or -1.
func notUTF8(b []byte) int {
	if utf8.Valid(b) {
		return -1
	}
	for at := 0; at < len(b); {
		r, n := utf8.DecodeRune(b[at:])
		if r == utf8.RuneError && n == 1 {
			return at
		}
		at += n
	}
	return -1
}

func lineAt(b []byte, at int) int { return 1 + bytes.Count(b[:at], []byte("\n")) }

// foreign names the kind of a file that is not text, or returns "".
func foreign(b []byte) string {
	switch kind, _, _ := strings.Cut(http.DetectContentType(b), ";"); {
	case kind == "application/zip":
		return "a ZIP archive or an Excel file"
	case kind == "application/x-gzip":
		return "compressed with gzip"
	case kind == "application/pdf":
		return "a PDF"
	case kind == "application/wasm":
		return "a WebAssembly module"
	case strings.HasPrefix(kind, "image/") && (bytes.IndexByte(b, 0) >= 0 || !utf8.Valid(b)): // a key may begin with BM
		return "an image"
	}
	return ""
}
