package web

import (
	"strings"
	"testing"
	"unicode/utf8"
)

func TestTextIsRecognizedByItsBytesAndCharset(t *testing.T) {
	for name, c := range map[string]struct {
		body, contentType string
		text              string
		binary            bool
	}{
		"whole":                    {body: "Straße 日 🎉", text: "Straße 日 🎉"},
		"empty":                    {},
		"cut after 1 byte of 2":    {body: "x\xc3", text: "x"},
		"cut after 1 byte of 3":    {body: "x\xe6", text: "x"},
		"cut after 2 bytes of 3":   {body: "日\xe6\x97", text: "日"},
		"cut after 3 bytes of 4":   {body: "x\xf0\x9f\x8e", text: "x"},
		"cut before its last byte": {body: "\xa5x", text: "x"},
		"cut before 3 bytes":       {body: "\x9f\x8e\x89x", text: "x"},
		"cut at both ends":         {body: "\x9f\x8e\x89日\xc3", text: "日"},
		"Latin-1":                  {body: "caf\xe9", contentType: "text/plain; charset=ISO-8859-1", text: "café"},
		"Windows-1252":             {body: "5 \x80", contentType: "text/html;charset='windows-1252'", text: "5 €"},
		"UTF-8 called Latin-1":     {body: "café", contentType: "text/plain; charset=latin1", text: "café"},
		"broken in the middle":     {body: "a\xffb", binary: true},
		"four continuation bytes":  {body: "\x80\x80\x80\x80x", binary: true},
		"never a character":        {body: "x\xff", binary: true},
		"nothing but halves":       {body: "\x80\xc3", binary: true},
		"zeros":                    {body: "\x00\x01\xc3", binary: true},
		"gzip":                     {body: "\x1f\x8b\x08\x00", contentType: "text/plain; charset=utf-8", binary: true},
	} {
		if text, ok := TextOf([]byte(c.body), c.contentType); text != c.text || ok == c.binary {
			t.Errorf("%s: %q %v", name, text, ok)
		}
	}
}

// Text remains text wherever it is truncated.
func FuzzTextOf(f *testing.F) {
	f.Add("Straße 日 🎉, a b", 4, 9)
	f.Fuzz(func(t *testing.T, text string, from, to int) {
		if !utf8.ValidString(text) || strings.Contains(text, "\x00") || from < 0 || to > len(text) || to-from < 2*utf8.UTFMax {
			return
		}
		got, ok := TextOf([]byte(text[from:to]), "")
		if !ok || !strings.Contains(text[from:to], got) || len(got) < to-from-2*(utf8.UTFMax-1) {
			t.Errorf("%q became %q %v", text[from:to], got, ok)
		}
	})
}

func TestCharsets(t *testing.T) {
	for _, contentType := range []string{"text/csv; charset=utf8", `a/b; charset="UTF-8"`, "a/b;charset='utf-8'", "a/b; charset=us-ascii"} {
		if !isUTF8(charsetOf(contentType)) {
			t.Errorf("%s is not taken for UTF-8", contentType)
		}
	}
	for _, contentType := range []string{"a/b", "a/b; charset=utf-16", "a/b; charset=utf-7", "a/b; charset=latin1", ""} {
		if isUTF8(charsetOf(contentType)) {
			t.Errorf("%s is taken for UTF-8", contentType)
		}
	}
}
