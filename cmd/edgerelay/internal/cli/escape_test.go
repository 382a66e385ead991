package cli

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"runtime"
	"strings"
	"testing"
)

const hostile = "a\x1b[2J\u009b\u202e\r\x7fü"

func TestControlCharactersAreEscapedAcrossWrites(t *testing.T) {
	var out strings.Builder
	w := &escaper{to: &out}
	for _, b := range []byte(hostile + "\t\x9b\n") {
		_, _ = w.Write([]byte{b})
	}
	if want := `a\u001b[2J\u009b\u202e\u000d\u007fü` + "\t\ufffd\n"; out.String() != want {
		t.Errorf("%q, want %q", out.String(), want)
	}
}

func TestEscapedJSONHasTheSameValues(t *testing.T) {
	var out strings.Builder
	if err := json.NewEncoder(&escaper{to: &out}).Encode(hostile); err != nil {
		t.Fatal(err)
	}
	var got string
	if err := json.Unmarshal([]byte(out.String()), &got); err != nil || got != hostile {
		t.Errorf("%s is read as %q: %v", out.String(), got, err)
	}
}

func TestCellsAndErrorsStayOnOneLine(t *testing.T) {
	for name, print := range map[string]func(w io.Writer, text string){
		"cell":  func(w io.Writer, text string) { _ = NewTable(w, text).Flush() },
		"error": func(w io.Writer, text string) { Report(w, errors.New(text)) },
	} {
		var out strings.Builder
		print(&out, hostile+"\n\tb")
		if line := strings.TrimSuffix(out.String(), "\n"); strings.ContainsAny(line, "\x1b\u009b\u202e\r\n\t") {
			t.Errorf("%s: %q", name, line)
		}
	}
}

func TestFilesAreEscapedOnlyOnATerminal(t *testing.T) {
	var pipe strings.Builder
	if _, _ = io.WriteString(FileOutput(&escaper{to: &pipe}), hostile); pipe.String() != hostile {
		t.Errorf("a pipe gets %q", pipe.String())
	}
	device, err := os.Open("/dev/zero") // a character device, like a terminal
	if runtime.GOOS == "windows" {
		t.Skip("Windows has no /dev/zero")
	}
	if err != nil {
		t.Fatal(err)
	}
	defer device.Close()
	if _, escapes := FileOutput(&escaper{to: device}).(*escaper); !escapes {
		t.Error("a terminal gets raw bytes")
	}
}
