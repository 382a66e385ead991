package userinput

import "testing"

func TestMistakesInJSON(t *testing.T) {
	for text, want := range map[string]string{
		`{"a": 1}`:               "",
		``:                       "line 1 is empty",
		`{"a": 1`:                "line 1 ends too early: a quote, } or ] is missing, or a part of the text",
		"{\n'a': 1}":             "line 2 has the quote ': JSON needs double quotes \"",
		"{“a”: 1}":               "line 1 has the curly quote “: JSON needs straight double quotes \"",
		"{\"a\": 1,\n}":          "line 2 has a comma too many before }: delete the comma",
		`[1,]`:                   "line 1 has a comma too many before ]: delete the comma",
		"{\n\"a\": 1\n\"b\": 2}": "line 3 lacks a comma or a closing bracket before \"",
		`{a: 1}`:                 `line 1 has "a" without double quotes`,
		`{"a": order}`:           `line 1 has "order" without double quotes`,
		`{"a": True}`:            "line 1 has True: JSON has true",
		`{"a": None}`:            "line 1 has None: JSON has null",
		`{"a": NaN}`:             "line 1 has NaN: JSON has null",
		"{\"a\": \"x\ny\"}":      `line 1 has a string without its closing quote ". Write \n for a line break within a string`,
		"{\"a\": \"x\ty\"}":      `line 1 has a tab within a string: write \t`,
		`{"a": "C:\Users"}`:      `line 1 has a backslash before 'U': write \\ for a backslash`,
		"{\"a\": 1 // one\n}":    "line 1 has a comment: JSON has none, delete it",
		`{"total": 9,99}`:        "line 1 has a number with a decimal comma: write a point",
		`{"zip": 01234}`:         "line 1 has a number that begins with 0: delete the 0, or write the number in double quotes",
		`{"a" = 1}`:              "line 1 has '=' where JSON does not allow it",
		`{"a": 1}}`:              "line 1 has '}' where JSON does not allow it",
	} {
		got := ""
		if err := CheckJSON([]byte(text)); err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s\n got %s\nwant %s", text, got, want)
		}
	}
}

// A mistake is found in every text that is not JSON, in one of its lines.
func FuzzCheckJSON(f *testing.F) {
	for _, text := range []string{"", "{", "\xff", "nul", "1 2", "[1\n,\n]", "\"\\", "\"\\u00", "00", "-", "[1e]"} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if e := syntaxError(text); e != nil && (e.Message == "" || e.Line < 1 || e.Line > lineAt(text, len(text))) {
			t.Errorf("%q: %v", text, e)
		}
	})
}
