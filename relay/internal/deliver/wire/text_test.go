package wire

import (
	"bytes"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"io"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/klauspost/compress/zstd"
	brrr "github.com/molecule-man/go-brrr"
)

// compressed ignores errors, because they show as a wrong result.
func compressed(format, text string) string {
	var b bytes.Buffer
	var w io.WriteCloser
	switch format {
	case "gzip":
		w = gzip.NewWriter(&b)
	case "zlib":
		w = zlib.NewWriter(&b)
	case "flate":
		w, _ = flate.NewWriter(&b, 5)
	case "zstd":
		w, _ = zstd.NewWriter(&b)
	case "br":
		w, _ = brrr.NewWriter(&b, 4)
	}

	_, _ = io.WriteString(w, text)
	_ = w.Close()
	return b.String()
}

// readText returns the text of a response, or why it can't be read.
func readText(header, body string) string {
	r := &Response{Body: []byte(body)}
	name, value, _ := strings.Cut(header, ": ")
	r.AddHeader(name, value)

	text, err := r.Text()
	if err != nil {
		return err.Error()
	}
	return text
}

func TestTextReadsBodiesHoweverTheyAreEncoded(t *testing.T) {
	const text = "Köln"
	zipped := compressed("gzip", text)
	longest := strings.Repeat("x", MaxText)

	for _, c := range []struct{ header, body, want string }{
		{"Content-Encoding: gzip", zipped, text},
		{"Content-Encoding: gzip, gzip", compressed("gzip", zipped), text},
		{"Content-Encoding: gzip", text, text},
		{"Content-Encoding: gzip", "", ""},
		{"", zipped, text},
		{"", zipped + zipped + "\r\n", text + text},
		{"Content-Encoding: br, gzip", compressed("gzip", compressed("br", text)), text},
		{"Content-Encoding: Deflate", compressed("zlib", text), text},
		{"Transfer-Encoding: deflate, chunked", compressed("flate", text), text},
		{"Content-Encoding: br", compressed("br", text), text},
		{"Content-Encoding: zstd", compressed("zstd", text), text},
		{"Content-Encoding: UTF-8", text, text},
		{"", compressed("gzip", longest), longest},

		{"", "\ufeff\ufeff" + text, text},
		{"", "\xff\xfeK\x00\xf6\x00l\x00n\x00", text},
		{"Content-Type: text/plain; charset=utf-16be", "\x00K\x00\xf6\x00l\x00n", text},
		{`Content-Type: text/plain; charset="ISO-8859-1"`, "K\xf6ln", text},
		{"Content-Type: text/plain; charset=ISO-8859-1", "\ufeff" + text, text},
		{"Content-Type: text/plain;charset=Shift_JIS", "\x90\xac\x8c\xf7", "成功"},
		{"", "<?xml encoding='windows-1251'?>\xc4\xe0", "<?xml encoding='windows-1251'?>Да"},
		{"", "K\xf6ln", "K\ufffdln"},

		{"", compressed("gzip", longest+"x"), ErrTextTooLong.Error()},
		{"Content-Encoding: gzip", zipped[:len(zipped)-3], errCompressed.Error()},
		{"Content-Encoding: br", compressed("br", text)[:5], errCompressed.Error()},
		{"Content-Encoding: compress", "\x1f\x9d\x90", errBinary.Error()},
		{"", compressed("zlib", text), errBinary.Error()},
		{"", zipped + "Fatal error", errCompressed.Error()},
	} {
		if got := readText(c.header, c.body); got != c.want {
			t.Errorf("%s with %.30q: got %.80q, want %.80q", c.header, c.body, got, c.want)
		}
	}
}

func FuzzResponseText(f *testing.F) {
	f.Add("Content-Encoding: br", compressed("br", "OK"))
	f.Add("Content-Type: text/plain; charset=gbk", "\xb3\xc9")
	f.Fuzz(func(t *testing.T, header, body string) {
		if text := readText(header, body); !utf8.ValidString(text) || strings.HasPrefix(text, "\ufeff") {
			t.Errorf("got %q", text)
		}
	})
}
