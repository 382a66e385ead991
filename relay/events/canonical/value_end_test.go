package canonical

import (
	"encoding/json"
	"testing"
)

func FuzzValueEnd(f *testing.F) {
	for _, value := range []string{
		`1`, `"a,b"`, `null`, `{}`, `[[[[[[[[[[]]]]]]]]]]`, `[{},{},[],{"":[]}]`, `[true,false,null,-1.5e+300,1E9]`,
		`{"a":"}]}]}]}]}]","b":"{[{[{[{[{["}`, `["\"","\\","\\\"]","a longer text \" ] with a quote"]`,
		`["¢ܢ語#]","","","","#!"]`, `{"a":{"b":{"c":[1,2,{"d":"xyz_|~"}]}},"e":2}`, "{ \"a\" :\t[ 1 ,\r\n2 ] }",
	} {
		f.Add(value)
	}

	f.Fuzz(func(t *testing.T, value string) {
		if !json.Valid([]byte(value)) {
			if end := ValueEnd([]byte(value), 0); end > len(value) {
				t.Fatalf("ValueEnd(%q) = %d, which is beyond the text", value, end)
			}
			return
		}

		for _, rest := range []string{"", `}`, `,[[["next"]]]]`, `]]]]]]]]]`} {
			if end := ValueEnd([]byte(value+rest), 0); end != len(value) {
				t.Errorf("ValueEnd(%q) = %d, want %d", value+rest, end, len(value))
			}
		}
	})
}
