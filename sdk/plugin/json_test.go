package plugin

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
)

// checkData reads and writes a body's data with the SDK and with encoding/json, and compares the results. data is
// valid JSON without white space, as a node passes it.
func checkData(t *testing.T, data string) {
	e := &Event{Body: []byte(`{"x":{"data":0},"y":"\"data\":","data":` + data + `,"z":[1]}`)}
	var raw json.RawMessage
	if err := e.Data(&raw); err != nil || string(raw) != data {
		t.Fatalf("%s: read %s, %v", data, raw, err)
	}
	var got, want, again map[string]json.RawMessage
	err, wantErr := e.Data(&got), json.Unmarshal([]byte(data), &want)
	if (err == nil) != (wantErr == nil) || !reflect.DeepEqual(got, want) {
		t.Fatalf("%s: read %q, %v; want %q, %v", data, got, err, want, wantErr)
	}
	if want == nil {
		return
	}
	written := Deliver(got).text
	if err := json.Unmarshal([]byte(written), &again); err != nil || !reflect.DeepEqual(again, want) {
		t.Fatalf("%s: wrote %s, %v", data, written, err)
	}
}

// randomJSON returns a value whose strings have the characters that can mislead a scanner.
func randomJSON(r *rand.Rand, depth int) string {
	pick := func(from ...string) string { return from[r.IntN(len(from))] }
	text := func() string {
		piece := func() string {
			return pick("", "a", "data", `\"`, `\\`, `\n`, `\u0061`, "é", "\u2028", "<", "{", "}", "[", "]", ",", ":")
		}
		return `"` + piece() + piece() + `"`
	}
	if depth == 0 {
		return pick(text(), "null", "true", "-1.5e3", "12345678901234567890")
	}
	var values, fields []string
	for range r.IntN(4) {
		value := randomJSON(r, r.IntN(depth))
		values, fields = append(values, value), append(fields, text()+":"+value)
	}
	return pick("{"+strings.Join(fields, ",")+"}", "["+strings.Join(values, ",")+"]")
}

func TestDataMatchesEncodingJSON(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		checkData(t, randomJSON(r, r.IntN(4)))
	}
}

func FuzzData(f *testing.F) {
	for _, seed := range []string{`{"a":[1,{"b":"}\\"}],"\u00e9\"":null}`, `{"data":`, `{"<\u2028":1}`, "\xff", "\x00&"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		fromData([]byte(text)) // must not panic
		var data bytes.Buffer
		if json.Compact(&data, []byte(text)) == nil {
			checkData(t, data.String())
		}
		named := map[string]json.RawMessage{text: nil}
		if want, _ := json.Marshal(named); Deliver(named).text != string(want) {
			t.Fatalf("wrote %s, want %s", Deliver(named).text, want)
		}
	})
}
