package jsontree

import (
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"
)

func asWritten(text []byte) (any, error) { return json.Number(text), nil }

func TestValuesAreThoseOfEncodingJSON(t *testing.T) {
	for _, text := range []string{
		`{}`, `[]`, `null`, `1e400`, `"\ud800 \" \\ \n é"`,
		`{"a\"":[1,-0.5,12345678901234567890],"":{"b":true,"c":false,"d":[{},[]]}}`,
	} {
		var want any
		d := json.NewDecoder(strings.NewReader(text))
		d.UseNumber()
		if err := d.Decode(&want); err != nil {
			t.Fatal(err)
		}

		if got, err := Decode([]byte(text), asWritten); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %#v, %v", text, got, err)
		}
	}
}

func TestIncompleteTextIsRefused(t *testing.T) {
	for _, text := range []string{``, `{`, `{"a"`, `{"a":1`, `[1,`, `"a`, `tru`, `{}{}`} {
		if _, err := Decode([]byte(text), asWritten); !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: got %v", text, err)
		}
	}
}
