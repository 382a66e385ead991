package userinput

import (
	"encoding/binary"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf16"
)

// savings are the ways in which editors, spreadsheets and shells save a text.
var savings = map[string]func(text string) string{
	"UTF-8":             func(text string) string { return text },
	"UTF-8 with a mark": func(text string) string { return "\ufeff" + text },
	"UTF-16LE":          func(text string) string { return utf16Text(binary.LittleEndian, text) },
	"UTF-16BE":          func(text string) string { return utf16Text(binary.BigEndian, text) },
}

func utf16Text(order binary.AppendByteOrder, text string) string {
	var b []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
		b = order.AppendUint16(b, unit)
	}
	return string(b)
}

// A text is the same however it was saved, and in whatever pieces it comes.
func FuzzDecode(f *testing.F) {
	for _, text := range []string{"", "a", "{}", "\n", "Zoë 🎁\r\n", strings.Repeat("é", 5000)} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		text = strings.TrimPrefix(string([]rune(text)), "\ufeff")
		if strings.HasPrefix(text, "\ufffe") {
			return // no character: a mark of the other byte order
		}
		for name, save := range savings {
			for _, r := range []io.Reader{strings.NewReader(save(text)), iotest.OneByteReader(strings.NewReader(save(text)))} {
				if got, err := io.ReadAll(Decode(r)); err != nil || string(got) != text {
					t.Fatalf("%s: %q became %q, %v", name, text, got, err)
				}
			}
		}
	})
}

// What is not text is named, with the place and the remedy.
func TestFilesThatAreNotText(t *testing.T) {
	for text, want := range map[string]string{
		"a: 1\nname: Zo\xeb\n":    "is not UTF-8: line 2 has the byte 0xEB. Save the file as UTF-8",
		"a\x00:\x00":              "is UTF-16 without a byte order mark, or not text: save it as UTF-8",
		"PK\x03\x04\x14\x00":      "is a ZIP archive or an Excel file, not a text file",
		"\x00asm\x01\x00\x00\x00": "is a WebAssembly module, not a text file",
		"BM\x3a\x00\x00\x00":      "is an image, not a text file",
		"\x89PNG\r\n\x1a\n":       "is an image, not a text file",
	} {
		file := filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := ReadText(file); err == nil || err.Error() != file+" "+want {
			t.Errorf("%q is %q, %v, want %s", text, got, err, want)
		}
	}
}

// One random key in 4,096 begins with BM, the signature of a bitmap.
func TestTextMayBeginLikeAnImage(t *testing.T) {
	for _, text := range []string{"BMq7Zk2xV0c9", "GIF89aZk2xV0c9", "RIFF0000WEBPVPc9"} {
		file := filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(file, []byte(text+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := ReadText(file); err != nil || string(got) != text {
			t.Errorf("%q is %q, %v", text, got, err)
		}
	}
}
