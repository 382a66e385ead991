package userinput

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/iotest"
)

// read returns the events of a text as "line:text", and why it stopped.
func read(text string) (events []string, err error) {
	for e, err := range Events(strings.NewReader(text)) {
		if err != nil {
			return events, err
		}
		events = append(events, fmt.Sprintf("%d:%s", e.Line, e.Text))
	}
	return events, nil
}

func TestFormsOfEvents(t *testing.T) {
	const a, b = `{"event":"a","data":{"list":[{"n":1},{"n":2}],"text":"}] \" {"}}`, `{"event":"b","data":{}}`
	for name, c := range map[string]struct{ text, want string }{
		"one a line":               {a + "\n" + b + "\n", "1:" + a + "|2:" + b},
		"blank lines":              {"\n\n" + a + "\r\n \t\r\n" + b, "3:" + a + "|5:" + b},
		"files put together":       {a + "\n\ufeff" + b, "1:" + a + "|2:" + b},
		"an array":                 {"[" + a + ",\n" + b + "]\n", "1:" + a + "|2:" + b},
		"an array of lines":        {"[\n" + a + ",\n" + b + ",\n]\n", "2:" + a + "|3:" + b},
		"several arrays":           {"[" + a + "]\n[]\n[" + b + "]", "1:" + a + "|3:" + b},
		"an array without its end": {a + ",\n" + b + ",\n", "1:" + a + "|2:" + b},
		"several lines":            {"{\n \"event\":\"a\"\n}\n{\n \"event\":\"b\"}", `1:{  "event":"a" }|4:{  "event":"b"}`},
		"a line that is not JSON":  {a + "\nnot JSON\n" + b, "1:" + a + "|2:not JSON|3:" + b},
		"a line that breaks off":   {a + "\n{\"event\":\"x\"\n" + b, "1:" + a + "|2:{\"event\":\"x\"|3:" + b},
		"a string that breaks off": {a + "\n{\"event\":\"x}\n" + b, "1:" + a + "|2:{\"event\":\"x}|3:" + b},
		"single quotes in a line":  {a + "\n{'event': 'a}', 'b': 1}\n" + b, "1:" + a + "|2:{'event': 'a}', 'b': 1}|3:" + b},
		"nothing":                  {"\ufeff\r\n", ""},
	} {
		if got, err := read(c.text); err != nil || strings.Join(got, "|") != c.want {
			t.Errorf("%s:\n got %s, %v\nwant %s", name, strings.Join(got, "|"), err, c.want)
		}
	}
}

// A message names the line, the cause and the remedy.
func TestWhatIsNotAnEvent(t *testing.T) {
	const a = `{"event":"a"}` + "\n"
	for text, want := range map[string]string{
		"id,event\n1,a\n":                            "it is CSV, not JSON",
		"id;event\n1;a\n":                            "it is CSV, not JSON",
		"event: a\ndata:\n":                          "it is not JSON",
		"- event: a\n":                               "it is YAML, not JSON",
		"<!DOCTYPE html>\n":                          "it is HTML or XML, not JSON",
		"PK\x03\x04abc":                              "a ZIP archive or an Excel file",
		"\x1f\x8b\x08abc":                            "compressed with gzip",
		"{\x00\"\x00":                                "line 1 has a zero byte: save the file as UTF-8",
		`"{""event"":""a""}"`:                        "its JSON stands in quotes",
		"# events\n" + a:                             "it begins with a comment",
		"```json\n" + a:                              "it begins with ``` of Markdown",
		"{\"event\":\"Zo\xeb\"}":                     "line 1 has the byte 0xEB, which is not UTF-8: save the file as UTF-8",
		`{'event':'a'}`:                              "line 1 has the quote ': JSON needs double quotes",
		"\n{\n“event”: “a”}":                         "line 3 has the curly quote “",
		"{\n \"event\": \"a\",\n}":                   "line 3 has a comma too many before }",
		"[\n" + a + ",{\"event\":\"a\" \"data\":{}}": "line 3 lacks a comma or a closing bracket before \"",
		"[" + a + "1]":                               `line 2 has "1]" in the array`,
		"[" + a:                                      "the array that begins in line 1 has no closing ]",
		"{\"event\":\"a\",\"data\":{\n":              "line 2 ends too early",
		"{\"success\":true,\n\"data\":[{\"id\":1}]}": `line 1 has no event, but a list under "data"`,
		`{"event":"` + strings.Repeat("a", maxEvent): "is longer than 8 MB",
		a + strings.Repeat("a", maxEvent+1):          "line 2 is longer than 8 MB",
	} {
		if _, err := read(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40q: %v, want %s", text, err, want)
		}
	}
}

// Events come as they went, whatever stands between them and however they are laid out.
func FuzzEvents(f *testing.F) {
	for seed := range uint64(50) {
		f.Add(seed, "x")
	}
	for _, text := range []string{"", "é\"\\", "\n\r\t", "}]{[", "“a” 'b'", "\u2028"} {
		f.Add(uint64(1), text)
	}
	f.Fuzz(func(t *testing.T, seed uint64, text string) {
		random := rand.New(rand.NewPCG(seed, 0))
		text = strings.ToValidUTF8(text, "")
		var want [][]byte
		var file bytes.Buffer
		array := random.IntN(2) == 0
		if array {
			file.WriteString("[")
		}
		for i := range 1 + random.IntN(5) {
			if i > 0 {
				file.WriteString([]string{"\n", "\r\n", "\n\n", ",", ",\n", " "}[random.IntN(6)])
			}
			event, err := json.Marshal(map[string]any{"event": text, "data": map[string]any{text: []any{i, text, map[string]any{"n": nil}}}})
			if err != nil {
				t.Fatal(err)
			}
			want = append(want, event)
			if random.IntN(2) == 0 {
				err = json.Indent(&file, event, "", " ")
			} else {
				file.Write(event)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if array {
			file.WriteString("]")
		}
		n := 0
		for e, err := range Events(iotest.HalfReader(&file)) {
			var got bytes.Buffer
			if err != nil || json.Compact(&got, e.Text) != nil || n >= len(want) || !bytes.Equal(got.Bytes(), want[n]) || bytes.ContainsRune(e.Text, '\n') {
				t.Fatalf("event %d is %s, %v, want %s", n, e.Text, err, want)
			}
			n++
		}
		if n != len(want) {
			t.Fatalf("%d events of %d", n, len(want))
		}
	})
}

// No text makes the reader panic or loses a line without an event or error.
func FuzzAnyText(f *testing.F) {
	for _, text := range []string{"", "{", "[", "]", "{}}", "{\"a\":{{", "[{}", "{\"a\n{}", "{}\n{{}}\n{}", "{\"a\":1,}", "{}\n{'a}\n"} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		for e, err := range Events(bytes.NewReader(text)) {
			if err == nil && (len(e.Text) == 0 || bytes.ContainsRune(e.Text, '\n') || e.Line < 1 || e.Line > 1+bytes.Count(text, []byte("\n"))) {
				t.Fatalf("%q has the event %q in line %d", text, e.Text, e.Line)
			}
		}
	})
}
